import type { Restarts } from '../../database.ts';
import { keepLog, logRemoved } from '../../postgresql/restart/keep-log.ts';
import { nextStart } from '../../postgresql/restart/next-start.ts';
import { reconnect } from '../../postgresql/restart/reconnect.ts';
import { settings } from '../../postgresql/restart/settings.ts';
import { unreplicated } from '../../postgresql/restart/unlogged.ts';
import { postgresqlSharedPositions } from '../../postgresql/shared-positions.ts';
import { runsPatroni } from '../index.ts';

/** The policy's `connection` may describe Patroni's REST API, so log in to PostgreSQL as the profile's query does. */
const WITH_POD_LOGIN = `unset PERDURE_PORT PERDURE_TLS PERDURE_TLS_CA PERDURE_TLS_CERT
(unset PERDURE_USERNAME PERDURE_PASSWORD PERDURE_PASSWORD_FILE PERDURE_PASSWORD_VARIABLE; "$@") || "$@"`;

const withPodLogin = (command: readonly string[]): readonly string[] => ['sh', '-c', WITH_POD_LOGIN, 'sh', ...command];

export const patroniRestarts: Restarts = {
  isSupervised: runsPatroni,
  sharedPositions: withPodLogin(postgresqlSharedPositions),
  restart: {
    patroni: {
      settings: { ...settings, command: withPodLogin(settings.command) },
      nextStart: { ...nextStart, command: (restart) => withPodLogin(nextStart.command(restart)) },
      reconnect: withPodLogin(reconnect),
      unreplicated: withPodLogin(unreplicated),
      logRemoved,
      keepLog: (lease) => withPodLogin(keepLog(lease)),
    },
  },
};

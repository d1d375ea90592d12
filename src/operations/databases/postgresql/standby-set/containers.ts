// A standby runs the chart's own entrypoint, so it has the leader's settings, certificates and access rules.
import type { Container } from '../../../base/observed.ts';
import { pathsOf } from '../../conventions.ts';
import { assign, compact } from '../../shell/script.ts';
import type { StandbyPlace, StandbySetDriver } from '../../standby-set-driver.ts';
import { FAMILIES } from '../images.ts';
import clone from './clone.sh?raw' with { type: 'text' };

export const ROLE = 'perdure_standby';

type Variable = NonNullable<Container['env']>[number];

const REPLICATION_VARIABLE = /^POSTGRES(QL)?_(REPLICATION_(MODE|USER|PASSWORD(_FILE)?)|MASTER_(HOST|PORT_NUMBER))$/;

/** The image may have been renamed, so the chart's variables count too. */
export const isBitnami = ({ image = '', env = [] }: Container): boolean =>
  /(^|\/)bitnami\w*\//.test(image) || env.some(({ name }) => /^(BITNAMI_DEBUG|POSTGRESQL_VOLUME_DIR)$/.test(name));

/** Bitnami's entrypoint deletes standby.signal, unless its variables describe a replica. */
function asBitnamiReplica(server: Container, { host, port, password }: StandbyPlace): Container {
  const env: readonly Variable[] = [
    ...(server.env ?? []).filter(({ name }) => !REPLICATION_VARIABLE.test(name)),
    { name: 'POSTGRESQL_REPLICATION_MODE', value: 'slave' },
    { name: 'POSTGRESQL_MASTER_HOST', value: host },
    { name: 'POSTGRESQL_MASTER_PORT_NUMBER', value: String(port) },
    { name: 'POSTGRESQL_REPLICATION_USER', value: ROLE },
    { name: 'POSTGRESQL_REPLICATION_PASSWORD', valueFrom: { secretKeyRef: password } },
  ];
  return { ...server, env };
}

export const containersFor: StandbySetDriver['containersFor'] = (server, place) => {
  const { directory, host, port, scratch, password } = place;
  const markers = isBitnami(server) ? pathsOf(FAMILIES, 'markers') : [];
  const lines = [assign('ROLE', ROLE), assign('MARKERS', markers.join(' ')), compact(clone)];
  // The kubelet would expand `$(NAME)` in a command, and turns `$$` into `$`.
  const script = lines.join('\n').replaceAll('$', () => '$$');
  return {
    server: isBitnami(server) ? asBitnamiReplica(server, place) : server,
    clone: {
      command: ['sh', '-c', script, 'sh', directory, host, String(port), scratch],
      env: [{ name: 'PERDURE_STANDBY_PASSWORD', valueFrom: { secretKeyRef: password } }],
    },
  };
};

import { join } from 'node:path';
import { fromConda } from '../images/releases.ts';
import { imageOf } from '../trials/trial.ts';

/** Runs the tests on another release, such as 3.13.7. */
export const OTHER_VERSION = process.env.PERDURE_RABBITMQ;
export const VERSION = OTHER_VERSION ?? '4.2.5';

const HOME = '/var/lib/rabbitmq';

/** The paths of the official image. Several nodes share two cores, so none of them spins. */
export function rabbitmqImage(version: string, env = {}) {
  const program = fromConda(`rabbitmq-server=${version}`, 'rabbitmq-server');
  return imageOf(`rabbitmq:${version}`, program, {
    command: ['/usr/bin/env'],
    path: program && [join(program, '../../lib/rabbitmq/sbin'), join(program, '..')],
    env: {
      HOME,
      LANG: 'C.UTF-8',
      RABBITMQ_MNESIA_BASE: `${HOME}/mnesia`,
      RABBITMQ_ENABLED_PLUGINS_FILE: `${HOME}/enabled_plugins`,
      RABBITMQ_LOG_BASE: '/tmp',
      RABBITMQ_LOGS: '-',
      RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS: '+S 1:1 +sbwt none +sbwtdcpu none +sbwtdio none',
      ...env,
    },
  });
}

/** The Erlang expression that declares a durable queue whose first replica is on the local node. */
export const declaration = (name: string, type: string, more = '') =>
  `{new, _} = rabbit_amqqueue:declare(rabbit_misc:r(<<"/">>, queue, <<"${name}">>), true, false, [{<<"x-queue-type">>, longstr, <<"${type}">>}${more}], none, <<"test">>), ok.`;

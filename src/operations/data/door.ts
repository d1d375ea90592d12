import { type Clock, sleep } from '../../base/clock.ts';
import type { Client } from '../../client/client.ts';
import type { Connection } from '../../client/kubeconfig.ts';
import { PODS } from '../../client/resources.ts';
import { type Door, NoAnswer } from './ask.ts';

/** A member that takes longer is as good as silent. */
const ANSWER_WITHIN_MS = 5000;
const PAUSE_MS = 100;

/** Over `pods/proxy` and `pods/exec`: what may reach the API server may reach the members. */
export function doorOf(client: Client, connection: Connection, clock: Clock): Door {
  return {
    pause: () => sleep(clock, PAUSE_MS),
    async http({ metadata }, port, path, post, withinMs = ANSWER_WITHIN_MS) {
      const target = { ...PODS, namespace: metadata.namespace ?? '' };
      const name = `${metadata.name}:${port}`;
      const subresource = `proxy/${path.replace(/^\/+/, '')}`;
      return within(
        post === undefined ? client.get(target, name, subresource) : client.createSub(target, name, subresource, post),
        clock,
        withinMs,
      );
    },
    async exec({ metadata }, container, command, withinMs = ANSWER_WITHIN_MS) {
      const { execIn } = await import('../../client/http-exec.ts');
      const { namespace = '', name = '' } = metadata;
      return execIn(connection, { namespace, pod: name, container, command }, withinMs);
    },
  };
}

function within<T>(answer: Promise<T>, clock: Clock, ms: number): Promise<T> {
  return new Promise((resolve, reject) => {
    const late = () => reject(new NoAnswer(`no answer within ${ms / 1000} s`));
    const timer = clock.setTimer(ms, late);
    answer.then(resolve, reject).finally(() => timer.cancel());
  });
}

import type { Clock } from '../base/clock.ts';
import type { Client, Target } from '../client/client.ts';
import { STATEFUL_SETS } from '../client/resources.ts';
import { PLAIN, printChain } from '../operations/why/index.ts';
import type { KubeObject } from '../schema/object.ts';
import { explainSubject } from './explain.ts';

const WIDTH = 120;

/** What blocks the subject, as `perdure why` prints it, or '' if there are no findings. */
async function explained(client: Client, clock: Clock, subject: string, namespace: string): Promise<string> {
  try {
    const chain = await explainSubject(client, clock, subject, namespace);
    return chain.findings.length === 0
      ? ''
      : `\n\n${printChain(chain, { width: WIDTH, paint: PLAIN, now: clock.now() })}`;
  } catch {
    // No explanation is available: the object is missing, `perdure why` does not support its kind, or the server is
    // down. The caller still reports the timeout.
    return '';
  }
}

/** Explains why an object is not in its desired state. For a custom resource, explains the StatefulSets that it owns. */
async function causeOf(
  client: Client,
  clock: Clock,
  target: Target,
  name: string,
  last: KubeObject | undefined,
): Promise<string> {
  const { namespace = '' } = target;
  const own = await explained(client, clock, `${target.resource}/${name}`, namespace);
  const uid = last?.metadata.uid;
  if (own !== '' || uid === undefined) return own;
  const { items } = await client.list({ ...STATEFUL_SETS, namespace }).catch(() => ({ items: [] as KubeObject[] }));
  const kept = items.filter(({ metadata }) => metadata.ownerReferences?.some((owner) => owner.uid === uid));
  const causes = await Promise.all(
    kept.map(({ metadata }) => explained(client, clock, `sts/${metadata.name}`, metadata.namespace ?? '')),
  );
  return causes.join('');
}

/**
 * Resolves with the object once `condition` holds. Rejects once `clock` has advanced by `timeoutMs`. The error includes
 * the object's last status and the explanation from `perdure why`.
 */
export async function waitFor<T extends KubeObject>(
  client: Client,
  clock: Clock,
  target: Target,
  name: string,
  condition: (object: T) => boolean,
  timeoutMs: number,
): Promise<T> {
  const list = await client.list<T>(target, { fieldSelector: `metadata.name=${name}` });
  let last = list.items[0];
  if (last !== undefined && condition(last)) return last;
  return new Promise((resolve, reject) => {
    const end = (settle: () => void): void => {
      timer.cancel();
      stop();
      settle();
    };
    const timer = clock.setTimer(timeoutMs, () => {
      const state = last === undefined ? 'it does not exist' : `last seen: ${JSON.stringify(last.status ?? last)}`;
      const message = `${target.resource} "${name}" did not meet the condition within ${timeoutMs} ms; ${state}`;
      end(() => void causeOf(client, clock, target, name, last).then((cause) => reject(new Error(message + cause))));
    });
    const stop = client.watch<T>(
      target,
      { resourceVersion: list.resourceVersion, fieldSelector: `metadata.name=${name}` },
      {
        onEvents(events) {
          for (const event of events) {
            if (event.type === 'DELETED') last = undefined;
            if (event.type !== 'ADDED' && event.type !== 'MODIFIED') continue;
            const { object } = event;
            last = object;
            if (condition(object)) {
              end(() => resolve(object));
              return;
            }
          }
        },
        onEnd: (error) => end(() => reject(error ?? new Error('the watch ended'))),
      },
    );
  });
}

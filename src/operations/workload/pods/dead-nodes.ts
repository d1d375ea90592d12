import type { Client } from '../../../client/client.ts';
import { NODES } from '../../../client/resources.ts';
import { isStatus } from '../../../schema/status.ts';
import { type Context, unlessCancelled } from '../../base/context.ts';
import { isNodeReady } from '../../base/facts/node-facts.ts';
import type { Node, Pod } from '../../base/observed.ts';

const unconfirmed = ({ metadata, spec }: Pod, state: string): string =>
  `node ${spec.nodeName} ${state}, so it cannot confirm that ${metadata.name} has stopped. See: perdure why node/${spec.nodeName}`;

/**
 * Whether a pod's node is known to be down. A node that is gone takes its pods along, and one that the user may not read
 * is left to the limit on the wait.
 */
export async function isNodeDown({ client }: { readonly client: Client }, { spec }: Pod): Promise<boolean> {
  if (!spec.nodeName) return false;
  const node = await client
    .get(NODES, spec.nodeName)
    .catch((error: unknown) =>
      isStatus(error, 'Forbidden') || isStatus(error, 'NotFound') ? null : Promise.reject(error),
    );
  return node !== null && !isNodeReady(node as unknown as Node);
}

/** Why one of these pods cannot be seen to stop, if its node is known to be down. */
export async function whyStopUnconfirmed(context: Context, pods: readonly Pod[]): Promise<string | undefined> {
  for (const pod of pods) if (await isNodeDown(context, pod)) return unconfirmed(pod, 'is not Ready');
  return undefined;
}

const ANSWER_MS = 25_000;
/** How the API server reports a kubelet that it cannot reach. */
export const UNREACHABLE = /dialing backend|dial tcp/;

/** A request for a log reaches the kubelet, and does not depend on the container. Any answer will do. */
export function isNodeSilent({ client, clock }: Context, { metadata, spec }: Pod): Promise<boolean> {
  const request = {
    namespace: metadata.namespace ?? '',
    pod: metadata.name ?? '',
    container: spec.containers[0]!.name,
  };
  const answer = client.logs?.({ ...request, tailLines: 0 }) ?? Promise.resolve();
  return new Promise((resolve) => {
    const timer = clock.setTimer(ANSWER_MS, () => resolve(true));
    void answer
      .then(
        () => resolve(false),
        ({ message }: Error) => resolve(UNREACHABLE.test(message)),
      )
      .finally(() => timer.cancel());
  });
}

/** Like `whyStopUnconfirmed`, but also asks each kubelet, because a node counts as Ready for up to a minute after it dies. */
export async function whyCannotStop(context: Context, pods: readonly Pod[]): Promise<string | undefined> {
  const known = await whyStopUnconfirmed(context, pods);
  if (known !== undefined) return known;
  const running = pods.filter(({ status }) => status.phase === 'Running');
  const silent = await unlessCancelled(context.signal, Promise.all(running.map((pod) => isNodeSilent(context, pod))));
  const pod = running.find((_, at) => silent[at]);
  return pod && unconfirmed(pod, 'does not answer');
}

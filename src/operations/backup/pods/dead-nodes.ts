import { NODES } from '../../../client/resources.ts';
import { isStatus } from '../../../schema/status.ts';
import type { Context } from '../../base/context.ts';
import { isNodeReady } from '../../base/facts/node-facts.ts';
import type { Node, Pod } from '../../base/observed.ts';

/**
 * Why one of these pods cannot be seen to stop, if its node is known to be down. A node that is gone takes its pods along,
 * and one that the user may not read is left to the limit on the wait.
 */
export async function whyStopUnconfirmed({ client }: Context, pods: readonly Pod[]): Promise<string | undefined> {
  for (const { metadata, spec } of pods) {
    if (!spec.nodeName) continue;
    const node = await client
      .get(NODES, spec.nodeName)
      .catch((error: unknown) =>
        isStatus(error, 'Forbidden') || isStatus(error, 'NotFound') ? null : Promise.reject(error),
      );
    if (node !== null && !isNodeReady(node as unknown as Node))
      return `node ${spec.nodeName} is not Ready, so it cannot confirm that ${metadata.name} has stopped. See: perdure why node/${spec.nodeName}`;
  }
  return undefined;
}

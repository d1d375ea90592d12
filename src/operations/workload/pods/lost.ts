// A drain or a failing node can remove a helper pod at any time. That says nothing about the data, and the work may be repeated.

import { type Context, type HelperPlace, OperationError } from '../../base/context.ts';
import type { Pod } from '../../base/observed.ts';
import { nullIfMissing, readOne } from '../../base/reads.ts';
import { isNodeDown, isNodeSilent } from './dead-nodes.ts';

export class HelperLost extends OperationError {
  readonly deadNode: string | undefined;

  constructor(pod: string, cause?: Error, deadNode?: string) {
    const fate =
      deadNode === undefined ? 'was deleted or evicted' : `is on node ${deadNode}, which is down or unreachable`;
    super(`helper pod ${pod} ${fate}${cause ? ` (${cause.message})` : ''}`, { cause });
    this.deadNode = deadNode;
  }
}

const isDisrupted = ({ status: { conditions = [] } }: Pod): boolean =>
  conditions.some(({ type, status }) => type === 'DisruptionTarget' && status === 'True');

export const isLost = (pod: Pod | null): boolean =>
  pod === null || pod.metadata.deletionTimestamp !== undefined || isDisrupted(pod);

async function lossOf(
  context: Context,
  { namespace, pod: name }: HelperPlace,
  error: Error,
): Promise<HelperLost | undefined> {
  const pod = await readOne(context.client, 'Pod', namespace, name).catch(nullIfMissing);
  if (pod === null || isLost(pod)) return new HelperLost(name, error);
  const hasLostNode = (await isNodeDown(context, pod)) || (await isNodeSilent(context, pod));
  return hasLostNode ? new HelperLost(name, error, pod.spec.nodeName) : undefined;
}

/** Returns an error handler for work in these helper pods. @throws HelperLost if one is lost, or else the same error */
export const checkHelpers =
  (context: Context, ...places: readonly HelperPlace[]) =>
  async (error: unknown): Promise<never> => {
    if (context.signal.aborted || error instanceof HelperLost) throw error;
    for (const place of places) {
      // If the pod cannot be read, the first error says more.
      const loss = await lossOf(context, place, error as Error).catch(() => undefined);
      if (loss !== undefined) throw loss;
    }
    throw error;
  };

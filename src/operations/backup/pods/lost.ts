// A drain can remove a helper pod at any time. That says nothing about the data, and the work may be repeated.
import { PODS } from '../../../client/resources.ts';
import { type Context, OperationError } from '../../base/context.ts';
import type { Pod } from '../../base/observed.ts';
import { isMissing } from '../manifests.ts';

export class HelperLost extends OperationError {
  constructor(pod: string, cause?: Error) {
    super(`helper pod ${pod} was deleted or evicted${cause ? ` (${cause.message})` : ''}`, { cause });
  }
}

export const isDisrupted = ({ status: { conditions = [] } }: Pod): boolean =>
  conditions.some(({ type, status }) => type === 'DisruptionTarget' && status === 'True');

export const isLost = (pod: Pod | null): boolean =>
  pod === null || pod.metadata.deletionTimestamp !== undefined || isDisrupted(pod);

/** Returns an error handler for work in these helper pods. @throws HelperLost if one is lost, or else the same error */
export const checkHelpers =
  ({ client, signal }: Context, ...places: readonly { readonly namespace: string; readonly pod: string }[]) =>
  async (error: unknown): Promise<never> => {
    for (const { namespace, pod } of signal.aborted ? [] : places)
      if (await client.get({ ...PODS, namespace }, pod).then((found) => isLost(found as Pod), isMissing))
        throw new HelperLost(pod, error as Error);
    throw error;
  };

import { PODS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { isStatus, StatusError } from '../../../schema/status.ts';
import { type Context, OperationError } from '../../base/context.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { helperAnnotations } from './helper-pod.ts';
import { helperLabels, selectorsIn } from './labels.ts';

/** Whether authorization, validation or admission refused a request. */
export const isRejection = (error: unknown): error is StatusError =>
  error instanceof StatusError && [400, 403, 422].includes(error.code);

/**
 * Yields the helper pods to submit to admission, in order: the given `variants` unchanged, then with labels derived
 * from the workload's pod template, then with the template's annotations as well.
 */
async function* candidates({ client }: Context, workload: StatefulSet, variants: readonly KubeObject[]) {
  yield* variants;
  const choices = helperLabels(workload, await selectorsIn(client, workload.metadata.namespace ?? ''));
  const inherited = helperAnnotations(workload);
  for (const annotations of Object.keys(inherited).length === 0 ? [{}] : [{}, inherited])
    for (const labels of choices)
      for (const { metadata, ...pod } of variants)
        yield {
          ...pod,
          metadata: {
            ...metadata,
            labels: { ...labels, ...metadata.labels },
            annotations: { ...annotations, ...metadata.annotations },
          },
        };
}

/**
 * Returns the first variant of a helper pod that passes a dry run in the workload's namespace. An admission policy may
 * require certain labels or annotations. So if all variants are rejected, they are tried again with labels and
 * annotations derived from the workload's pods.
 * @throws OperationError if every attempt is rejected
 */
export async function admitted(
  context: Context,
  workload: StatefulSet,
  variants: readonly KubeObject[],
): Promise<KubeObject> {
  const pods = { ...PODS, namespace: workload.metadata.namespace ?? '' };
  let refusal = '';
  for await (const pod of candidates(context, workload, variants))
    try {
      await context.client.create(pods, pod, { dryRun: true });
      return pod;
    } catch (error) {
      // AlreadyExists means that the pod was admitted, because name conflicts are detected after admission.
      if (isStatus(error, 'AlreadyExists')) return pod;
      if (!isRejection(error)) throw error;
      refusal = error.message;
    }
  throw new OperationError(refusal);
}

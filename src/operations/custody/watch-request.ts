import type { Context } from '../base/context.ts';
import { DATA_POLICIES } from '../base/data-policy.ts';
import { unlessForbidden } from '../base/reads.ts';
import { WATCHED_ANNOTATION } from '../base/watched-journal.ts';
import { readPolicyOf } from '../policy/reader.ts';
import { nameOf } from '../workload/objects.ts';
import type { JournalKey } from './journal.ts';

/** Asks the operator to watch a journal, if the workload has a DataPolicy. A Job is started again by Kubernetes instead. */
export async function requestWatch(context: Context, key: JournalKey, holder: string): Promise<void> {
  if (context.isOperator || context.job !== undefined) return;
  const { client } = context;
  const { operation, namespace, workload } = key;
  const annotations = { [WATCHED_ANNOTATION]: `${operation}/${workload}/${holder}` };
  try {
    // The checks of a change warn of a policy that the user may not read.
    const policy = await readPolicyOf(client, namespace, workload).catch(unlessForbidden);
    if (policy !== null)
      await client.patch({ ...DATA_POLICIES, namespace }, nameOf(policy), 'merge', { metadata: { annotations } });
  } catch (error) {
    context.warn(
      'fallback',
      `if this command is killed, the operator will not bring a stopped member back: ${(error as Error).message}`,
    );
  }
}

// Lets one stop of a member pass its DataPolicy, where the change has judged that stop itself.

import { PODS } from '../../../client/resources.ts';
import { DATA_POLICIES, OVERRIDE_ANNOTATION } from '../../base/data-policy.ts';
import { nullIfMissing } from '../../base/reads.ts';
import { deleteObject } from '../../custody/effects.ts';
import { underLock } from '../../custody/permits.ts';
import { NO_OVERRIDE } from '../../policy/override.ts';
import type { Run } from '../change.ts';
import type { View } from './view.ts';
import { hasPolicy, look, memberIn } from './view.ts';

const annotatePolicy = (
  { context, options: { namespace } }: Run,
  policy: string,
  member: string | null,
): Promise<unknown> =>
  context.client.patch({ ...DATA_POLICIES, namespace }, policy, 'merge', {
    metadata: { annotations: { ...NO_OVERRIDE, [OVERRIDE_ANNOTATION]: member } },
  });

/** Removes an unused override, which would otherwise let the member's next pod bypass the gates. */
export async function withdrawOverride(run: Run): Promise<void> {
  const { overrides: name, member } = run.journal.state.disruption ?? {};
  if (name === undefined) return;
  const policy = await run.context.client
    .get({ ...DATA_POLICIES, namespace: run.options.namespace }, name)
    .catch(nullIfMissing);
  if (policy?.metadata.annotations?.[OVERRIDE_ANNOTATION] === member) await annotatePolicy(run, name, null);
}

export async function overridePolicy(run: Run, { policy }: View, member: string): Promise<void> {
  const { name: overrides = '' } = policy.metadata;
  await run.journal.save({ disruption: { ...run.journal.state.disruption!, overrides } });
  await annotatePolicy(run, overrides, member);
}

/** Deletes the pod of a member that serves the wrong data. Its disruption budget would only prolong that. */
export async function deleteMember(run: Run, member: string): Promise<void> {
  const { context, options } = run;
  const view = await look(run, { query: false });
  const { pod } = memberIn(view, member);
  if (pod === null) return;
  if (hasPolicy(view)) await overridePolicy(run, view, member);
  await deleteObject(context, { ...PODS, namespace: options.namespace }, pod, underLock(context));
  await withdrawOverride(run);
}

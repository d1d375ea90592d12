// Updates the size in a volumeClaimTemplate by deleting and recreating the StatefulSet, as `perdure resize` does.
//
// If the growth controller crashed between those two steps, no StatefulSet would be left to trigger a reconciliation.
// So each recreation is first noted in a ConfigMap. That ConfigMap is in the controller's own namespace, where the
// StatefulSet's users cannot write.
import { CONFIG_MAPS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import { commandLine } from '../base/commands.ts';
import type { Context } from '../base/context.ts';
import { nullIfMissing, unlessForbidden } from '../base/reads.ts';
import { type ChangeOptions, NO_WORK } from '../changes/change.ts';
import { changeMembers, type MemberChange } from '../changes/change-members.ts';
import type { ChangeState } from '../changes/change-record.ts';
import { planTemplates } from '../changes/set/templates.ts';
import { findJournal } from '../custody/journal.ts';
import { RECREATING } from './settings.ts';

const TIMEOUT_MS = 2 * 60_000;

/** `home` is the controller's namespace. */
export type GrowthContext = Context & { readonly home: string };

/**
 * Lists the StatefulSets whose recreation is unfinished. Maps each `namespace/name` to the `perdure resize` command
 * that finishes the recreation.
 */
export async function unfinished({ client, home }: GrowthContext): Promise<ReadonlyMap<string, string>> {
  const notes = await client
    .get<KubeObject>({ ...CONFIG_MAPS, namespace: home }, RECREATING)
    .catch(nullIfMissing)
    // Treat Forbidden as an empty list. The chart grants access to this ConfigMap only if growth is enabled. Without
    // growth, the operator has never recreated a StatefulSet.
    .catch(unlessForbidden);
  return new Map(Object.entries<string>(notes?.data ?? {}).map(([key, command]) => [key.replace('_', '/'), command]));
}

async function note(
  { client, home }: GrowthContext,
  { namespace, name }: ChangeOptions,
  command: string | null,
): Promise<void> {
  const [target, data] = [{ ...CONFIG_MAPS, namespace: home }, { [`${namespace}_${name}`]: command }];
  const patched = await client.patch(target, RECREATING, 'merge', { data }).catch(nullIfMissing);
  if (patched === null && command !== null)
    await client.create(target, { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: RECREATING }, data });
}

const run = (context: Context, set: ChangeOptions, command: string, plan: MemberChange['plan']) =>
  changeMembers(
    { ...context, isOperator: true },
    { ...set, timeoutMs: TIMEOUT_MS },
    { details: { operation: 'resize' }, command, plan },
  );

/** Recreates the StatefulSet with the new template size. Returns the reason if the template was left unchanged. */
export async function recreateWithSize(
  context: GrowthContext,
  set: ChangeOptions,
  template: string,
  size: string,
): Promise<string | undefined> {
  const command = commandLine(`resize sts/${set.name}`, set, { to: size, claim: template });
  await note(context, set, command);
  const { steps, warnings } = await run(context, set, command, (within, view) =>
    planTemplates(within, view, [template], { size }),
  );
  await note(context, set, null);
  return steps.length === 0 ? warnings.findLast((each) => each.includes('volumeClaimTemplate')) : undefined;
}

/**
 * Repairs a StatefulSet whose recreation by this controller was interrupted. If the journal records more than that
 * recreation, another command wrote the journal, and it is left alone.
 */
export async function resume(context: GrowthContext, set: ChangeOptions): Promise<void> {
  const { namespace, name } = set;
  const command = (await unfinished(context)).get(`${namespace}/${name}`);
  if (command === undefined) return;
  const state = (await findJournal<ChangeState>(context, { operation: 'change', namespace, workload: name }))?.state;
  const before = state?.recreation?.before;
  const isAboutSet = before === undefined || (before.kind === 'StatefulSet' && before.metadata.name === name);
  const hasNoMore = state?.details.operation === 'resize' && (state.disruption ?? state.replacement) === undefined;
  if (state?.command === command && isAboutSet && hasNoMore && state.created.length === 0)
    await run(context, set, command, async () => NO_WORK);
  await note(context, set, null);
}

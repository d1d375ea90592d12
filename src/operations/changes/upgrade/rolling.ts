// Upgrades one member at a time, under the `OnDelete` update strategy. give-up.ts decides what a failure leaves.

import type { KubeObject } from '../../../schema/object.ts';
import { OperationError } from '../../base/context.ts';
import type { ActionStatus } from '../../base/data-policy.ts';
import { UPGRADE_ANNOTATION } from '../../base/facts/unfinished-upgrade.ts';
import { nullIfMissing } from '../../base/reads.ts';
import { listed } from '../../base/text.ts';
import { noted } from '../../base/warning.ts';
import { upgradeOf } from '../../databases/day-two.ts';
import { compare, isFormatOf, type ReleaseRules, seriesOf, versionIn } from '../../databases/upgrade-paths.ts';
import { hasAction } from '../../members/query.ts';
import { afterStep } from '../../policy/actions.ts';
import { outdatedOf } from '../../policy/fence.ts';
import { formatBarrier } from '../../policy/format-barrier.ts';
import { dataImage, type PolicySnapshot, reportOf } from '../../policy/snapshot.ts';
import { lossByTemplate } from '../../policy/template-loss.ts';
import { detached, restoreManagers, typed } from '../../workload/objects.ts';
import { permissions } from '../../workload/permissions.ts';
import { inSequence, NO_WORK, type Run, refuse, type Step, type Work } from '../change.ts';
import { backupIn, detailsOf, saveDetails } from '../change-record.ts';
import { planStops } from '../gate/evict.ts';
import { downtimeOf, restartOrder } from '../gate/judge.ts';
import { confirmRestarts, restart, untilHealthy, untilSteady } from '../gate/restart.ts';
import { databaseOf, givenImage, hasPolicy, look, memberIn, type View } from '../gate/view.ts';
import { setsOf } from '../set/replace.ts';
import { waitUntil } from '../wait.ts';
import { finalize } from './finalize.ts';
import { stillFit } from './fitness.ts';
import { untilMetricsPass } from './metrics.ts';
import { allSets } from './session.ts';
import { type RolloutRecord, withImage } from './template.ts';

export interface Target {
  readonly image: string;
  /** The release series that upgraded members must report. Undefined if it is not known, which skips that check. */
  readonly series: string | undefined;
}

/**
 * Restores the managedFields that the StatefulSet had before the upgrade patched it. Otherwise the user's next
 * server-side apply would conflict with our patch.
 */
export async function settleManagers(run: Run): Promise<void> {
  const { context, options, journal } = run;
  const managedFields = detailsOf(journal.state, 'upgrade')?.managedFields;
  if (managedFields === undefined) return;
  const set = { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { name: options.name, managedFields } };
  await restoreManagers(context, options.namespace, set).catch(nullIfMissing);
  await saveDetails(run, 'upgrade', { managedFields: undefined });
}

export const ON_DELETE = { type: 'OnDelete', rollingUpdate: null };

export const updateSet = (
  run: Run,
  rollout: RolloutRecord | null,
  specOf: (live: KubeObject) => object,
): Promise<void> =>
  waitUntil(run, `sts/${run.options.name} is updated`, async () => {
    const { client } = run.context;
    const live = await client.get<KubeObject>(setsOf(run), run.options.name);
    await saveDetails(run, 'upgrade', { managedFields: detached(live).metadata.managedFields });
    const annotations = { [UPGRADE_ANNOTATION]: rollout && JSON.stringify(rollout) };
    const metadata = { resourceVersion: live.metadata.resourceVersion, annotations };
    await client.patch(setsOf(run), run.options.name, 'merge', { metadata, spec: specOf(live) });
    await settleManagers(run);
    return null;
  });

/** Returns a message if the member reports a version outside the target's release series. */
export function whyOtherVersion(name: string, snapshot: PolicySnapshot, { image, series }: Target): string | null {
  const { version = null } = reportOf(name, snapshot) ?? {};
  if (version === null || series === undefined || compare(version, series) === 0) return null;
  return `${name} runs version ${version} with ${image}, not ${series}`;
}

/** @throws OperationError if the image's tag names a release of the series, and the server is another one */
export function checkTaggedVersion(subject: string, version: string, { image, series }: Target): void {
  const tagged = versionIn(image);
  if (series !== undefined && compare(tagged, series) === 0 && compare(version, tagged) !== 0)
    throw new OperationError(`${subject} runs version ${version}, although the tag of ${image} says ${tagged}`);
}

/** @throws OperationError unless the member is healthy on the new version */
export async function confirmUpgraded(run: Run, name: string, { image, series }: Target): Promise<void> {
  await untilHealthy(run, name);
  await waitUntil(run, `${name} reports its version`, async () => {
    const view = await look(run);
    const { version = null } = reportOf(name, view.snapshot) ?? {};
    if (givenImage(memberIn(view, name), view.snapshot) !== image) throw reverted(run);
    if (series === undefined) return null;
    if (version === null) return `${name} does not respond`;
    const why = whyOtherVersion(name, view.snapshot, { image, series });
    if (why !== null) throw new OperationError(why);
    checkTaggedVersion(name, version, { image, series });
    return null;
  });
}

const reverted = ({ options }: Run): OperationError =>
  new OperationError(
    `another client changed the image of sts/${options.name}. Suspend its GitOps controller, and run the command again`,
  );

async function upgradeMember(run: Run, name: string, target: Target): Promise<void> {
  await untilMetricsPass(run);
  const { snapshot } = await look(run, { query: false });
  if (dataImage(snapshot.facts.set, snapshot) !== target.image) throw reverted(run);
  await restart(run, name, { set: snapshot.facts.set });
  await confirmUpgraded(run, name, target);
}

/**
 * Checks that the members would keep their data with the new image, and that the image can read that data. Each restart
 * checks this too. Checking it up front lets us refuse the upgrade while the pod template is still unchanged.
 * @throws OperationError
 */
function checkTemplate(run: Run, view: View, { image, series }: Target): void {
  const { snapshot } = view;
  const { set, members } = snapshot.facts;
  const next = { ...snapshot, facts: { ...snapshot.facts, set: withImage(set, dataImage(set, snapshot), image) } };
  // `formatBarrier` needs a record of which data formats an image can read. A DataPolicy keeps that record. Without a
  // policy there is none, so trust the new image to read the data, provided that the upgrade path is supported.
  const isVouchedFor = series !== undefined && !hasPolicy(view);
  const [why] = [
    ...members.map(({ pod }) => pod && lossByTemplate(pod, next)),
    isVouchedFor
      ? null
      : formatBarrier(
          members.map(({ name }) => name),
          next,
        ),
  ].filter((each) => each !== null);
  // The prerequisites judge the image in the same way, and the user can overrule them.
  if (why !== undefined && why.reason !== 'ImageCannotTakeOver') refuse(why.message);
  if (!isVouchedFor) return;
  const { memory } = run.journal.state;
  const others = (memory?.formats ?? []).filter((each) => each.image !== image);
  const formats = [...new Set(members.flatMap(({ name }) => reportOf(name, snapshot)?.format ?? []))];
  run.journal.state = { ...run.journal.state, memory: { ...memory, formats: [...others, { image, formats }] } };
}

async function finalizeAll(run: Run, series: string, rules: ReleaseRules): Promise<void> {
  const { snapshot } = await look(run);
  const behind = (snapshot.data?.members ?? []).filter(({ version }) => seriesOf(version, rules) !== series);
  if (snapshot.data === null || behind.length > 0)
    throw new OperationError(
      `not finalized, because ${listed(behind.map(({ name }) => name))} did not report version ${series}`,
    );
  await finalize(run.context, allSets(snapshot), snapshot.profile!, series);
  if (rules.defersFormat)
    await waitUntil(run, `the data has format ${series}`, async () =>
      isFinal((await look(run)).snapshot, series) ? null : 'the database is changing its format',
    );
}

/** Whether the members use this series' data format. Arbiters have no format, and are ignored. */
function isFinal({ data }: PolicySnapshot, series: string): boolean {
  const formats = (data?.members ?? []).flatMap(({ format }) => format ?? []);
  return formats.length > 0 && formats.every((format) => isFormatOf(series, format));
}

export function planFinalizing({ snapshot }: View, series: string, rules: ReleaseRules): Work {
  const { description } = upgradeOf(snapshot.profile!.name).finalizer ?? {};
  if (description === undefined || (rules.defersFormat && isFinal(snapshot, series))) return NO_WORK;
  if (
    rules.formatSince &&
    compare(series, rules.formatSince.series) < 0 &&
    snapshot.data?.members.every(({ format }) => format === null)
  )
    return { steps: [], risks: noted('fallback', ['the members report no format, so the upgrade is not finalized']) };
  const own = snapshot.facts.members.map(({ name }) => name);
  const other = snapshot.data?.members.find(
    ({ name, version }) => !own.includes(name) && seriesOf(version, rules) !== series,
  );
  if (other !== undefined)
    return { steps: [], risks: noted('fact', [`the upgrade is finalized with that of ${other.name}'s StatefulSet`]) };
  return { steps: [{ name: 'finalize', description, run: (run) => finalizeAll(run, series, rules) }] };
}

/** Runs the action that a DataPolicy would run after a rollout, such as a rebalance of leaders. */
function afterRollout(run: Run): Promise<void> {
  let action = { name: 'afterRollout' } as ActionStatus;
  return waitUntil(run, "the profile's afterRollout is done", async () => {
    action = afterStep(action, await databaseOf(run).step(await look(run, { query: false }), action));
    return action.done ? null : (action.error ?? action.progress?.message ?? 'it is running');
  });
}

/**
 * Plans a rolling upgrade. `isBegun` is true if the StatefulSet's annotation already records this rollout. The steps in
 * `finalizing` run once all members are upgraded.
 */
export async function planRollout(
  run: Run,
  view: View,
  target: Target,
  { isReleased, ...rollout }: RolloutRecord,
  isBegun: boolean,
  finalizing: Work,
): Promise<Work> {
  const { snapshot } = view;
  const { set, members } = snapshot.facts;
  const present = dataImage(set, snapshot);
  const stale = restartOrder(
    members.filter((each) => (givenImage(each, snapshot) ?? present) !== target.image),
    snapshot,
  );
  checkTemplate(run, view, target);
  // Check the members that already have the new image. An earlier run may have failed because one of them reported the
  // wrong version. In that case, the remaining members must not get the image.
  for (const member of members.filter((each) => !stale.includes(each))) {
    const why = whyOtherVersion(member.name, snapshot, target);
    if (why !== null) refuse(why);
  }
  const begin: Step = {
    name: 'image',
    description: `set the image to ${target.image}, with the update strategy OnDelete`,
    async run(within) {
      if (!isBegun) await stillFit(within, view);
      await updateSet(within, { backup: backupIn(within.journal.state), ...rollout }, (live) => ({
        template: withImage(typed(live), present, target.image).spec.template,
        updateStrategy: ON_DELETE,
      }));
    },
  };
  const restarts = stale.map(
    (member): Step => ({
      name: 'restart',
      description: `restart ${member.name}`,
      run: (within) => upgradeMember(within, member.name, target),
    }),
  );
  const check: Step = {
    name: 'check',
    description: 'check that all members are healthy on the new image',
    async run(within) {
      // Check that the members stay healthy, because the following steps cannot be undone.
      await confirmRestarts(within, snapshot.spec.soakMs);
      // List the members again, because an autoscaler may have added some.
      for (const each of (await look(within, { query: false })).snapshot.facts.members) {
        if (!within.restarts.some(({ member }) => member === each.name)) await untilSteady(within, each.name);
        await confirmUpgraded(within, each.name, target);
      }
      await untilMetricsPass(within);
      if (hasAction(snapshot.profile, 'afterRollout')) await afterRollout(within);
    },
  };
  const end: Step = {
    name: 'strategy',
    description: 'restore the update strategy',
    run: (within) => updateSet(within, null, () => ({ updateStrategy: rollout.strategy })),
  };
  // While a DataPolicy runs the rollout, no member may stop. Each restart is checked once this run has taken over.
  const stops =
    isReleased && outdatedOf(snapshot.facts).length > 0
      ? { steps: [], downtime: downtimeOf(stale, snapshot) }
      : await planStops(run, view, stale, { set: withImage(set, present, target.image) });
  return inSequence(stops, {
    ...finalizing,
    steps: [begin, ...restarts, check, ...finalizing.steps, end],
    needs: permissions(setsOf(run), 'patch'),
  });
}

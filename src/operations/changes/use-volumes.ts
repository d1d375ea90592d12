import { parseTime, rfc3339 } from '../../base/time.ts';
import { resumeBackups } from '../backup/restore/schedules.ts';
import { contextOf, type OperationContext } from '../base/context.ts';
import { crashed } from '../base/facts/followers.ts';
import type { Member } from '../base/facts/set-facts.ts';
import { listed } from '../base/text.ts';
import { observe } from '../custody/custodian.ts';
import { mayDestroy } from '../custody/decide.ts';
import { findJournal } from '../custody/journal.ts';
import { isReplacementGone, lockFor, type UseVolumesOptions } from '../custody/kept-volumes.ts';
import { readLedger } from '../custody/ledger.ts';
import { checkNotMigrated } from '../custody/migration/sides.ts';
import { accepts, flagFor } from '../custody/risks.ts';
import { parkedBindings } from '../custody/swap/bindings.ts';
import { warnOfNamedClaims } from '../custody/swap/immutable-fields.ts';
import { resyncs } from '../custody/swap/replica-sets.ts';
import { checkWhole } from '../custody/swap/run-swap.ts';
import { checkWorkloadVolumes, type UsedVolumes, useWorkloadVolumes } from '../custody/use-kept-volumes.ts';
import { withProofOf } from '../custody/volume-sets/evidence.ts';
import type { MemberSet, VolumeSet } from '../custody/volume-sets/set.ts';
import { replacedIn, setName, volumeNames } from '../custody/volume-sets/set.ts';
import { setsIn } from '../custody/volume-sets/store.ts';
import { rulesOf } from '../databases/day-two.ts';
import { seriesOf, versionIn } from '../databases/upgrade-paths.ts';
import { allMembers } from '../policy/sets.ts';
import {
  dataImage,
  leadersOf,
  type PolicySnapshot,
  reportOf,
  whyUnavailable,
  whyUnhealthy,
} from '../policy/snapshot.ts';
import { nameOf, typed } from '../workload/objects.ts';
import { referenceTo } from '../workload/workload.ts';
import { type ChangePlan, inSequence, memberOf, type Run, refuse, type Step, type Work } from './change.ts';
import { changeMembers } from './change-members.ts';
import type { ChangeState } from './change-record.ts';
import { planStops } from './gate/evict.ts';
import { startsFailover } from './gate/failover.ts';
import type { Judge } from './gate/judge.ts';
import { steadyCheck } from './gate/restart.ts';
import type { View } from './gate/view.ts';
import { expectOlderData } from './memory.ts';
import { isUnreadySince } from './volumes/first-start.ts';
import { gateBackTo, restartOnVolumes } from './volumes/restart-on.ts';
import { checkSwap } from './volumes/swap.ts';

interface UseVolumesResult extends UsedVolumes {
  /** Present after a dry run. */
  readonly plan?: Pick<ChangePlan, 'steps' | 'downtime' | 'risks'>;
}

/** The reason codes with which a DataPolicy holds a database whose leader has lost data. */
const LOSSES = ['LeaderIdentityChanged', 'LeaderRewound', 'LeaderSuperseded', 'LeaderLostData'];

/** Whether the member is a follower of the database's only leader, and that leader is healthy. */
function followsHealthyLeader({ name }: Member, snapshot: PolicySnapshot): boolean {
  const [leader, second] = allMembers(snapshot).filter((each) => leadersOf(snapshot).includes(each.name));
  if (leader === undefined || second !== undefined) return false;
  return reportOf(name, snapshot)?.role === 'follower' && whyUnhealthy(leader, snapshot) === null;
}

/** Why the member would follow another after its restart, and replace the data on its volumes with that leader's. */
function whyOverwritten({ name }: Member, snapshot: PolicySnapshot): string | undefined {
  const { data } = snapshot;
  const leader = leadersOf(snapshot).find((each) => each !== name);
  if (leader !== undefined) return data && resyncs(data) ? `${leader} leads` : undefined;
  const hasFollower = allMembers(snapshot).some((each) => reportOf(each.name, snapshot)?.role === 'follower');
  return hasFollower && startsFailover(name, snapshot) ? 'a failover manager would promote another member' : undefined;
}

interface Return {
  readonly discard: boolean;
  /** The member's newer data is lost or unusable, so the old volumes may be the best copy. */
  readonly isLost: boolean;
}

/** @throws OperationError if the database could lose writes when the member returns to the `kept` volumes */
function checkWrites(member: Member, snapshot: PolicySnapshot, kept: MemberSet, { discard, isLost }: Return): void {
  const { name, pod } = member;
  // Clients can write to a Ready member that is not a follower, even if it is unhealthy.
  const serves = whyUnavailable(member, snapshot) === null && reportOf(name, snapshot)?.role !== 'follower';
  const hasServed =
    kept.phase === 'outdated' || (serves && kept.replacement === 'copy') || whyUnhealthy(member, snapshot) === null;
  if (hasServed && !isLost)
    refuse(
      `${name} has served from its present volumes, so ${setName(kept)} lacks later writes. Use perdure move to go back with the current data, or mount ${listed(parkedNames(kept))} to read the old files`,
    );
  const overwritten = isLost ? whyOverwritten(member, snapshot) : undefined;
  if (overwritten !== undefined)
    refuse(
      `${overwritten}, so ${name} would return as a follower and overwrite ${setName(kept)}, which may have the last copy of lost data. Stop the other members first, or mount ${listed(parkedNames(kept))} to read the old files`,
    );
  const isHarmless = !hasServed && (isUnreadySince(kept, pod) || followsHealthyLeader(member, snapshot));
  if (!discard && !isHarmless)
    refuse(
      `${name} may have accepted writes since ${rfc3339(parseTime(kept.createdAt))}, which ${setName(kept)} would lack. To go back anyway, pass ${flagFor('later-writes')}; its present volumes are kept`,
    );
}

/** @throws OperationError if the database has since been converted for an image that cannot read the `kept` volumes */
function checkReadable(kept: VolumeSet, snapshot: PolicySnapshot): void {
  const rules = rulesOf(snapshot.profile?.name ?? '');
  if (!rules?.convertsOffline) return;
  const images = [typed(kept.workload), snapshot.facts.set].map((set) => dataImage(set, snapshot));
  const [then, now] = images.map((image) => seriesOf(versionIn(image), rules));
  if (then && now && then !== now)
    refuse(
      `${setName(kept)} has data of ${images[0]}, on which ${images[1]} cannot start. Go back to the volumes from before the upgrade first, or set the former image`,
    );
}

async function isSuperseded({ context, options }: Run, kept: VolumeSet): Promise<boolean> {
  const ledger = await readLedger(context, options);
  const now = await observe(context, kept, ledger);
  return mayDestroy(volumeNames(kept), withProofOf(kept, ledger, now), now).kind === 'proved';
}

const parkedNames = (kept: VolumeSet): readonly string[] => parkedBindings(kept).map(({ claim }) => nameOf(claim));

async function plan(run: Run, view: View, name: string, discard: boolean): Promise<Work | undefined> {
  const { snapshot, set } = view;
  // `runChange` finishes any interrupted swap before it calls this function. If `kept` no longer exists, that swap has
  // already put its volumes back in use.
  const sets = await setsIn(run.context, run.options.namespace);
  const kept = sets.find((each) => setName(each) === name);
  if (kept?.kind !== 'member') return undefined;
  checkNotMigrated(sets, kept.workload, kept);
  const member = memberOf(snapshot.facts, kept.member);
  const hasLostData = snapshot.data?.history?.some(({ lost }) => lost?.params.member === member.name);
  // The only member has no follower that its older data could overwrite, and its present volumes are kept.
  const isAloneAndInDoubt = allMembers(snapshot).length === 1 && (crashed(member) || !(await isSuperseded(run, kept)));
  const isLost = hasLostData || isAloneAndInDoubt || (await isReplacementGone(run.context, kept));
  checkReadable(kept, snapshot);
  checkWrites(member, snapshot, kept, { discard, isLost });
  await checkWhole(run.context, kept);
  await checkSwap(run, member, [...parkedNames(kept), ...kept.bindings.map(({ claim }) => nameOf(claim))]);
  await warnOfNamedClaims(run.context, kept);
  const reason = `replaced by ${setName(kept)}`;
  const back = gateBackTo(kept);
  // Check again before the eviction, because the member may start while the command waits.
  const judge: Judge = (latest, state) => {
    checkWrites(latest, state, kept, { discard, isLost });
    return back.judge!(latest, state);
  };
  const supersedes = (): boolean => !discard && isUnreadySince(kept, member.pod);
  const gate = { ...back, judge, answers: [...(back.answers ?? []), ...(discard && isLost ? LOSSES : [])] };
  const exchange = { set, member: member.name, incoming: kept, reason, supersedes, gate };
  const step: Step = {
    name: 'swap',
    description: `restart ${member.name} on ${setName(kept)}`,
    run: (within) =>
      restartOnVolumes(
        within,
        exchange,
        discard ? { afterSwap: () => expectOlderData(within, member.name, kept.held) } : {},
      ),
  };
  return inSequence(await planStops(run, view, [member], gate), { steps: [step], volumeSets: 1 });
}

/**
 * Switches a workload, or one member, back to volumes that an earlier operation replaced. The current volumes are not
 * deleted: the result names them in `kept`. After an interruption, repeat the call to finish the swap.
 * @throws OperationError
 */
export async function useVolumes(options: UseVolumesOptions, given: OperationContext): Promise<UseVolumesResult> {
  const context = contextOf(given);
  const { namespace } = options;
  const kept = (await setsIn(context, namespace)).find((each) => setName(each) === options.name);
  const used = await switchVolumes(options, given, kept);
  // The log of the returned data does not continue that of the data which it replaces.
  if (kept !== undefined && !options.dryRun)
    await resumeBackups(context, [{ namespace, set: typed(kept.workload) }], { wereLost: false });
  return { ...used, warnings: [...used.warnings, ...context.warnings] };
}

async function planWorkloadSwitch(
  options: UseVolumesOptions,
  context: OperationContext,
  kept: VolumeSet | undefined,
): Promise<UseVolumesResult> {
  const warnings = await checkWorkloadVolumes(options, context);
  const workload = kept ? referenceTo(typed(kept.workload)) : `sts/${lockFor('use', options).workload}`;
  const description = kept
    ? `stop ${referenceTo(typed(replacedIn(kept)))}, keep its volumes, and start ${workload} on ${options.name}`
    : `finish the interrupted return to ${options.name}`;
  const risks = kept ? [`${options.name} lacks the writes since ${rfc3339(parseTime(kept.createdAt))}`] : [];
  return { workload, warnings, plan: { steps: [{ name: 'swap', description }], downtime: 'all', risks } };
}

async function switchVolumes(
  options: UseVolumesOptions,
  context: OperationContext,
  kept: VolumeSet | undefined,
): Promise<UseVolumesResult> {
  const { namespace, accept, dryRun } = options;
  const discard = accepts(options, 'later-writes');
  const { workload, command } = lockFor('use', options);
  // An interrupted run may have deleted the record already.
  const earlier = kept
    ? null
    : await findJournal<ChangeState>(contextOf(context), { operation: 'change', namespace, workload });
  const ofMember = kept?.kind === 'member' ? kept : undefined;
  if (ofMember === undefined && earlier?.state.command !== command)
    return dryRun ? planWorkloadSwitch(options, context, kept) : useWorkloadVolumes(options, context);
  const member = ofMember?.member ?? earlier?.state.disruption?.member;
  const {
    keptVolumes: [displaced],
    warnings,
    steps,
    downtime,
    risks,
  } = await changeMembers(
    context,
    { namespace, name: workload, accept, dryRun },
    {
      details: { operation: 'use' },
      isRepair: true,
      command,
      plan: async (run, view) =>
        (await plan(run, view, options.name, discard)) ?? {
          steps: view.snapshot.facts.members
            .filter(({ name }) => name === member && ofMember?.replacement !== 'rebuild')
            .map(steadyCheck),
        },
    },
  );
  return {
    workload: member ? `pod/${member}` : `sts/${workload}`,
    ...(displaced && { kept: displaced }),
    ...(dryRun && { plan: { steps, downtime, risks } }),
    warnings,
  };
}

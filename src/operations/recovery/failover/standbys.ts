// Keeps the standbys that the operator runs for one database in step with its leader.
import { PERSISTENT_VOLUME_CLAIMS, PODS, STATEFUL_SETS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { isStatus } from '../../../schema/status.ts';
import type { Context } from '../../base/context.ts';
import { policySpec, setsOf } from '../../base/data-policy.ts';
import { isReady, isTerminating } from '../../base/facts/pod-facts.ts';
import { nullIfMissing } from '../../base/reads.ts';
import type { Reason } from '../../base/reason.ts';
import { standbyOf, standbySetName } from '../../base/standby-set.ts';
import { shortened } from '../../base/text.ts';
import { deleteClaim, deleteObject } from '../../custody/effects.ts';
import { recordsLoss } from '../../custody/losses.ts';
import { ofStandbys, redundantStandby } from '../../custody/permits.ts';
import { type Database, execIn, type PlacedMember } from '../../failover/database.ts';
import { findLeader, whyUnsupported } from '../../failover/find-leader.ts';
import { isCurrentName } from '../../failover/names.ts';
import { ask, type Reach } from '../../failover/observe.ts';
import { provideStandbys } from '../../failover/standby-set/provide.ts';
import { standbys } from '../../failover/standby-set/reasons.ts';
import { stopStandbys } from '../../failover/standby-set/remove.ts';
import { type Leader, readLeader } from '../../failover/standby-set/source.ts';
import { claimSpecFor } from '../../failover/standby-set/stateful-set.ts';
import {
  type ClaimChange,
  claimChanges,
  dueForRestart,
  type Standby,
  whyNotReady,
} from '../../failover/standby-set/upkeep.ts';
import { latestEvent } from '../../workload/latest-event.ts';
import { nameOf } from '../../workload/objects.ts';

const STEP_MS = 15_000;
/** A StatefulSet that is only being recreated is back sooner. */
const UNINSTALLED_MS = 60_000;

export interface Kept {
  /** Null if all standbys run. */
  readonly why: Reason | null;
  /** Something was changed, or is about to be. */
  readonly isBusy: boolean;
}

interface Adopted {
  readonly configuration: string;
  readonly awaitsRestart: boolean;
}

async function leaderOf(reach: Reach, isLocked: boolean): Promise<Leader | Reason> {
  const { status = {} } = reach.database.policy;
  const member = await findLeader(reach);
  const leftAlone = (cause: string): Reason => standbys.StandbysAwaitLeader({ cause });
  if ('reason' in member) return leftAlone(member.message);
  const report = await ask(reach, member).ended;
  if (report instanceof Error) return leftAlone(`${member.name} cannot be queried: ${shortened(report.message)}`);
  if (report.role !== 'leader') return leftAlone(`${member.name} does not lead`);
  const hasOtherData = status.failover !== undefined && status.failover.identity !== report.identity;
  if (!isLocked && (hasOtherData || recordsLoss(status.history))) return leftAlone(`${member.name} may have lost data`);
  const leader = await readLeader(reach, member, report);
  return 'reason' in leader ? standbys.StandbysRefused({ member: member.name, cause: leader }) : leader;
}

/** Returns whether the claim is now on its way to the leader's size and class. */
async function change(context: Context, { standby, size, mayReplace }: ClaimChange): Promise<boolean> {
  const claim = standby.claim!;
  const { namespace = '' } = claim.metadata;
  const expansion = { spec: { resources: { requests: { storage: size } } } };
  const isExpanded =
    size !== undefined &&
    (await context.client.patch({ ...PERSISTENT_VOLUME_CLAIMS, namespace }, nameOf(claim), 'merge', expansion).then(
      () => true,
      (error: unknown) => (isStatus(error, 'Forbidden') || isStatus(error, 'Invalid') ? false : Promise.reject(error)),
    ));
  if (isExpanded || !mayReplace) return isExpanded;
  await deleteClaim(context, claim, redundantStandby(claim, standby.isFollowing));
  await deleteObject(context, { ...PODS, namespace }, standby.pod!, ofStandbys(standby.pod!));
  return true;
}

/** Why the API server refuses the pod of a standby, as for a quota. */
async function whyNotAdmitted(context: Context, all: readonly Standby[]): Promise<Reason | null> {
  const { set, name: member } = all.find(({ pod }) => pod === null) ?? {};
  if (set === undefined || member === undefined) return null;
  const { namespace = '', creationTimestamp: since } = set.metadata;
  const state = await latestEvent(context, {
    namespace,
    kind: 'StatefulSet',
    name: nameOf(set),
    reason: 'FailedCreate',
    since,
  });
  return state === undefined ? null : standbys.StandbyBlocked({ member, state });
}

export class StandbyKeeper {
  /** By the UID of a standby's pod, the leader's settings that it was last given. */
  #adopted = new Map<string, Adopted>();

  #leaderMissingSince: number | undefined;

  /** After an uninstall, the standbys must not go on serving its data. Their claims stay. */
  async withoutLeader(context: Context, database: Database): Promise<Kept> {
    const { namespace, policy } = database;
    const [leaderSet = ''] = setsOf(policy);
    const read = (name: string) =>
      context.client.get<KubeObject>({ ...STATEFUL_SETS, namespace }, name).catch(nullIfMissing);
    const [ofLeader, set] = await Promise.all([read(leaderSet), read(standbySetName(leaderSet))]);
    const now = context.clock.monotonic();
    this.#leaderMissingSince = ofLeader === null ? (this.#leaderMissingSince ?? now) : undefined;
    const isUninstalled = now - (this.#leaderMissingSince ?? now) >= UNINSTALLED_MS;
    if (isUninstalled && set !== null && standbyOf(set) === leaderSet) await stopStandbys(context, set);
    return { why: whyUnsupported(database), isBusy: false };
  }

  async keep(reach: Reach, isLocked: boolean): Promise<Kept> {
    this.#leaderMissingSince = undefined;
    const { context, database } = reach;
    const { namespace, policy } = database;
    const { standbys: replicas, paused } = policySpec(policy);
    const members = database.members.filter(({ set }) => standbyOf(set) !== undefined);
    if (paused) return { why: whyNotReady(members, replicas), isBusy: false };
    const leader = await leaderOf(reach, isLocked);
    if ('reason' in leader) return { why: leader, isBusy: false };
    await provideStandbys(context, leader, { replicas, isLocked });
    const all = await this.#withSettings(reach, leader, members, isLocked);
    const now = context.clock.now();
    const due = dueForRestart(all, isLocked, now);
    for (const pod of due) await deleteObject(context, { ...PODS, namespace }, pod, ofStandbys(pod));
    const changes = isLocked || due.length > 0 ? [] : claimChanges(all, claimSpecFor(leader.original.claim), now);
    let hasChanged = due.length > 0;
    for (const each of changes) hasChanged ||= await change(context, each);
    const isBusy = hasChanged || all.some((each) => each.awaitsRestart || each.settingsError);
    return { why: (await whyNotAdmitted(context, all)) ?? whyNotReady(all, replicas), isBusy };
  }

  async #withSettings(reach: Reach, leader: Leader, members: readonly PlacedMember[], isLocked: boolean) {
    const { context, transport, database } = reach;
    const { configuration, raisesLimits } = leader.access;
    const record = database.policy.status?.failover;
    const adopted = new Map<string, Adopted>();
    const seen = members.map(async (member): Promise<Standby> => {
      const { name, pod } = member;
      const uid = pod?.metadata.uid ?? '';
      const exec = execIn(context, transport, database, member, STEP_MS);
      const adopt = async (step: { readonly term: number }): Promise<Adopted> => {
        await database.driver.copySettings(leader.exec, exec, step);
        return { configuration, awaitsRestart: await leader.driver.adoptSettings(exec, step) };
      };
      const known = this.#adopted.get(uid);
      // A raised limit may come from a ConfigMap, which reaches each node at another time.
      const isStale = known?.configuration !== configuration || raisesLimits;
      const isDue = isStale && pod !== null && isReady(pod) && !isTerminating(pod) && !isLocked;
      const present = isDue && record ? await adopt(record).catch((error: Error) => error) : known;
      const hasFailed = present instanceof Error;
      if (present !== undefined && !hasFailed) adopted.set(uid, present);
      return {
        ...member,
        settingsError: hasFailed ? shortened(present.message) : undefined,
        // Any other setting is tried on the leader first, and a standby cannot start with a lower limit than it has.
        awaitsRestart: !hasFailed && present?.awaitsRestart === true && (raisesLimits || !leader.access.awaitsRestart),
        isFollowing: leader.report.followers.some((each) => isCurrentName(each.name, name, 0)),
      };
    });
    const all = await Promise.all(seen);
    this.#adopted = adopted;
    return all;
  }
}

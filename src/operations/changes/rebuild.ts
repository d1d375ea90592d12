import { commandLine } from '../base/commands.ts';
import type { OperationContext } from '../base/context.ts';
import type { Member } from '../base/facts/set-facts.ts';
import { listed } from '../base/text.ts';
import { noted } from '../base/warning.ts';
import { accepts, flagFor } from '../custody/risks.ts';
import { bindingOf, successorOf } from '../custody/swap/bindings.ts';
import { newSetId } from '../custody/swap/swap.ts';
import type { VolumeSet } from '../custody/volume-sets/set.ts';
import { commandFor } from '../custody/volume-sets/set.ts';
import { setsIn } from '../custody/volume-sets/store.ts';
import { restartOf } from '../databases/day-two.ts';
import { leadersOf } from '../policy/snapshot.ts';
import {
  type ChangeOptions,
  type ChangeResult,
  inSequence,
  memberOf,
  NO_WORK,
  type Run,
  refuse,
  type Step,
  type Work,
} from './change.ts';
import { changeMembers } from './change-members.ts';
import type { ChangeState } from './change-record.ts';
import { planStops } from './gate/evict.ts';
import type { Judge } from './gate/judge.ts';
import { judgeRebuild } from './gate/judge-rebuild.ts';
import { untilHealthy } from './gate/restart.ts';
import { hasPolicy, type View } from './gate/view.ts';
import { comparison, planSeeding } from './seed/plan.ts';
import { isRecent, isUnreadySince } from './volumes/first-start.ts';
import { checkNewClaims } from './volumes/quota.ts';
import { restartOnVolumes } from './volumes/restart-on.ts';
import { templatesOf } from './volumes/selection.ts';
import { checkSwap, claimInService, type Incoming, KEEPS_VOLUMES } from './volumes/swap.ts';

export interface RebuildOptions extends ChangeOptions {
  /** The member to rebuild, as a pod name or an ordinal. */
  readonly member: string;
  /** The volumeClaimTemplates whose claims are replaced by empty ones. Required if there are several templates. */
  readonly claims?: readonly string[] | undefined;
}

/**
 * The DataPolicy refusals that a rebuild may override. Overriding them is safe, because `judgeRebuild` makes its own
 * checks of this member's data and of the other replicas' health.
 */
const ANSWERED = [
  ...['IdentityDiffers', 'AheadOfLeader', 'SoleCopies', 'MemberPositionUnknown', 'MemberRecovering', 'FactUnknown'],
  ...[
    'ReadyButStateUnknown',
    'RunningButStateUnknown',
    'ReplicationDown',
    'ReplicationPaused',
    'RestartResumesReplay',
    'WrongUpstream',
    'MemberNotReady',
  ],
];

/** How a DataPolicy sees a member that was once promoted, and is now in a newer term than the leader. */
const IN_NEWER_TERM = ['OnlyCopy', 'MemberTermOutdated'];

/**
 * Whether the member may still be syncing after an earlier rebuild, whose old volumes are `kept`. A sync can outlast
 * its command, so its end is not always recorded. The sync counts as unfinished if the rebuild was recent, or if the
 * member has not been Ready since.
 */
function maySync(kept: VolumeSet, { name, pod }: Member, { claims = [] }: RebuildOptions, now: number): boolean {
  if (kept.kind !== 'member' || kept.member !== name) return false;
  if (kept.replacement !== 'rebuild' || kept.phase === 'outdated') return false;
  const replaced = kept.bindings.map(({ claim }) => claim.metadata.name);
  if (!claims.every((template) => replaced.includes(`${template}-${name}`))) return false;
  return isRecent(kept, now) || isUnreadySince(kept, pod);
}

async function plan(
  run: Run,
  view: View,
  options: RebuildOptions & { readonly awaitsSync: boolean },
  earlier: ChangeState | undefined,
): Promise<Work> {
  const { snapshot, set } = view;
  const member = memberOf(snapshot.facts, options.member);
  const { name } = member;
  const reason = `${name} was rebuilt`;
  const { seeder } = restartOf(snapshot.profile?.name);
  // A member's sync can outlast the command's timeout, and running the command again must not restart that sync. So
  // check whether an earlier run has already given the member an empty volume.
  const syncing = (await setsIn(run.context, options.namespace)).findLast((each) =>
    maySync(each, member, options, snapshot.now),
  );
  if (syncing !== undefined || earlier?.keptVolumes.length) {
    if (!options.awaitsSync) return NO_WORK;
    const description = `wait until ${name} has caught up on the volume that it got earlier`;
    const risks = syncing === undefined ? [] : [`to start over, first go back: ${commandFor('use', syncing)}`];
    const sync: Step = { name: 'sync', description, run: (within) => untilHealthy(within, name) };
    return { steps: [sync, ...(seeder ? [comparison(seeder, name)] : [])], risks: noted('fact', risks) };
  }
  const { claims: chosen = [] } = options;
  const discard = accepts(options, 'replica-data');
  const templates =
    chosen.length === 0
      ? templatesOf(view.snapshot.facts, undefined)
      : [...new Set(chosen)].flatMap((each) => templatesOf(view.snapshot.facts, each));
  if (chosen.length === 0 && templates.length > 1)
    refuse(
      `replication refills only the database's own volumes. Name those among ${templates.join(', ')} with --claim`,
    );
  const isRemembered = hasPolicy(view) && (view.policy.status?.history ?? []).length > 0;
  const gate = {
    judge: judgeRebuild({ discard, isRemembered }),
    answers: discard ? [...ANSWERED, ...IN_NEWER_TERM] : ANSWERED,
  };
  const stop = await planStops(run, view, [member], gate);
  const names = templates.map((template) => `${template}-${name}`);
  const bindings = await Promise.all(
    names.map(async (each) => bindingOf(successorOf(await claimInService(run, each)), null)),
  );
  const claims = bindings.map(({ claim }) => claim);
  await checkNewClaims(run, claims);
  await checkSwap(run, member, names);
  const [leader] = leadersOf(snapshot);
  const empty = { id: newSetId(run.context, 'new'), bindings };
  const swapIn = (within: Run, incoming: Incoming, judge: Judge = gate.judge): Promise<void> =>
    restartOnVolumes(within, {
      set,
      member: name,
      incoming,
      gate: { ...gate, judge, staysBroken: !options.awaitsSync },
      reason,
      // The new volumes get the leader's data, and no copy of the old ones. Those may have files beside the database, writes
      // that no log records, or writes that the leader has lost and since overtaken.
      supersedes: () => false,
    });
  const step: Step = {
    name: 'rebuild',
    description: `restart ${name} with an empty ${listed(names)}, and wait until it has caught up with ${leader}`,
    run: (within) => swapIn(within, empty),
  };
  const load = `the pod's own start-up has to copy the data from ${leader}, as for a new replica. That puts load on ${leader}`;
  const copy = seeder
    ? await planSeeding(run, view, { seeder, member, templates, claims, judge: gate.judge, swapIn })
    : { steps: [step], risks: noted('fact', [load]) };
  const risks = [
    ...(discard ? [`whatever only ${name} has will be missing from the database`] : []),
    `any damage in the files of ${leader} is copied too, so check its tables before you release the old volumes`,
    `only the old volumes will have any other files or unlogged writes of ${name}, so releasing them needs ${flagFor('only-copy')}`,
    KEEPS_VOLUMES,
  ];
  return inSequence(stop, copy, { steps: [], risks: noted('guarded', risks), volumeSets: 1 });
}

function commandOf(options: RebuildOptions): string {
  const { name, member, claims } = options;
  return commandLine(`rebuild pod/${/^\d+$/.test(member) ? `${name}-${member}` : member}`, options, {
    claim: claims?.join(),
    discard: accepts(options, 'replica-data'),
  });
}

const change = (options: RebuildOptions, context: OperationContext, awaitsSync: boolean): Promise<ChangeResult> =>
  changeMembers(context, options, {
    details: { operation: 'rebuild' },
    isRepair: true,
    command: commandOf(options),
    plan: (run, view, earlier) => plan(run, view, { ...options, awaitsSync }, earlier),
  });

/** Gives a replica a new volume with the leader's data, once another member is proved to hold the data. @throws OperationError */
export const rebuild = (options: RebuildOptions, context: OperationContext): Promise<ChangeResult> =>
  change(options, context, true);

/** The operator has its own evidence that the leader has lost nothing. */
const asOperator = (options: RebuildOptions): RebuildOptions => ({ ...options, accept: ['replica-data'] });

/** The operator's rebuild. It gives up the lock before the copy begins, because no failover can start under that lock. */
export const beginRebuild = (options: RebuildOptions, context: OperationContext): Promise<ChangeResult> =>
  change(asOperator(options), context, false);

export const commandOfBegunRebuild = (options: RebuildOptions): string => commandOf(asOperator(options));

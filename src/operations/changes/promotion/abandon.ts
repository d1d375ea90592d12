// Abandons a successor that is lost before the leader's pod has got its volume. It has acknowledged nothing, so any
// volume that has as much of the log can take its place.
import { OperationError } from '../../base/context.ts';
import { listed } from '../../base/text.ts';
import { accepts, flagFor } from '../../custody/risks.ts';
import { volumeNames } from '../../custody/volume-sets/set.ts';
import { avoidNodeOf } from '../../failover/avoid-node.ts';
import { memberNamed, type PlacedMember, type Replicated } from '../../failover/database.ts';
import { chooseSuccessor, whyUnfit } from '../../failover/fitness.ts';
import { surveyOf } from '../../failover/observe.ts';
import type { Survey } from '../../failover/survey.ts';
import type { Run } from '../change.ts';
import { noteDetails } from '../change-record.ts';
import { databaseIn, execOn, QUERY_MS, transportOf } from './members.ts';
import { isKeptStopped } from './pods.ts';
import type { ChosenPromotion, Promotion } from './record.ts';
import { recordPromotion } from './status.ts';
import { keptWith, planSetAside, planSwap, setAside } from './volumes.ts';

function withoutSuccessor({ successor, swap: _, ...promotion }: ChosenPromotion): Promotion {
  const standbys = promotion.standbys.filter(({ member }) => member !== successor.member);
  return { ...promotion, phase: 'preparing', standbys };
}

function volumeUnder(member: PlacedMember | undefined): string | undefined {
  const { metadata, spec } = member?.claim ?? {};
  return metadata?.deletionTimestamp === undefined ? spec?.volumeName : undefined;
}

/** The promotion of the furthest other standby, which may lack commits. */
async function withAnother(run: Run, lost: ChosenPromotion, database: Replicated, survey: Survey) {
  const rest = withoutSuccessor(lost);
  const leader = memberNamed(database, lost.leader)!;
  const answering = rest.standbys.filter(({ member }) => survey.standbys.find(({ name }) => name === member)?.report);
  // They are detached already, so this only proves that each is still that standby, and reads its position.
  const attempts = answering.map(({ member, name }) =>
    database.driver.detach(execOn(run, database, member, QUERY_MS), { term: lost.term, name }).then(
      (position) => [{ member, position }],
      () => [],
    ),
  );
  const candidates = survey.standbys
    .filter((each) => whyUnfit(each, lost.identity) === null && each.report?.settings !== null)
    .map(({ name }) => name);
  const chosen = chooseSuccessor((await Promise.all(attempts)).flat(), candidates);
  if (chosen === undefined || leader.claim === null) return undefined;
  const { swap, nextClaim } = await planSwap(run, leader, memberNamed(database, chosen.member)!, lost.reason);
  const isReusable = lost.successor.nextClaim !== undefined && chosen.position === lost.successor.position;
  const successor = {
    ...chosen,
    directory: survey.standbys.find(({ name }) => name === chosen.member)!.report!.directory,
    slots: lost.successor.slots,
    nextClaim: isReusable ? nextClaim : undefined,
  };
  return { ...rest, phase: 'prepared', successor, swap } satisfies ChosenPromotion;
}

/** @throws OperationError if every way on may lose commits, and the user has not accepted that */
async function wayOn(run: Run, lost: ChosenPromotion, database: Replicated, trouble: string) {
  const { context, options } = run;
  const leader = memberNamed(database, lost.leader);
  if (leader === undefined) throw new OperationError(`${trouble}, and ${lost.leader} has been scaled away`);
  const reach = { context, transport: transportOf(run), database };
  const survey = await surveyOf(reach, leader, { port: undefined, operation: undefined });
  const next = await withAnother(run, lost, database, survey);
  if (next !== undefined && next.successor.position >= lost.successor.position) return next;
  // The leader's server must be known to have stopped before another opens its volume.
  const hasStopped = leader.pod !== null && isKeptStopped(leader.pod) && !survey.leader.pod?.isNodeLost;
  const back = hasStopped && volumeUnder(leader) !== undefined ? withoutSuccessor(lost) : undefined;
  const isVolumeGone = volumeUnder(memberNamed(database, lost.successor.member)) !== volumeNames(lost.swap.incoming)[0];
  const isOnlyCopy = isVolumeGone && lost.standbys.length === 1;
  // The leader of a switchover had no fault. That of a failover may have lost data.
  if (back !== undefined && (lost.mayBeDemoted || isOnlyCopy)) return back;
  const risky = next ?? back;
  if (risky === undefined) throw new OperationError(`${trouble}, and no other standby can take over`);
  const harm = `${next?.successor.member ?? `the old volume of ${lost.leader}`} may lack commits that it had`;
  if (!accepts(options, 'lost-commits'))
    throw new OperationError(`${trouble}, and ${harm}. To go on with that anyway, pass ${flagFor('lost-commits')}`);
  context.warn('accepted', `${trouble}, and ${harm}`);
  return risky;
}

/**
 * Returns the promotion of another standby, as the journal now has it.
 * @throws OperationError if there is none. The journal is back at `preparing` if the leader can go on with its own volume.
 */
export async function abandonSuccessor(run: Run, lost: ChosenPromotion, why: string): Promise<ChosenPromotion> {
  const { context, journal } = run;
  const { leader, successor } = lost;
  const trouble = `${successor.member} was lost while it took over (${why})`;
  const database = await databaseIn(run, lost);
  const next = await wayOn(run, lost, database, trouble);
  const reason = `${successor.member} was lost while it took over from ${leader}`;
  const swap = lost.phase === 'undoing' ? lost.swap : await planSetAside(run, lost, reason);
  const undoing: ChosenPromotion = { ...lost, phase: 'undoing', swap };
  await journal.save({ replacement: undoing });
  const member = memberNamed(database, successor.member);
  const isAlone = database.members.every(
    (each) => each === member || each.pod?.spec.nodeName !== member?.pod?.spec.nodeName,
  );
  if (member !== undefined && isAlone) await avoidNodeOf(context, database, { ...member, name: leader });
  const kept = await setAside(run, undoing);
  if (next.phase === 'preparing') await recordPromotion(run, lost);
  const isUndone = next.phase === 'preparing' && journal.state.details.operation === 'switchover';
  if (isUndone) noteDetails(run, 'switchover', { formerLeader: undefined });
  await journal.save({ replacement: next, keptVolumes: keptWith(run, kept) });
  const outcome = kept.length === 0 ? trouble : `${trouble}. Its volume is kept as ${listed(kept)}`;
  if (next.phase === 'preparing') throw new OperationError(`${outcome}. ${leader} goes on with its own volume`);
  context.warn('fallback', `${outcome}. ${next.successor.member} takes over instead`);
  return next;
}

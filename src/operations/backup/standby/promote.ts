// Puts a standby into service: the remaining steps of a restore, and between them the claim that makes it the only leader.
// Every step can be repeated.

import { uuid } from '../../../base/random.ts';
import { parseTime, rfc3339 } from '../../../base/time.ts';
import { PODS, STATEFUL_SETS } from '../../../client/resources.ts';
import { isStatus } from '../../../schema/status.ts';
import { type Context, OperationError } from '../../base/context.ts';
import { DATA_POLICIES } from '../../base/data-policy.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { nullIfMissing } from '../../base/reads.ts';
import { ORIGINAL_UID_ANNOTATION } from '../../base/set-identity.ts';
import { PROMOTED_ANNOTATION } from '../../base/standby.ts';
import { marked } from '../../custody/created.ts';
import { deleteObject } from '../../custody/effects.ts';
import { memberClaimsOf, setLastingUid } from '../../custody/hold.ts';
import { underLock } from '../../custody/permits.ts';
import { bindingOf, successorOf } from '../../custody/swap/bindings.ts';
import { withPresentFields } from '../../custody/swap/immutable-fields.ts';
import { rebind, removeClaims, reserveFor, restorePolicies, retain, volumeOf } from '../../custody/swap/rebind.ts';
import type { Binding } from '../../custody/volume-sets/set.ts';
import { liveVersionOf, nameOf } from '../../workload/objects.ts';
import { claimIn, podsIn } from '../../workload/pods/claims.ts';
import { podsOf } from '../../workload/workload.ts';
import { claimAfter, replacementOf, type Takeover, takeoversIn } from '../history/takeovers.ts';
import { CHECKS_FOR_PROMOTION, checkServer } from '../restore/checks.ts';
import { finishReplacement } from '../restore/finish.ts';
import { prepare } from '../restore/place.ts';
import { continueHistory } from '../restore/record.ts';
import { type RestoreResult, resultOf } from '../restore/result.ts';
import type { DatabaseRun } from '../restore/run.ts';
import { AS_NEW, startMember } from '../restore/start.ts';
import { runSteps, stepsOf } from '../restore/steps.ts';
import type { StoredBackup } from '../stored.ts';
import type { Standing } from './catch-up.ts';
import { dropMarker } from './marker.ts';
import { openLog } from './pieces.ts';
import type { Copy, Promotion } from './record.ts';
import { renewAccess } from './renew.ts';
import { lastPieceAt, plannedRun } from './run.ts';
import type { StoreSession } from './session.ts';
import { beginUnmount, finishUnmount, memberClaimName, mount, type Planned, removeAllBut } from './volumes.ts';

/** Another cluster has claimed the generation first. */
export class ClaimLost extends OperationError {}

const announce = ({ report }: Context, step: string, description: string): void =>
  report({ kind: 'step', step, description });

async function bindingsFor({ context, namespace }: StoreSession, planned: Planned, { claims }: Copy) {
  const bind = async ([template, name]: [string, string]): Promise<Binding> => {
    const held = await claimIn(context, namespace, name);
    const volume = held && (await volumeOf(context, held));
    if (!held || !volume) throw new OperationError(`claim ${name} of the standby has lost its volume`);
    const { metadata } = planned.target.storage.newClaims.find(
      (each) => nameOf(each) === memberClaimName(planned, template),
    )!;
    return bindingOf({ ...successorOf(held), metadata }, volume, held);
  };
  return Promise.all(Object.entries(claims).map(bind));
}

/** Ends the recovery of the volumes, and gives them this cluster's passwords. They can then serve, but no longer follow. */
async function seal(session: StoreSession, base: StoredBackup, { copy, planned }: Standing, by: string) {
  const { context, journal, record } = session;
  if (record.phase === 'promoting' && record.promotion.bindings !== undefined)
    return session.save({ promotion: { ...record.promotion, by } });
  const areRenewed = await renewAccess(session, planned);
  const current = areRenewed ? await plannedRun(context, session, base, planned.pieces) : planned;
  const mounted = await mount(session, current, copy, copy.isChanging || copy.isSealed);
  const run = { ...mounted, standby: { span: copy.position.span } };
  await session.save({ phase: 'promoting', promotion: { by }, copy: { ...copy, isSealed: true } });
  await runSteps(
    run,
    stepsOf(run).loading.filter(({ name }) => ['recover', 'password'].includes(name)),
  );
  const [bindings] = await Promise.all([bindingsFor(session, current, copy), beginUnmount(run)]);
  const { recovered = { time: copy.position.holdsUntil } } = journal.state;
  await session.save({ promotion: { by, recovered, bindings } });
}

/** The workload that leads by the store's records, starting from one that has led. */
function leaderAfter(takeovers: readonly Takeover[], uid: string): string {
  const takeover = replacementOf(takeovers, uid);
  return takeover === undefined ? uid : leaderAfter(takeovers, takeover.by);
}

interface Succession {
  /** The generation that the decision to promote was based on. */
  readonly since: number;
  /** The lasting UID for the promoted workload. Default: a new one. */
  readonly by?: string;
}

/** Makes a standby that has caught up the only one that may lead. @throws ClaimLost */
export async function claimLead(
  session: StoreSession,
  base: StoredBackup,
  standing: Standing,
  { since, by = uuid(session.context.random) }: Succession,
): Promise<void> {
  const { context, store } = session;
  await seal(session, base, standing, by);
  announce(context, 'take-over', 'claim the next generation in the store');
  const { uid, span, holdsUntil } = standing.copy.position;
  const winner = await claimAfter(store, base.backup.spec.statefulSet, since, {
    from: leaderAfter(standing.takeovers, uid),
    by,
    // The source's clock may be ahead, and its last piece must not seem to be from after the claim.
    time: rfc3339(Math.max(context.clock.now(), parseTime(holdsUntil) + 1000)),
    fork: { uid, term: span.term, to: span.to, holdsUntil },
  });
  if (winner.by !== by)
    throw new ClaimLost(`another cluster has claimed the lead at ${winner.time}, so nothing was started here`);
}

/** The promotion in the record, if it has made its claim, and no later claim has replaced it. */
export async function claimedPromotion({ store, record }: StoreSession): Promise<Promotion | undefined> {
  if (record.phase !== 'promoting' && record.phase !== 'leading') return undefined;
  const { promotion, workload = '' } = record;
  const takeovers = await takeoversIn(store, workload);
  const leads = takeovers.some(({ by }) => by === promotion.by) && replacementOf(takeovers, promotion.by) === undefined;
  return leads ? promotion : undefined;
}

/** Gives the members' claim names to the standby's volumes. A StatefulSet that has waited on placeholders is deleted. */
async function bindVolumes({ context, target: { namespace, set } }: DatabaseRun, bindings: readonly Binding[]) {
  const { real, placeholders } = await memberClaimsOf(context, namespace, set);
  const isBound = ({ volume }: Binding): boolean => real.some(({ spec }) => spec.volumeName === volume?.name);
  if (!bindings.some(isBound)) {
    const [other] = real.filter(({ spec }) => spec.volumeName);
    if (other !== undefined)
      throw new OperationError(
        `claim ${nameOf(other)} has got another volume, because its placeholder was deleted. Save what you need of it, and delete it and its StatefulSet`,
      );
    await retain(context, bindings);
    // A claim that another client creates from now on gets the standby's volume.
    for (const each of bindings) await reserveFor(context, namespace, each);
    const waiting = await liveVersionOf(context, namespace, set);
    const pods = waiting === null ? [] : podsOf(waiting, await podsIn(context, namespace));
    if (waiting !== null) await deleteObject(context, { ...STATEFUL_SETS, namespace }, waiting, underLock(context));
    for (const pod of pods) await deleteObject(context, { ...PODS, namespace }, pod, underLock(context));
  }
  await rebind(context, namespace, bindings, async () => {});
  await restorePolicies(context, namespace, bindings);
  const others = placeholders.filter((each) => !bindings.some(({ claim }) => nameOf(claim) === nameOf(each)));
  await removeClaims(context, namespace, others, async () => {});
}

async function createWorkload(run: DatabaseRun, by: string): Promise<void> {
  const { context, target } = run;
  const { namespace, set } = target;
  const annotations = { ...set.metadata.annotations, [ORIGINAL_UID_ANNOTATION]: `${by}/` };
  const first = marked(run, { ...set, metadata: { ...set.metadata, annotations }, spec: { ...set.spec, replicas: 1 } });
  const sets = { ...STATEFUL_SETS, namespace };
  // A GitOps controller may have been quicker.
  await context.client
    .create(sets, first)
    .catch((error: unknown) => isStatus(error, 'AlreadyExists') || Promise.reject(error));
  const live = await context.client.get<StatefulSet>(sets, nameOf(set));
  await setLastingUid(context, live, by, { [PROMOTED_ANNOTATION]: by });
}

/** A restore leaves an existing policy as it is, but this one may have been edited in the other cluster. */
async function renewPolicy({ context, target: { namespace, objects } }: DatabaseRun): Promise<void> {
  for (const { metadata, spec } of objects.filter(({ kind }) => kind === 'DataPolicy'))
    await context.client
      .patch({ ...DATA_POLICIES, namespace }, metadata.name ?? '', 'json', [{ op: 'add', path: '/spec', value: spec }])
      .catch(nullIfMissing);
}

/** Starts a standby whose claim stands. `onServing` is called as soon as it has passed its checks. */
export async function putIntoService(
  session: StoreSession,
  base: StoredBackup,
  onServing: () => Promise<void>,
): Promise<RestoreResult> {
  const { context, journal, namespace, record } = session;
  if (record.phase !== 'promoting') throw new OperationError('the database is in service here');
  const { by, recovered = {}, bindings = [] } = record.promotion;
  const { position, doubts = [] } = record.copy!;
  const planned = await plannedRun(context, session, base, await lastPieceAt(session, position));
  const present = await liveVersionOf(context, namespace, planned.target.set);
  const set = present === null ? planned.target.set : withPresentFields(planned.target.set, present);
  const run: DatabaseRun = {
    ...planned,
    journal,
    target: { ...planned.target, set },
    standby: { span: position.span },
  };
  for (const detail of doubts)
    run.found.checks.push({ name: 'replay', proves: 'contents', result: 'unknown', incomplete: true, detail });
  await journal.save({ phase: 'prepared', recovered, logPieces: planned.pieces.length });
  announce(context, 'start', `start sts/${nameOf(set)} on the standby's volumes`);
  await openLog(planned, session, { by, position, recovered });
  // The leader's records in the cluster belong to a member that is running.
  if (present?.metadata.annotations?.[PROMOTED_ANNOTATION] !== by) await prepare(run);
  await finishUnmount(session);
  await bindVolumes(run, bindings);
  await createWorkload(run, by);
  await continueHistory(run, rfc3339(context.clock.now()));
  await startMember(run, AS_NEW);
  announce(context, 'check', 'check the promoted database');
  await checkServer(run, CHECKS_FOR_PROMOTION);
  await renewPolicy(run);
  await finishReplacement(run);
  await onServing();
  await removeAllBut(session, undefined);
  await dropMarker(session, record.marker?.name);
  await session.save({ phase: 'leading', copy: undefined, marker: undefined, obstacle: undefined });
  return resultOf(run);
}

// `restore --protect` in a cluster that has a standby of the lost database.

import { parseTime } from '../../../base/time.ts';
import { describedIn } from '../../backup/description.ts';
import { generationOf, type Takeover, takeoversIn } from '../../backup/history/takeovers.ts';
import { locateBackup } from '../../backup/restore/find.ts';
import { checkAccepted } from '../../backup/restore/place.ts';
import type { RestoreResult } from '../../backup/restore/result.ts';
import { catchUp, type Standing } from '../../backup/standby/catch-up.ts';
import { finishHold, settleDeparture } from '../../backup/standby/depart.ts';
import { occupantOf } from '../../backup/standby/follow.ts';
import { claimedPromotion, claimLead, putIntoService } from '../../backup/standby/promote.ts';
import { readRecord } from '../../backup/standby/record.ts';
import { rehearse } from '../../backup/standby/rehearse.ts';
import { checkNoRevokedPolicy } from '../../backup/standby/renew.ts';
import { baseOf } from '../../backup/standby/run.ts';
import { type Site, type StoreSession, withStoreSession } from '../../backup/standby/session.ts';
import { lacksSettings } from '../../backup/standby/settings.ts';
import type { StoredBackup } from '../../backup/stored.ts';
import { checkNoVolatileRows } from '../../backup/volatile-rows.ts';
import {
  type Context,
  contextOf,
  lending,
  type OperationContext,
  OperationError,
  type PlannedStep,
} from '../../base/context.ts';
import { HELD_CLASS } from '../../base/standby.ts';
import { shellQuote } from '../../base/text.ts';
import { accepting, refuseUnlessAccepted } from '../../custody/risks.ts';
import type { RecoverOptions, RecoveryPlan } from '../recovery-plan.ts';
import { confirmSilence } from '../source-silence.ts';
import { isSameStore, standbyOf } from './find.ts';

/** A standby, and the backup that describes its database. */
export interface Found extends Site {
  readonly base: StoredBackup;
}

/** A user who promotes within this time of another promotion probably does not know of it. */
const RIVALRY_MS = 10 * 60_000;
/** By then the source has noticed its standby, and ships its log every minute. */
const NOTICED_MS = 10 * 60_000;
/** One minute until the next run, and two for that run. */
const SILENCE_MS = 3 * 60_000;

export const PROMOTION_STEPS: readonly PlannedStep[] = [
  { name: 'load-log', description: 'replay the rest of the log onto the standby' },
  { name: 'source', description: 'confirm that the source no longer writes to the store' },
  { name: 'take-over', description: 'claim the next generation in the store' },
  { name: 'start', description: "start the database on the standby's volumes" },
];

/** The Standby that this cluster has for the backup's workload. */
export async function findStandby(context: Context, options: RecoverOptions): Promise<Found | undefined> {
  const { store, name, isNamed } = await locateBackup({ ...options, at: undefined, test: true });
  // The restore itself says what is wrong with the backup.
  const described = await describedIn(store, name).catch(() => undefined);
  if (described === undefined || store.createOnce === undefined) return undefined;
  const { namespace } = described.metadata;
  const standby = await standbyOf(context, namespace, described.spec.statefulSet);
  if (standby === undefined || !isSameStore(standby.spec.store, store.address(''))) return undefined;
  const { at, asOf, history, protectStore, member, sizes, oldSecrets, keyFile } = options;
  const asksForOther = isNamed || (at ?? asOf ?? protectStore ?? member ?? sizes ?? oldSecrets) !== undefined;
  const record = await readRecord(context, standby);
  const site = { standby, store, keyFile, history };
  const base = await baseOf(site);
  const isSettled = [undefined, 'following', 'leading'].includes(record?.phase);
  const occupant = isSettled ? await occupantOf(context, site, base) : 'none';
  // The restore decides about a database that is here.
  if (occupant !== 'none') return undefined;
  if (asksForOther)
    throw new OperationError(
      `${namespace} has a standby of this database, which is promoted as it is, with the latest data. For anything else, restore into another namespace with -n, and without --protect`,
    );
  return { ...site, base };
}

function checkNoRival(context: Context, { takeovers, copy }: Pick<Standing, 'takeovers' | 'copy'>): void {
  const isRecent = ({ by, fork, time }: Takeover): boolean =>
    fork !== undefined &&
    [by, fork.uid].includes(copy.position.uid) &&
    context.clock.now() - parseTime(time) < RIVALRY_MS;
  const rival = takeovers.findLast(isRecent);
  if (rival !== undefined)
    refuseUnlessAccepted(
      context,
      'lost-commits',
      `another cluster took over only at ${rival.time}. If it still runs, both would take writes until it sees this claim`,
    );
}

/** Makes those checks of a promotion that need no replay. @throws OperationError */
export async function checkPromotion(context: Context, { standby, store, base }: Found): Promise<void> {
  const record = await readRecord(context, standby);
  if (record?.phase !== 'following' || record.copy === undefined) return;
  checkNoVolatileRows(context, base.backup, true);
  checkNoRival(context, { takeovers: await takeoversIn(store, base.backup.spec.statefulSet), copy: record.copy });
}

async function checkedStanding(session: StoreSession, base: StoredBackup): Promise<Standing> {
  const { context } = session;
  const withoutStandby = (why: string): OperationError =>
    new OperationError(
      `the standby cannot be promoted: ${why}. To restore without it, delete the Standby, and the claims of the class ${HELD_CLASS} with any StatefulSet that waits for them`,
    );
  if (base.backup.status.log === undefined) throw withoutStandby(`no log can continue ${base.address}`);
  const standing = await catchUp(session, base, { pauses: false, maySeed: true });
  const { obstacle, copy } = standing;
  checkNoRival(context, standing);
  if (obstacle?.reason === 'SourceChanged') throw withoutStandby(obstacle.message);
  if (obstacle !== undefined)
    refuseUnlessAccepted(
      context,
      'other-data',
      `the standby has the writes until ${copy.position.holdsUntil}, but ${obstacle.message}`,
    );
  return standing;
}

const isNoticedBy = ({ standby }: Site, time: number): boolean =>
  time - parseTime(standby.metadata.creationTimestamp) > NOTICED_MS;

/** A new standby has the files of its backup, as any restore would. */
async function checkSettings(session: StoreSession, { copy, planned }: Standing): Promise<void> {
  if (isNoticedBy(session, parseTime(copy.position.holdsUntil)) && (await lacksSettings(planned)))
    refuseUnlessAccepted(
      session.context,
      'changed-settings',
      'the end of the log lacks the configuration files, so the database may start with older settings and rules of access',
    );
}

/** Returns the standby as it is once its source has been silent for long enough. */
async function afterSilence(session: StoreSession, { base }: Found, first: Standing, { silence }: RecoveryPlan) {
  const { context } = session;
  if (silence === undefined || silence.deadline === 0) return first;
  const time = Math.max(silence.before.time, parseTime(first.copy.position.holdsUntil));
  const deadline = isNoticedBy(session, time) ? time + SILENCE_MS : Math.max(silence.deadline, time + SILENCE_MS);
  await confirmSilence(context, base, { ...silence.before, time }, deadline, { isServing: false });
  const standing = await checkedStanding(session, base);
  if (standing.copy.position.entry === first.copy.position.entry) return standing;
  throw new OperationError('its source is still running, and has just shipped more log');
}

async function claim(session: StoreSession, found: Found, plan: RecoveryPlan): Promise<void> {
  const { context } = session;
  const { base } = found;
  await settleDeparture(session);
  await finishHold(session);
  if (session.record.phase === 'returning')
    throw new OperationError('the database still leads here, and the operator is starting it again');
  if ((await occupantOf(context, found, base)) !== 'none') throw new OperationError('the database is in service here');
  checkNoVolatileRows(context, base.backup, true);
  const first = await checkedStanding(session, base);
  await checkAccepted(context, first.planned.target);
  await checkNoRevokedPolicy(session, first.planned);
  await checkSettings(session, first);
  const standing = await afterSilence(session, found, first, plan);
  await claimLead(session, base, standing, { since: generationOf(standing.takeovers) });
}

/** @throws OperationError */
export function promoteStandby(
  context: Context,
  found: Found,
  plan: RecoveryPlan,
  onServing: () => Promise<void>,
): Promise<RestoreResult> {
  const { base, ...site } = found;
  const { statefulSet: workload } = base.backup.spec;
  const command = `perdure restore ${shellQuote(site.store.address(workload))} --protect`;
  return withStoreSession(context, site, { workload, command, waits: true }, async (session) => {
    const isClaimed = session.record.phase === 'promoting' && (await claimedPromotion(session)) !== undefined;
    if (!isClaimed) await claim(session, found, plan);
    const { holdsUntil } = session.record.copy!.position;
    session.context.note(
      `the standby has the writes until ${holdsUntil}. If its source still runs but ships no log, nothing here can stop it: keep clients away from it. It is held once it sees the claim`,
    );
    return putIntoService(session, base, onServing);
  });
}

/**
 * Copies the standby into a restore test, promotes the copy, checks it and deletes it. The standby goes on following.
 * @throws OperationError; CheckFailed if its data is wrong
 */
export async function rehearsePromotion(options: RecoverOptions, given: OperationContext): Promise<RestoreResult> {
  const context = accepting(lending(contextOf(given, options)), options);
  const found = await findStandby(context, options);
  if (found === undefined)
    throw new OperationError('this cluster has no standby of that database. To test its backup, pass only --test');
  return rehearse(context, found, options);
}

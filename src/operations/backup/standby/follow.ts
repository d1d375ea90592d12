// One run of a Standby's Job.

import {
  type Context,
  contextOf,
  lending,
  type OperationContext,
  OperationError,
  type TransferOptions,
} from '../../base/context.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { lastingUid } from '../../base/set-identity.ts';
import { STANDBYS, type Standby } from '../../base/standby.ts';
import { memberClaimsOf } from '../../custody/hold.ts';
import { LockTaken } from '../../custody/journal.ts';
import { liveVersionOf, nameOf, typed } from '../../workload/objects.ts';
import { isWorkload } from '../../workload/workload.ts';
import { clusterOf } from '../history/lineage.ts';
import { descendsFrom, replacementOf, takeoversIn } from '../history/takeovers.ts';
import type { StoredBackup } from '../stored.ts';
import { type BackupStore, openStore } from '../stores/index.ts';
import { catchUp } from './catch-up.ts';
import { settleDeparture } from './depart.ts';
import { claimedPromotion } from './promote.ts';
import { readRecord } from './record.ts';
import { baseOf } from './run.ts';
import { type Site, type StoreSession, withStoreSession } from './session.ts';

interface FollowOptions extends TransferOptions {
  readonly namespace: string;
  /** The name of the Standby. */
  readonly name: string;
  /** Default: the Standby's. */
  readonly store?: BackupStore | undefined;
  readonly keyFile?: string | undefined;
}

interface Followed {
  /** The database is in service in this cluster. */
  readonly leads?: boolean;
  readonly holdsUntil?: string | undefined;
  readonly text: string;
}

export const workloadIn = ({ manifests }: StoredBackup): StatefulSet => typed(manifests.find(isWorkload)!);

/** What the cluster has under the names of the members' claims: nothing but placeholders, the leader, or other data. */
export async function occupantOf(
  context: Context,
  site: Site,
  base: StoredBackup,
): Promise<'none' | 'leader' | 'other'> {
  const { namespace = '' } = site.standby.metadata;
  const { spec } = base.backup;
  const live = await liveVersionOf(context, namespace, workloadIn(base));
  if ((await memberClaimsOf(context, namespace, live ?? workloadIn(base))).real.length === 0) return 'none';
  const uid = live && lastingUid(live);
  const takeovers = await takeoversIn(site.store, spec.statefulSet);
  if (!uid || replacementOf(takeovers, uid) !== undefined) return 'other';
  if (descendsFrom(takeovers, uid, spec.uid)) return 'leader';
  // It has been restored or upgraded here, and has no backup yet.
  const isSameCluster = spec.cluster !== undefined && spec.cluster === (await clusterOf(context, namespace));
  return isSameCluster && replacementOf(takeovers, spec.uid) === undefined ? 'leader' : 'other';
}

export const occupied = ({ standby }: Site, base: StoredBackup): OperationError =>
  new OperationError(
    `${standby.metadata.namespace} has the claims of another database named ${base.backup.spec.statefulSet}. To stop it and keep its volumes, run "perdure restore" with --standby --in-place`,
  );

async function followLocked(session: StoreSession, base: StoredBackup): Promise<Followed> {
  await settleDeparture(session);
  const { record, context } = session;
  if (record.phase === 'returning')
    return { text: 'a cut-over was abandoned, so the operator starts the database again' };
  if (record.phase === 'stopping')
    return { text: 'another cluster has taken over, so the operator holds the database' };
  if (record.phase === 'promoting' && (await claimedPromotion(session)) !== undefined)
    return { text: 'its promotion has not finished' };
  // A command may have promoted it while this run waited for the lock.
  if ((await occupantOf(context, session, base)) !== 'none') return { text: 'it has just been put into service' };
  if (record.phase === 'leading') await session.save({ phase: 'following' });
  const { copy, obstacle } = await catchUp(session, base, { pauses: true, maySeed: true });
  const { holdsUntil } = copy.position;
  return {
    holdsUntil,
    text: `the standby has the writes until ${holdsUntil}${obstacle ? `, but ${obstacle.message}` : ''}`,
  };
}

/** Replays the log that has arrived for a Standby, or loads it if it has no data that can follow. @throws OperationError */
export async function followStandby(options: FollowOptions, given: OperationContext): Promise<Followed> {
  const context = lending(contextOf(given, options));
  const { namespace, name, keyFile } = options;
  const standby = await context.client.get<Standby>({ ...STANDBYS, namespace }, name);
  const site = { standby, keyFile, store: options.store ?? (await openStore(standby.spec.store)) };
  const base = await baseOf(site);
  const { phase = 'following' } = (await readRecord(context, standby)) ?? {};
  // A database in service is not locked, because that would hold up its changes and its failover.
  const occupant = ['following', 'leading'].includes(phase) ? await occupantOf(context, site, base) : 'none';
  if (occupant === 'leader') return { leads: true, text: 'the database is in service in this cluster' };
  if (occupant === 'other') throw occupied(site, base);
  const locking = { workload: nameOf(workloadIn(base)), command: 'the Job of its Standby', waits: false };
  return withStoreSession(context, site, locking, (session) => followLocked(session, base)).catch((error: unknown) => {
    if (error instanceof LockTaken) return { text: `nothing was done, because ${error.message}` };
    throw error;
  });
}

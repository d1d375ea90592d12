import { parseTime } from '../../../base/time.ts';
import type { KubeObject } from '../../../schema/object.ts';
import type { Context } from '../../base/context.ts';
import { hasItsSize, readBackups, workloadsIn } from '../catalog.ts';
import type { Backup } from '../format.ts';
import { takeoversIn } from '../history/takeovers.ts';
import { logsOf } from '../log-pieces.ts';
import type { BackupStore } from '../stores/store.ts';
import type { Candidate, RetentionFacts } from './decide.ts';
import { MARKER_PREFIX } from './markers.ts';
import { sourceOf, standbyPrefixOf } from './standby-markers.ts';

const REVIEWS = { group: 'authentication.k8s.io', version: 'v1', resource: 'selfsubjectreviews' };

/** Reads the API server's time from a SelfSubjectReview, which every user may create and which is not stored. */
export async function clusterTimeOf({ client }: Context): Promise<number | undefined> {
  const review: KubeObject = { apiVersion: 'authentication.k8s.io/v1', kind: 'SelfSubjectReview', metadata: {} };
  const answer = await client.create(REVIEWS, review).catch(() => undefined);
  const time = parseTime(answer?.metadata.creationTimestamp);
  return Number.isNaN(time) ? undefined : time;
}

export async function candidateOf(store: BackupStore, backup: Backup): Promise<Candidate> {
  return { backup, workloads: await workloadsIn(store, backup), isWhole: await hasItsSize(store, backup) };
}

export async function readFacts(
  store: BackupStore,
  taken: Candidate,
  clusterTime: number | undefined,
): Promise<RetentionFacts> {
  const { metadata, spec } = taken.backup;
  // List the archived log (such as WAL) before the backups, to avoid a race. Another run may add a backup and its log
  // between the two listings. In the opposite order, that log would seem to have no base backup.
  const log = await store.list(logsOf(spec.statefulSet));
  const entries = await store.list(spec.statefulSet);
  const { found, errors } = await readBackups(store, entries, spec.statefulSet);
  const others: Candidate[] = [];
  for (const { backup } of found)
    if (backup.metadata.name !== metadata.name) others.push(await candidateOf(store, backup));
  const standbys = await store.list(standbyPrefixOf(sourceOf(taken.backup)));
  const listing = new Map([...log, ...entries, ...standbys, ...(await store.list(MARKER_PREFIX))]);
  const takeovers = standbys.size > 0 ? await takeoversIn(store, spec.statefulSet) : [];
  const listingError = store.listingError?.() ?? errors[0];
  return { taken, others, listing, takeovers, listingError, isRestic: store.repository !== undefined, clusterTime };
}

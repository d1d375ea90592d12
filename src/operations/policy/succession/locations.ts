// Keeps `status.locations` current, and passes a database's history to a new StatefulSet on its claim.

import type { StatefulSet } from '../../../api/generated/types/apps.ts';
import type { Pod } from '../../../api/generated/types/core.ts';
import { compareText, deepEqual } from '../../../base/json.ts';
import { controllerOf } from '../../../client/meta.ts';
import { PERSISTENT_VOLUME_CLAIMS, PODS, STATEFUL_SETS } from '../../../client/resources.ts';
import type { KubeObject, ResourceId } from '../../../schema/object.ts';
import type { DataLocation, DataPolicy, PolicyStatus } from '../../base/data-policy.ts';
import { storedAt, withPodSpec } from '../../base/facts/lasting.ts';
import { revisionLabel } from '../../base/facts/pod-facts.ts';
import type { SetFacts } from '../../base/facts/set-facts.ts';
import type { MemberFacts } from '../../base/member-facts.ts';
import { nullIfMissing } from '../../base/reads.ts';
import { lastingUid } from '../../base/set-identity.ts';
import { whyDataLost } from '../../members/history.ts';
import { containerFor } from '../../members/select.ts';
import { responds } from '../../members/verdicts.ts';
import type { Reads } from '../cached-reads.ts';
import { partsOf } from '../data-parts.ts';
import { governedSets } from '../sets.ts';
import type { PolicySnapshot } from '../snapshot.ts';
import { reportOf } from '../snapshot.ts';
import { isRestoredSince, RELEASE_LABELS, traitsOf } from './traits.ts';

const MAX_BESIDE = 100;

export const withBeside = (location: DataLocation, names: readonly string[]): DataLocation => ({
  ...location,
  beside: [...new Set([...location.beside, ...names])].slice(-MAX_BESIDE),
});

/** Whether the claim that had the data still exists. A claim that a user is deleting does not count. */
export async function stillHolds(
  client: Reads,
  namespace: string,
  { claim, claimUid }: DataLocation,
): Promise<boolean> {
  const found = await client.get({ ...PERSISTENT_VOLUME_CLAIMS, namespace }, claim).catch(nullIfMissing);
  return found?.metadata.uid === claimUid && found.metadata.deletionTimestamp === undefined;
}

/**
 * The status, with the records of deleted StatefulSets passed to their successors. A restore or migration begins a new
 * history. The former one ends at once, because the next `helm upgrade` may remove the token that shows this.
 */
export async function withSuccessors(
  client: Reads,
  { metadata, status = {} }: DataPolicy,
  sets: readonly StatefulSet[],
): Promise<PolicyStatus> {
  const successors = new Map<string, string>();
  const ended = new Set<string>();
  for (const location of status.locations ?? []) {
    const set = sets.find((each) => each.metadata.name === location.statefulSet);
    const uid = set && lastingUid(set);
    if (!uid || uid === location.setUid) continue;
    if (isRestoredSince(set, location)) ended.add(location.setUid);
    else if (await stillHolds(client, metadata.namespace ?? '', location)) successors.set(location.setUid, uid);
  }
  if (successors.size === 0 && ended.size === 0) return status;
  const passed = <T extends { readonly setUid: string }>(each: T): T => ({
    ...each,
    setUid: successors.get(each.setUid) ?? each.setUid,
  });
  return {
    ...status,
    locations: (status.locations ?? []).map(passed),
    ...(status.history && { history: status.history.filter(({ setUid }) => !ended.has(setUid)).map(passed) }),
  };
}

/** The names of the release's other StatefulSets and Deployments. The operator sees the latter only by their pods. */
async function neighboursOf(client: Reads, { set, namespace, name }: SetFacts): Promise<readonly string[]> {
  const labels = { ...set.spec.template.metadata?.labels, ...set.metadata.labels };
  const key = RELEASE_LABELS.find((each) => labels[each]);
  if (key === undefined) return [];
  const list = async (resource: ResourceId): Promise<readonly KubeObject[]> =>
    (
      await client.list<KubeObject>({ ...resource, namespace }, { labelSelector: `${key}=${labels[key]}` })
    ).items.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
  const ofPods = (await list(PODS)).flatMap((pod) => {
    const { kind, name: owner = '' } = controllerOf(pod) ?? {};
    return kind === 'ReplicaSet' ? owner.replace(/-\w+$/, '') : kind === 'StatefulSet' ? owner : [];
  });
  return [...ofPods, ...(await list(STATEFUL_SETS)).map(({ metadata }) => metadata.name ?? '')].filter(
    (each) => each !== name,
  );
}

/** The facts by which a later template is judged. The memory use is rounded, so that the record seldom changes. */
function reportedBy(report: MemberFacts | undefined): NonNullable<DataLocation['reported']> {
  const { format, appends, memory } = report ?? {};
  return {
    ...(format != null && { format }),
    ...(appends !== undefined && { appends }),
    ...(memory !== undefined && { memory: { ...memory, used: Number(memory.used.toPrecision(2)) } }),
  };
}

/** Undefined if the member's data is not on a claim. */
async function locate(
  client: Reads,
  facts: SetFacts,
  pod: Pod,
  snapshot: PolicySnapshot,
): Promise<DataLocation | undefined> {
  const running = withPodSpec(facts.set, pod);
  const container = containerFor(running, snapshot.profile);
  const report = reportOf(pod.metadata.name ?? '', snapshot);
  if (container === undefined) return undefined;
  const traits = traitsOf(running, container);
  const claimOf = (volume: string | undefined): string | undefined =>
    pod.spec.volumes?.find(({ name }) => name === volume)?.persistentVolumeClaim?.claimName;
  const firstMount = container.volumeMounts?.find(({ name }) => claimOf(name))?.mountPath;
  const directory = report?.directory?.startsWith('/') ? report.directory : (traits.configured[0] ?? firstMount);
  const stored = directory === undefined ? undefined : storedAt(directory, container);
  const claim = claimOf(stored?.volume);
  if (directory === undefined || stored === undefined || claim === undefined) return undefined;
  const { metadata } = await client.get({ ...PERSISTENT_VOLUME_CLAIMS, namespace: facts.namespace }, claim);
  return {
    ...traits,
    setUid: lastingUid(facts.set) ?? '',
    podUid: pod.metadata.uid ?? '',
    claim,
    claimUid: metadata.uid ?? '',
    directory,
    path: stored.path,
    version: report?.version ?? '',
    revision: revisionLabel(pod) ?? '',
    parts: partsOf({ directory, container, set: running }),
    reported: reportedBy(report),
    beside: await neighboursOf(client, facts),
  };
}

/** A pod keeps its claims, so a location is read again only when another pod has the data. */
async function locationOf(client: Reads, facts: SetFacts, snapshot: PolicySnapshot): Promise<DataLocation | undefined> {
  const known = snapshot.status.locations?.find(({ statefulSet }) => statefulSet === facts.name);
  const holder = facts.members.find(({ name }) => {
    const report = reportOf(name, snapshot);
    return report !== undefined && responds(report) && report.role !== 'follower';
  });
  if (holder?.pod == null) return known;
  if (known?.parts !== undefined && holder.pod.metadata.uid === known.podUid)
    return { ...known, reported: reportedBy(reportOf(holder.name, snapshot)) };
  const found = await locate(client, facts, holder.pod, snapshot);
  return found && withBeside(found, known?.beside ?? []);
}

/** Records where the members that were just queried have their data. After a loss, the record names the lost data. */
export async function withLocations(client: Reads, snapshot: PolicySnapshot): Promise<PolicySnapshot> {
  const { status, spec, data } = snapshot;
  if (data === null || whyDataLost(status) !== null) return snapshot;
  const sets = spec.allowDataLoss ? [] : governedSets(snapshot).toSorted((a, b) => compareText(a.name, b.name));
  const locations = (await Promise.all(sets.map((facts) => locationOf(client, facts, snapshot)))).flatMap(
    (each) => each ?? [],
  );
  return deepEqual(locations, status.locations ?? []) ? snapshot : { ...snapshot, status: { ...status, locations } };
}

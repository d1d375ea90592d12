// Judges the two requests that stop all members of a StatefulSet at once: scaling it to 0, and deleting it.

import type { Client } from '../../client/client.ts';
import type { KubeObject } from '../../schema/object.ts';
import { outlivesPod } from '../base/facts/lasting.ts';
import { isOwnedBy } from '../base/facts/owner.ts';
import type { SetFacts } from '../base/facts/set-facts.ts';
import type { Reason } from '../base/reason.ts';
import { whyMayBeUnique, whyNotFollowing } from '../members/health.ts';
import { containerFor } from '../members/select.ts';
import { databaseGate } from './data-gates.ts';
import { claimsOfMember } from './reader.ts';
import { gate } from './reasons.ts';
import { lossOnRestart } from './restart-loss.ts';
import { governedSets } from './sets.ts';
import { isObserved, leadersOf, type ObjectSnapshot, type PolicySnapshot, reportOf } from './snapshot.ts';
import { isInCustody } from './stop-context.ts';

type Query = () => Promise<PolicySnapshot>;

async function lossOnStop(snapshot: ObjectSnapshot, query: Query): Promise<Reason | null> {
  const { facts, profile, status } = snapshot;
  const mounts = containerFor(facts.set, profile)?.volumeMounts ?? [];
  const hasData = (status.history ?? []).length > 0;
  if (hasData && !mounts.some(({ name }) => outlivesPod(name, facts.set))) return gate.NoPersistentVolume({});
  // The others keep their data on disk, and may take longer to answer than admission waits.
  if (profile === undefined || (profile.verdicts === true && profile.saveBeforeStop === undefined)) return null;
  const queried = await query();
  // No quorum remains from which a leader could get its data back.
  const alone = { ...queried, data: queried.data && { ...queried.data, votes: false } };
  return facts.members.flatMap(({ pod }) => (pod && lossOnRestart(pod, alone)) ?? [])[0] ?? null;
}

/** Why an update to `next` must not stop the database. While another of its StatefulSets runs, it is a scale-down. */
export async function whyStopLosesData(
  client: Client,
  next: KubeObject,
  snapshot: ObjectSnapshot,
  query: Query,
): Promise<Reason | null> {
  const [own, ...others] = governedSets(snapshot);
  const stops = next.spec.replicas === 0 && own!.replicas > 0 && others.every(({ replicas }) => replicas === 0);
  if (!stops || snapshot.spec.allowDataLoss || (await isInCustody(client, snapshot))) return null;
  const cause = await lossOnStop(snapshot, query);
  return cause && gate.ScaleToZeroLosesData({ cause: { reason: cause.reason, message: cause.message } });
}

/** Until the StatefulSet controller has seen a change to `Retain`, the StatefulSet still owns its claims. */
async function takesClaimsAlong(client: Client, facts: SetFacts): Promise<boolean> {
  const { volumeClaimTemplates = [], persistentVolumeClaimRetentionPolicy: retention } = facts.set.spec;
  if (retention?.whenDeleted === 'Delete') return volumeClaimTemplates.length > 0;
  if (isObserved(facts)) return false;
  const claims = await Promise.all(facts.members.map(({ name }) => claimsOfMember(client, facts, name)));
  return claims.flat().some((claim) => isOwnedBy(claim, facts.set));
}

/** Whether every member replicates from a leader in another StatefulSet, and has nothing of its own. */
function hasOnlyReplicas(snapshot: PolicySnapshot): boolean {
  const { data, facts, profile } = snapshot;
  if (data === null || profile?.hasUnloggedWrites || leadersOf(snapshot).length !== 1 || databaseGate(snapshot))
    return false;
  const reports = facts.members.map(({ name }) => reportOf(name, snapshot));
  return (
    reports.length > 0 &&
    reports.every((each) => each?.role === 'follower' && (whyNotFollowing(each, data) ?? whyMayBeUnique(each)) === null)
  );
}

/** Why a StatefulSet must not be deleted together with what it owns. */
export async function whyDeletionLosesData(
  client: Client,
  snapshot: ObjectSnapshot,
  query: Query,
): Promise<Reason | null> {
  const { facts, spec, profile, partners = [] } = snapshot;
  if (spec.allowDataLoss || facts.set.metadata.deletionTimestamp !== undefined) return null;
  if (!(await takesClaimsAlong(client, facts)) || (await isInCustody(client, snapshot))) return null;
  const mayBeReplicas = partners.length > 0 && profile?.verdicts !== true;
  return mayBeReplicas && hasOnlyReplicas(await query()) ? null : gate.DeletionDeletesVolumes({});
}

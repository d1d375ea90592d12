// Reads a database as a whole. A chart may run its primary and its read replicas as separate StatefulSets.

import { type Context, OperationError, unlessCancelled } from '../base/context.ts';
import { type Connection, policySpec } from '../base/data-policy.ts';
import type { KnownData, SetDataFacts } from '../base/member-facts.ts';
import type { StatefulSet } from '../base/observed.ts';
import { readAll, unlessForbidden } from '../base/reads.ts';
import { LOGIN_ANNOTATION } from '../base/set-identity.ts';
import { PROFILE_ANNOTATION } from '../databases/profile.ts';
import { type DataProfile, discoverPartners, profilesIn, queryDatabase } from '../members/index.ts';
import { profileFor } from '../members/select.ts';
import { readPolicyOf } from '../policy/reader.ts';
import { databaseAccess } from './cluster-access.ts';
import { isDeployment } from './workload.ts';

/**
 * The other StatefulSets that may belong to the database of the StatefulSet `name`, judging by labels and addresses.
 * Empty if that StatefulSet does not exist, or the user may not list StatefulSets.
 */
export async function relatedSets(
  { client }: Context,
  namespace: string,
  name: string,
): Promise<readonly StatefulSet[]> {
  const all = (await readAll(client, 'StatefulSet', namespace).catch(unlessForbidden)) ?? [];
  const set = all.find(({ metadata }) => metadata.name === name);
  if (set === undefined || all.length === 1) return [];
  const profiles = await profilesIn(client);
  const follows = (one: StatefulSet, other: StatefulSet): boolean =>
    discoverPartners(one, [other], profiles).length > 0;
  return all.filter((other) => other.spec.replicas !== 0 && (follows(set, other) || follows(other, set)));
}

/**
 * Queries the members of a workload and of its related StatefulSets. A related set with a leader of its own is another
 * database, and is left out.
 */
export async function queryWhole(context: Context, set: StatefulSet, profile: DataProfile): Promise<SetDataFacts> {
  const { namespace = '', name = '' } = set.metadata;
  const related = isDeployment(set) ? [] : await relatedSets(context, namespace, name);
  const access = await databaseAccess(context, set, profile, related);
  const [own, ...others] = access.sets;
  const sets = [own, ...others.map((each) => ({ ...each, discovered: true }))] as const;
  return unlessCancelled(
    context.signal,
    queryDatabase({ ...access, sets }, () => context.clock.now()),
  );
}

export interface Workload {
  readonly set: StatefulSet;
  readonly profile: DataProfile | undefined;
  /** The identity and position of the data, as the workload's DataPolicy last recorded them. */
  readonly history?: readonly KnownData[] | undefined;
}

export async function workloadOf({ client }: Context, set: StatefulSet): Promise<Workload> {
  const { namespace = '', name = '' } = set.metadata;
  // Read the connection settings from the workload's DataPolicy. If there is no policy, or the user may not read it,
  // the backup uses the settings that it discovers from the pod.
  const policy = isDeployment(set) ? null : await readPolicyOf(client, namespace, name).catch(unlessForbidden);
  const [secret, passwordKey] = set.metadata.annotations?.[LOGIN_ANNOTATION]?.split('/') ?? [];
  const annotated = secret && passwordKey ? { secret: { name: secret, passwordKey } } : undefined;
  const declared = policySpec(policy ?? undefined).connection;
  const connection: Connection = declared.secret === undefined ? { ...declared, ...annotated } : declared;
  const profile = profileFor(set, await profilesIn(client), connection.container);
  const named = set.metadata.annotations?.[PROFILE_ANNOTATION];
  if (named !== undefined && profile === undefined)
    throw new OperationError(
      `its annotation ${PROFILE_ANNOTATION} names the profile ${named}, which does not exist or may not be read`,
    );
  return { set, profile: profile && { ...profile, connection }, history: policy?.status?.history };
}

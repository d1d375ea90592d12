// Reads the database that is to be migrated.

import type { StatefulSet } from '../../../api/generated/types/apps.ts';
import { readSources } from '../../accounts/sources.ts';
import { failedTo } from '../../base/context.ts';
import { isWithin, mountHolding, storedAt } from '../../base/facts/lasting.ts';
import { ordinalIn } from '../../base/facts/owner.ts';
import type { PersistentVolumeClaim } from '../../base/observed.ts';
import { listed } from '../../base/text.ts';
import type { Part } from '../../custody/volume-sets/set.ts';
import { MANAGED, migrationOf } from '../../databases/day-two.ts';
import { configuredIn } from '../../databases/directories.ts';
import type { DescribedServer, MigrationDriver } from '../../databases/migration-driver.ts';
import type { DataProfile } from '../../databases/profile.ts';
import { isOtherComponent } from '../../members/partners.ts';
import { containerFor } from '../../members/select.ts';
import { REPLICA } from '../../policy/succession/decide.ts';
import { queryWhole, relatedSets, workloadOf } from '../../workload/database.ts';
import { findLeader } from '../../workload/leader.ts';
import { nameOf } from '../../workload/objects.ts';
import { claimIn } from '../../workload/pods/claims.ts';
import { type Member, memberOf } from '../../workload/transfer/member.ts';
import { volumesOf } from '../../workload/volumes.ts';
import { firstMember, isDeployment, referenceTo } from '../../workload/workload.ts';
import { type Run, refuse } from '../change.ts';
import { ask } from './compare.ts';
import { defaultUserOf, type Login, loginsOf, type Reachable, rejectedBy } from './logins.ts';

export interface Source extends Reachable, DescribedServer {
  readonly set: StatefulSet;
  readonly member: Member;
  readonly driver: MigrationDriver;
  /** The primary's workload, and then those of its replicas. */
  readonly parts: readonly Part[];
  readonly claim: PersistentVolumeClaim;
  /** The data directory, within that claim. */
  readonly path: string;
  /** The accounts in its manifests, and those of them that can log in over the network. */
  readonly logins: readonly Login[];
  readonly working: readonly Login[];
}

export const claimNameOf = (set: StatefulSet, volume: string | undefined): string | undefined =>
  volumesOf(set, firstMember(set)).find(({ name }) => name === volume)?.persistentVolumeClaim?.claimName;

/** The volume that a manifest seems to keep its data on. Empty if its server mounts no claim. */
export function dataVolumeOf(set: StatefulSet, profile: DataProfile): string {
  const container = containerFor(set, profile)!;
  const configured = configuredIn(container, set).map((path) => storedAt(path, container)?.volume);
  const mounted = (container.volumeMounts ?? []).map(({ name }) => name);
  return [...configured, ...mounted].find((volume) => claimNameOf(set, volume)) ?? '';
}

export async function readSource({ context, options: { namespace } }: Run, set: StatefulSet): Promise<Source> {
  const { profile, history } = await workloadOf(context, set);
  const driver = migrationOf(profile?.name);
  if (profile === undefined || driver === undefined)
    refuse(
      `only ${listed(MANAGED.flatMap(({ name, migration }) => (migration ? name : [])))} can be migrated, without automatic failover. ${referenceTo(set)} has ${profile ? `the profile ${profile.name}` : 'no profile'}`,
    );
  const { pod } = await findLeader(context, set, profile, 3, history).catch(failedTo(context, 'nothing was changed'));
  if (!isDeployment(set) && nameOf(pod) !== firstMember(set))
    refuse(`the primary must be ${firstMember(set)}, but is ${nameOf(pod)}. Switch over first`);
  const member = memberOf(context, set, profile, nameOf(pod));
  const container = containerFor(set, profile, pod.spec.containers)!;
  const description = await ask(member, driver.describe).catch(
    failedTo(context, `nothing was changed, because ${nameOf(pod)} cannot be read`),
  );
  if (description.obstacle.length > 0) refuse(description.obstacle.join('; '));
  const { directory } = description;
  const stored = storedAt(directory, container);
  const name = pod.spec.volumes?.find((each) => each.name === stored?.volume)?.persistentVolumeClaim?.claimName;
  const claim = name === undefined ? null : await claimIn(context, namespace, name);
  if (stored === undefined || claim === null)
    refuse(`the data directory ${directory} is not on a claim. Give it one with perdure recreate first`);
  const inner = container.volumeMounts?.find(
    (each) =>
      each !== mountHolding(directory, container) && isWithin(each.mountPath, directory) && claimNameOf(set, each.name),
  );
  if (inner !== undefined) refuse(`${inner.mountPath} is another mount inside the data directory`);
  const logins = loginsOf(set, profile, await readSources(context, namespace, [set]));
  const tried = logins.length > 0 ? logins : [{ user: defaultUserOf(profile), password: '' }];
  const rejected = await rejectedBy(context, { member, pod, profile }, tried);
  const { members } = await queryWhole(context, set, profile);
  const replicas = (isDeployment(set) ? [] : await relatedSets(context, namespace, nameOf(set))).filter(
    (each) =>
      members.some((one) => ordinalIn(each, one.name) >= 0) || (isOtherComponent(each, set) && isReplicaSet(each)),
  );
  return {
    ...{ set, profile, driver, pod, member, description, claim, logins },
    image: container.image ?? '',
    path: stored.path,
    parts: [
      { workload: set, volume: stored.volume },
      ...replicas.map((each) => ({ workload: each, volume: dataVolumeOf(each, profile) })),
    ],
    working: tried.filter(({ user }) => !rejected.some((each) => each.user === user)),
  };
}

export const isReplicaSet = ({ metadata: { name = '', labels } }: StatefulSet): boolean =>
  REPLICA.test(name) || REPLICA.test(labels?.['app.kubernetes.io/component'] ?? '');

/** For asking whether a server answers at all. A wrong password would leave failed logins in its log. */
export const anyLogin = ({ working, profile }: Pick<Source, 'working' | 'profile'>): Login =>
  working[0] ?? { user: defaultUserOf(profile), password: '' };

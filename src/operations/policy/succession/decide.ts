// Decides whether a new workload would take the place of a protected database without its data. Helm creates a renamed
// subchart before it deletes the former one, so the database may still be running.

import type { StatefulSet } from '../../../api/generated/types/apps.ts';
import type { Container } from '../../../api/generated/types/core.ts';
import type { KubeObject } from '../../../schema/object.ts';
import type { DataLocation } from '../../base/data-policy.ts';
import { isWithin } from '../../base/facts/lasting.ts';
import { commandLine } from '../../base/facts/settings.ts';
import type { Reason } from '../../base/reason.ts';
import { ORIGINAL_UID_ANNOTATION } from '../../base/set-identity.ts';
import { familiesOf, pathsOf } from '../../databases/conventions.ts';
import { imageName } from '../../databases/image-name.ts';
import { DATABASES } from '../../databases/index.ts';
import { gate } from '../reasons.ts';
import { mountsClaim, serverIn, whyWithoutData } from './next-template.ts';
import type { Traits } from './traits.ts';
import { engineOf, isRestoredSince, protocolOf, storesData, traitsOf } from './traits.ts';

/** What was read about a recorded location when the new workload was submitted. */
export interface Predecessor {
  readonly location: DataLocation;
  readonly profile: string | undefined;
  /** Its StatefulSet exists, and is not being deleted. */
  readonly isPresent: boolean;
  /** A member has the claim, or its StatefulSet would start one. */
  readonly hasPods: boolean;
  /** Its Services that select the new workload's pods. */
  readonly takenServices: readonly string[];
  /** It has such a Service, and its manifests may make it a replica. */
  readonly mayFollow: boolean;
  /** The new workload's first member has a claim already. */
  readonly findsOwnClaim: boolean;
}

export const REPLICA = /(^|-)(read(er|only)?|ro|replica|secondary|slave|standby|follower)s?(-?\d+)?$/;

/** Whether a pod template connects to the database, as a replica or a pooler does. */
function connectsTo({ statefulSet, serviceName }: DataLocation, set: StatefulSet): boolean {
  const { containers, initContainers = [] } = set.spec.template.spec;
  const hosts = [...containers, ...initContainers].flatMap((container) => [
    ...(container.env ?? []).flatMap(({ name, value = '' }) => (/HOST$/.test(name) ? value : [])),
    ...[...commandLine(container).matchAll(/(?:\s-h|host|replicaof|slaveof)[= "']+([\w-]+)/g)].map(
      (match) => match[1]!,
    ),
  ]);
  const names = [statefulSet, serviceName].filter((name) => name && name !== set.spec.serviceName);
  return hosts
    .map((host) => host.split('.')[0]!)
    .some((host) => names.includes(host) || host.match(/^(.*)-\d+$/)?.[1] === statefulSet);
}

/** Whether a workload's names suggest that it replicates the database. They prove nothing about its data. */
const looksLikeReplica = (location: DataLocation, set: StatefulSet, { statefulSet, component }: Traits): boolean =>
  REPLICA.test(statefulSet) || REPLICA.test(component) || connectsTo(location, set);

/** Whether a workload adds a node pool, rack or shard to a cluster. */
function joinsCluster(location: DataLocation, set: StatefulSet, traits: Traits): boolean {
  const { statefulSet: name, component, serviceName, image } = traits;
  const { hasLeader = true, votes = false } = engineOf(set) ?? {};
  const isClustered = votes || !hasLeader;
  if (!isClustered || imageName(image).repository !== imageName(location.image).repository) return false;
  const stemOf = (each: string): string => each.replace(/\d+/g, '');
  return (
    component !== location.component ||
    serviceName === location.serviceName ||
    stemOf(name) === stemOf(location.statefulSet)
  );
}

/** Whether a restore or `perdure recreate` creates the workload. They have their own checks. */
const isFromOperation = (set: StatefulSet, location: DataLocation): boolean =>
  set.metadata.annotations?.[ORIGINAL_UID_ANNOTATION]?.endsWith('/') === true || isRestoredSince(set, location);

export const isNamesake = (set: KubeObject, { statefulSet }: DataLocation): boolean =>
  set.kind === 'StatefulSet' && set.metadata.name === statefulSet;

/** Whether an image of an unknown name has a volume where this database's images keep their data. */
function keepsDataLike(set: StatefulSet, { volumeMounts = [] }: Container, { protocol }: DataLocation): boolean {
  if (engineOf(set) !== undefined) return false;
  const families = DATABASES.filter((each) => protocolOf(each) === protocol).flatMap(familiesOf);
  // Other programs use /data and /bitnami too.
  const usual = pathsOf(families, 'volumes').filter((path) => path.startsWith('/var/lib/'));
  return volumeMounts.some(({ mountPath, readOnly }) => !readOnly && usual.some((path) => isWithin(mountPath, path)));
}

/** Whether `whyReplaces` may object, judging by the manifest alone. Other workloads are admitted without further reads. */
export function mayReplace(workload: KubeObject, location: DataLocation): boolean {
  const set = workload as unknown as StatefulSet;
  const container = serverIn(set, location);
  if (container === undefined || isFromOperation(set, location)) return false;
  if (isNamesake(workload, location)) return true;
  const { protocol, image } = traitsOf(set, container);
  const isAlike =
    protocol === location.protocol ||
    keepsDataLike(set, container, location) ||
    imageName(image).name === imageName(location.image).name;
  return isAlike && storesData(set, container);
}

/** Whether a word in a workload's name says only that it is a database, or the main one. */
const isGeneric = (word: string): boolean =>
  /^(db|database|pg|sql|primary|master|server)\d*$/.test(word) || DATABASES.some(({ images }) => images.test(word));

/**
 * Whether a server is meant for other data. A swapped subchart may name another database too, so that alone is not enough:
 * it must have run before, have a name that states another purpose, or join the running database with the same image.
 */
function isSecondDatabase(traits: Traits, { location, isPresent, findsOwnClaim }: Predecessor): boolean {
  const { statefulSet: name, release, database, image } = traits;
  if (database === '' || location.database === '' || database === location.database) return false;
  const known = [location.statefulSet, release].flatMap((each) => each.split('-'));
  const hasOwnPurpose = name.split('-').some((word) => !known.includes(word) && !isGeneric(word));
  const hasSameImage = imageName(image).repository === imageName(location.image).repository;
  return findsOwnClaim || hasOwnPurpose || (isPresent && hasSameImage);
}

/** Why clients would reach a server of another name, or a Deployment, instead of the database. */
function whyInItsPlace(set: StatefulSet, container: Container, found: Predecessor): string | undefined {
  const { location, isPresent, takenServices, findsOwnClaim } = found;
  const traits = traitsOf(set, container);
  const { statefulSet: name, release } = traits;
  if (name === location.statefulSet) return 'it has the same name';
  if (mountsClaim(set, container, location.claim)) return `it runs ${location.protocol} too`;
  if (joinsCluster(location, set, traits)) return undefined;
  const isReplica = looksLikeReplica(location, set, traits);
  if (takenServices.length > 0)
    return isReplica && found.mayFollow ? undefined : `Service ${takenServices[0]} selects its pods`;
  if (isReplica || isSecondDatabase(traits, found)) return undefined;
  if (release !== '' && release === location.release) return `it runs ${location.protocol} in the same release`;
  const isOfOtherRelease = release !== '' && location.release !== '';
  return isPresent || isOfOtherRelease || findsOwnClaim
    ? undefined
    : `it runs ${location.protocol} now that the StatefulSet is gone`;
}

export function whyReplaces(workload: KubeObject, found: Predecessor): Reason | null {
  const set = workload as unknown as StatefulSet;
  const { location, profile, isPresent, hasPods } = found;
  // The API server rejects a name that is taken.
  if (!mayReplace(workload, location) || (isPresent && isNamesake(workload, location))) return null;
  const container = serverIn(set, location)!;
  const [place, lack] = [whyInItsPlace(set, container, found), whyWithoutData(set, container, location, profile)];
  const { statefulSet: name, claim, directory } = location;
  // A ReadWriteOnce claim admits two pods on one node, and an entrypoint may remove the other server's lock file.
  // A StatefulSet of the same name cannot create a second pod for a member.
  if (lack === undefined)
    return hasPods && !isNamesake(workload, location) ? gate.SharesDataDirectory({ name, claim }) : null;
  if (place === undefined) return null;
  return gate.ReplacesDatabase({ name, claim, directory, error: `${place}, and ${lack}` });
}

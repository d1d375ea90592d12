// Tells the two sides of a migration apart. Their workloads may have the same name.

import { deepEqual } from '../../../base/json.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { type Context, OperationError } from '../../base/context.ts';
import { configuredIn } from '../../databases/directories.ts';
import { imageName } from '../../databases/image-name.ts';
import { containerFor } from '../../members/select.ts';
import { liveVersionOf, nameOf, typed } from '../../workload/objects.ts';
import { podsIn } from '../../workload/pods/claims.ts';
import { volumesOf } from '../../workload/volumes.ts';
import { firstMember, referenceTo } from '../../workload/workload.ts';
import { claimsIn } from '../swap/rebind.ts';
import { holdersOf } from '../swap/stop.ts';
import {
  type Binding,
  commandFor,
  replacedIn,
  setsIn,
  unfinishedSwap,
  updateSet,
  VOLUME_SET_LABEL,
  type VolumeSet,
} from '../swap/volume-set.ts';

function layoutOf(workload: KubeObject): unknown {
  const set = typed(workload);
  const container = containerFor(set, undefined)!;
  const claims = volumesOf(set, '').filter((each) => each.persistentVolumeClaim);
  const mounts = claims.map(({ name, persistentVolumeClaim }) => {
    const { mountPath, subPath = '' } = container.volumeMounts?.find((each) => each.name === name) ?? {};
    return [persistentVolumeClaim?.claimName, mountPath, subPath];
  });
  return [referenceTo(set), imageName(container.image).name, mounts, configuredIn(container, set)];
}

/** Whether two manifests describe one workload, with its data in the same place. */
export const hasSameLayout = (one: KubeObject, other: KubeObject): boolean => deepEqual(layoutOf(one), layoutOf(other));

/** The kept volumes of the latest migration that involved a workload of this name. */
export const latestMigration = (sets: readonly VolumeSet[], name: string): VolumeSet | undefined =>
  sets.findLast(
    (each) => each.migration && !each.isUnused && [each.workload, replacedIn(each)].map(nameOf).includes(name),
  );

/** Where the database went when these volumes left service. */
export const successorText = (kept: VolumeSet): string =>
  kept.migration?.external ? `svc/${kept.migration.external.service}` : referenceTo(typed(replacedIn(kept)));

/**
 * `returning` is the volume set that the workload would get.
 * @throws OperationError if the workload would run beside the one that its database was migrated to, or in its place
 */
export function checkNotMigrated(sets: readonly VolumeSet[], workload: KubeObject, returning?: VolumeSet): void {
  const kept = latestMigration(sets, nameOf(workload));
  if (kept === undefined) return;
  const unfinished = unfinishedSwap(sets, nameOf(workload));
  if (returning !== undefined && [kept, unfinished?.incoming].includes(returning)) return;
  if (unfinished?.incoming.migration !== undefined)
    throw new OperationError(
      `nothing was changed: a migration of ${referenceTo(typed(workload))} is unfinished. See: perdure why -n ${kept.namespace}`,
    );
  const isOfSuccessor = kept.migration?.external === undefined && hasSameLayout(replacedIn(kept), workload);
  if (hasSameLayout(kept.workload, workload) && !isOfSuccessor)
    throw new OperationError(
      `nothing was changed: this data is from before the database was migrated to ${successorText(kept)}. Undo the migration first: ${commandFor('use', kept)}`,
    );
}

/** Lists the workloads that a claim's data has been migrated from. It outlasts their kept volumes. */
const ORIGINS_ANNOTATION = 'perdure.dev/migrated-from';

const originsOf = ({ metadata }: KubeObject): readonly string[] =>
  metadata.annotations?.[ORIGINS_ANNOTATION]?.split(',') ?? [];

/** Notes on a new claim that its data comes from this workload and its `former` claim. */
export function withOrigin({ claim, volume }: Binding, workload: KubeObject, former: KubeObject): Binding {
  const origins = new Set([...originsOf(former), referenceTo(typed(workload))]);
  const annotations = { ...claim.metadata.annotations, [ORIGINS_ANNOTATION]: [...origins].join() };
  return { claim: { ...claim, metadata: { ...claim.metadata, annotations } }, volume };
}

/** @throws OperationError if this workload's database now runs under another name, or on another claim */
export async function checkNoSuccessor(context: Context, namespace: string, workload: KubeObject): Promise<void> {
  const set = typed(workload);
  const heirs = (await claimsIn(context, namespace)).filter((each) => originsOf(each).includes(referenceTo(set)));
  if (heirs.length === 0) return;
  // The last claim of a database that went on to an external server is among the kept volumes.
  const last = (await setsIn(context, namespace)).flatMap(({ id, migration }) => (migration?.external ? id : []));
  const claim = heirs.find(({ metadata }) => [undefined, ...last].includes(metadata.labels?.[VOLUME_SET_LABEL]));
  if (claim === undefined) return;
  const hasClaim = volumesOf(set, firstMember(set)).some(
    (each) => each.persistentVolumeClaim?.claimName === nameOf(claim),
  );
  const live = await liveVersionOf(context, namespace, workload);
  const isInService = live !== null && hasSameLayout(live, workload);
  const isUnused = hasClaim && holdersOf([nameOf(claim)], await podsIn(context, namespace)).length === 0;
  if (!isInService && !isUnused)
    throw new OperationError(
      `nothing was changed: this data is from before ${referenceTo(set)} was migrated to claim ${nameOf(claim)}, and would start a second database. To read it, restore a backup into another namespace`,
    );
}

/** Before a set is released, the older sets that would replace its workloads get its successor to replace instead. */
export async function passOnSuccessor(context: Context, released: VolumeSet): Promise<void> {
  const { replaces, external } = released.migration!;
  for (const set of await setsIn(context, released.namespace)) {
    const { migration, createdAt } = set;
    if (migration?.replaces[0] && createdAt < released.createdAt && hasSameLayout(replacedIn(set), released.workload))
      await updateSet(context, set, { migration: { ...migration, replaces, external } });
  }
}

/** The workloads that a migration to this set replaces, as far as they exist and have other names than its own. */
export async function liveRivals(
  context: Context,
  { namespace, migration }: VolumeSet,
): Promise<readonly KubeObject[]> {
  const own = migration?.own.map(({ workload }) => referenceTo(typed(workload))) ?? [];
  const others = migration?.replaces.filter(({ workload }) => !own.includes(referenceTo(typed(workload)))) ?? [];
  const live = await Promise.all(others.map(({ workload }) => liveVersionOf(context, namespace, workload)));
  return live.filter((each) => each !== null);
}

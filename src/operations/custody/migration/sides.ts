// Tells the two sides of a migration apart. Their workloads may have the same name.

import { deepEqual } from '../../../base/json.ts';
import { SERVICES } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { type Context, OperationError } from '../../base/context.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { nullIfMissing, unlessForbidden } from '../../base/reads.ts';
import { configuredIn } from '../../databases/directories.ts';
import { imageName } from '../../databases/image-name.ts';
import { containerFor } from '../../members/select.ts';
import { liveVersionOf, nameOf, typed } from '../../workload/objects.ts';
import { podsIn } from '../../workload/pods/claims.ts';
import { volumesOf } from '../../workload/volumes.ts';
import { firstMember, referenceTo } from '../../workload/workload.ts';
import { claimsIn } from '../swap/rebind.ts';
import { holdersOf } from '../swap/stop.ts';
import type { Binding, MigrationSet, VolumeSet } from '../volume-sets/set.ts';
import { commandFor, migrationIn, replacedIn, unfinishedSwap, VOLUME_SET_LABEL } from '../volume-sets/set.ts';
import { setsIn, updateSet } from '../volume-sets/store.ts';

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

const migrationsAmong = (sets: readonly VolumeSet[]): readonly MigrationSet[] =>
  sets.filter((each) => each.kind === 'migration');

/** The kept volumes of the latest migration that involved a workload of this name. */
export const latestMigration = (sets: readonly VolumeSet[], name: string): MigrationSet | undefined =>
  migrationsAmong(sets).findLast(
    (each) => each.phase !== 'staged' && [each.workload, replacedIn(each)].map(nameOf).includes(name),
  );

/** Where the database went when these volumes left service. */
export function successorText(kept: VolumeSet): string {
  const external = migrationIn(kept)?.external;
  return external ? `svc/${external.service}` : referenceTo(replacedIn(kept));
}

/**
 * `returning` is the volume set that the workload would get.
 * @throws OperationError if the workload would run beside the one that its database was migrated to, or in its place
 */
export function checkNotMigrated(sets: readonly VolumeSet[], workload: KubeObject, returning?: VolumeSet): void {
  const kept = latestMigration(sets, nameOf(workload));
  if (kept === undefined) return;
  const unfinished = unfinishedSwap(sets, nameOf(workload));
  if (returning !== undefined && (returning === kept || returning === unfinished?.incoming)) return;
  if (unfinished?.incoming.kind === 'migration')
    throw new OperationError(
      `nothing was changed: a migration of ${referenceTo(typed(workload))} is unfinished. See: perdure why -n ${kept.namespace}`,
    );
  const isOfSuccessor = kept.migration.external === undefined && hasSameLayout(replacedIn(kept), workload);
  if (hasSameLayout(kept.workload, workload) && !isOfSuccessor)
    throw new OperationError(
      `nothing was changed: this data is from before the database was migrated to ${successorText(kept)}. Undo the migration first: ${commandFor('use', kept)}`,
    );
}

/**
 * Lists the workloads that a database has been migrated from, and outlasts their kept volumes. It is on the database's
 * claim, or on the Service of an external server.
 */
const ORIGINS_ANNOTATION = 'perdure.dev/migrated-from';

export const originsOf = ({ metadata }: KubeObject): readonly string[] =>
  metadata.annotations?.[ORIGINS_ANNOTATION]?.split(',') ?? [];

/** Notes on a new claim that its data comes from this workload and its `former` claim. */
export function withOrigin({ claim, volume }: Binding, workload: KubeObject, former: KubeObject): Binding {
  const origins = new Set([...originsOf(former), referenceTo(typed(workload))]);
  const annotations = { ...claim.metadata.annotations, [ORIGINS_ANNOTATION]: [...origins].join() };
  return { claim: { ...claim, metadata: { ...claim.metadata, annotations } }, volume };
}

/** The workloads whose database has passed through these volumes. */
const originsIn = ({ workload, bindings }: VolumeSet): readonly string[] => [
  ...bindings.flatMap(({ claim }) => originsOf(claim)),
  referenceTo(typed(workload)),
];

/** Changes the origins of an external server, unless its Service is gone. */
export async function updateOrigins(
  { client }: Context,
  namespace: string,
  service: string,
  change: (origins: readonly string[]) => readonly string[],
): Promise<void> {
  const services = { ...SERVICES, namespace };
  const live = await client.get<KubeObject>(services, service).catch(nullIfMissing);
  if (live === null) return;
  const origins = [...new Set(change(originsOf(live)))].join();
  if (origins !== originsOf(live).join())
    await client.patch(services, service, 'merge', {
      metadata: { annotations: { [ORIGINS_ANNOTATION]: origins || null } },
    });
}

/** The Service of the external server that has this workload's database. */
async function externalHeirOf(context: Context, namespace: string, reference: string): Promise<string | undefined> {
  const sets = (await setsIn(context, namespace).catch(unlessForbidden)) ?? [];
  const kept = migrationsAmong(sets).find(
    (each) => each.migration.external && each.migration.own.length > 0 && originsIn(each).includes(reference),
  );
  if (kept !== undefined) return kept.migration.external!.service;
  const services = await context.client.list<KubeObject>({ ...SERVICES, namespace }).catch(unlessForbidden);
  return services?.items.find((each) => originsOf(each).includes(reference))?.metadata.name;
}

/** @throws OperationError if this workload's database now runs under another name, on another claim or in an external server */
export async function checkNoSuccessor(context: Context, namespace: string, workload: KubeObject): Promise<void> {
  const set = typed(workload);
  const reference = referenceTo(set);
  const claim = (await claimsIn(context, namespace)).find(
    (each) => each.metadata.labels?.[VOLUME_SET_LABEL] === undefined && originsOf(each).includes(reference),
  );
  const service = claim ? undefined : await externalHeirOf(context, namespace, reference);
  const refusal = (heir: string, more = ''): OperationError =>
    new OperationError(
      `nothing was changed: this data is from before ${reference} was migrated to ${heir}, and would start a second database. To read it, restore a backup into another namespace${more}`,
    );
  // The former manifests may have been applied again, so a running workload does not show that the database is back.
  if (service !== undefined)
    throw refusal(
      `svc/${service}`,
      `. If that server is no longer in use: kubectl annotate svc ${service} -n ${namespace} ${ORIGINS_ANNOTATION}-`,
    );
  if (claim === undefined) return;
  const hasClaim = volumesOf(set, firstMember(set)).some(
    (each) => each.persistentVolumeClaim?.claimName === nameOf(claim),
  );
  const live = await liveVersionOf(context, namespace, workload);
  const isInService = live !== null && hasSameLayout(live, workload);
  const isClaimFree = hasClaim && holdersOf([nameOf(claim)], await podsIn(context, namespace)).length === 0;
  if (!isInService && !isClaimFree) throw refusal(`claim ${nameOf(claim)}`);
}

/**
 * Before a set is released, the older sets that would replace its workloads get its successor to replace instead. An
 * external server takes over the record of where its data came from.
 */
export async function passOnSuccessor(context: Context, released: MigrationSet): Promise<void> {
  const { namespace } = released;
  const { replaces, external } = released.migration;
  if (external !== undefined)
    await updateOrigins(context, namespace, external.service, (origins) => [...origins, ...originsIn(released)]);
  for (const set of migrationsAmong(await setsIn(context, namespace))) {
    const { migration, createdAt } = set;
    if (migration.replaces[0] && createdAt < released.createdAt && hasSameLayout(replacedIn(set), released.workload))
      await updateSet(context, set, { migration: { ...migration, replaces, external } });
  }
}

/** The workloads that a migration to this set replaces, as far as they exist and have other names than its own. */
export async function liveRivals(
  context: Context,
  { namespace, migration }: MigrationSet,
): Promise<readonly StatefulSet[]> {
  const own = migration.own.map(({ workload }) => referenceTo(workload));
  const others = migration.replaces.filter(({ workload }) => !own.includes(referenceTo(workload)));
  const live = await Promise.all(others.map(({ workload }) => liveVersionOf(context, namespace, workload)));
  return live.filter((each) => each !== null);
}

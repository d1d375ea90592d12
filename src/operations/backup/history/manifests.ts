// Each log piece has the manifests of its time, so that restored data gets the Secrets and settings that belong to it.

import type { KubeObject } from '../../../schema/object.ts';
import type { Context } from '../../base/context.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { largest } from '../../workload/claims.ts';
import { isDeployment, isWorkload } from '../../workload/workload.ts';
import type { Backup } from '../format.ts';
import { manifestsFor } from '../manifests.ts';
import { recoverableFrom } from '../old-formats.ts';
import type { Source } from '../source.ts';
import type { StoredBackup } from '../stored.ts';
import { type Destination, encrypts } from '../write.ts';
import { isLater } from './windows.ts';

/** A pod template that the leader does not run may be that of a failed rollout. */
function runsTemplate({ set, leader }: Source): boolean {
  const { observedGeneration, updateRevision, replicas, updatedReplicas } = set.status ?? {};
  if (observedGeneration !== set.metadata.generation) return false;
  if (isDeployment(set)) return replicas === updatedReplicas;
  return leader.pod.metadata.labels?.['controller-revision-hash'] === updateRevision;
}

/** The manifests for a new piece. It has Secrets only if its base does, and it is encrypted. A failure is only a warning. */
export async function manifestsOfPiece(context: Context, source: Source, base: Backup, destination: Destination) {
  const { set, leader, profile } = source;
  const baseHasSecrets = base.status.inventory?.saved.some((each) => each.startsWith('Secret ')) === true;
  const withSecrets = (baseHasSecrets && encrypts(destination)) || undefined;
  try {
    const wanted = { set, pods: leader.pods, profile: profile.name, withSecrets };
    const { manifests, claimSizes } = await manifestsFor(context.client, wanted);
    return { manifests: manifests.filter((each) => !isWorkload(each) || runsTemplate(source)), claimSizes };
  } catch (error) {
    context.signal.throwIfAborted();
    context.warn('fallback', `the log is saved without the present manifests: ${(error as Error).message}`);
    return { manifests: [] };
  }
}

type Saved = Pick<StoredBackup, 'backup' | 'manifests' | 'isEdited'>;

/** Describes where a workload keeps the volumes that the backup fills. */
function layoutOf({ status }: Backup, workload: KubeObject): string {
  const { template, volumeClaimTemplates = [], ordinals, replicas } = (workload as unknown as StatefulSet).spec;
  const { containers, volumes = [] } = template.spec;
  const filled = [...(status.inventory?.locations ?? []), ...(status.volumes ?? [])].map(({ volume }) => volume);
  const mounts = containers
    .flatMap(({ volumeMounts = [] }) => volumeMounts)
    .filter(({ name }) => filled.includes(name));
  const places = [
    `members from ${ordinals?.start ?? 0}, ${status.volumes?.length ? replicas : 'any number'}`,
    ...volumeClaimTemplates.map(({ metadata }) => metadata.name),
    ...volumes.flatMap(({ name, persistentVolumeClaim: claim }) => (claim ? `${name} ${claim.claimName}` : [])),
    ...mounts.map(({ name, mountPath, subPath }) => `${name} ${mountPath} ${subPath}`),
  ];
  return [...new Set(places)].sort().join();
}

/** Whether the workload in a piece can load the base. A log driver's base is loaded only by the version that wrote it. */
function canLoad(base: Saved, { backup: { status }, manifests }: Saved): boolean {
  const before = base.manifests.find(isWorkload);
  const now = manifests.find(isWorkload);
  const { format, version, log } = base.backup.status;
  if (before === undefined || now === undefined || status.format !== format) return false;
  if (log?.cursors !== undefined && status.version !== version) return false;
  return layoutOf(base.backup, before) === layoutOf(base.backup, now);
}

const keyOf = ({ kind, metadata }: KubeObject): string => `${kind}/${metadata.name}`;

/**
 * Returns the backup with the manifests of the last piece that was saved by `until`. If that piece has no workload that
 * can load the backup, only its Secrets are taken. Manifests that the user has edited stay as they are.
 */
export function withManifestsAt<T extends Saved>(base: T, pieces: readonly Saved[], until: string | undefined): T {
  const { spec, status } = base.backup;
  if (base.isEdited || (spec.encryption ?? status.manifestsSha256) === undefined) return base;
  const inTime = pieces.filter(({ backup: { status: own }, isEdited }) => {
    return !isEdited && isLater(own.holdsUntil, recoverableFrom(base.backup)) && !isLater(own.holdsUntil, until);
  });
  const whole = inTime.findLast((each) => canLoad(base, each))?.manifests ?? base.manifests;
  // A kind that a piece lacks altogether may have been unreadable for it.
  const kinds = new Set(whole.map(({ kind }) => kind));
  const objects = [...base.manifests.filter(({ kind }) => !kinds.has(kind)), ...whole];
  const secrets = inTime.flatMap(({ manifests }) => manifests.filter(({ kind }) => kind === 'Secret'));
  const latest = new Map(secrets.map((each) => [keyOf(each), each]));
  const sizes = [status.inventory, ...pieces.map(({ backup }) => backup.status)].map((each) => each?.claimSizes ?? {});
  const sizeOf = (volume: string) => [volume, largest(sizes.flatMap((each) => each[volume] ?? []))!] as const;
  const claimSizes = Object.fromEntries(Object.keys(sizes[0]!).map(sizeOf));
  const inventory = status.inventory && { inventory: { ...status.inventory, claimSizes } };
  const manifests = objects.map((each) => latest.get(keyOf(each)) ?? each);
  return { ...base, manifests, backup: { ...base.backup, status: { ...status, ...inventory } } };
}

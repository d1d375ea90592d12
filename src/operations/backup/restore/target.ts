import { NAMESPACES, PERSISTENT_VOLUME_CLAIMS, STORAGE_CLASSES } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { type Context, failedTo, OperationError } from '../../base/context.ts';
import { policySpec } from '../../base/data-policy.ts';
import type { StatefulSet } from '../../base/observed.ts';
import type { BackupProfile } from '../../databases/backup-profile.ts';
import { profileOf } from '../../databases/profile.ts';
import { type DataProfile, PROFILES, profilesIn } from '../../members/index.ts';
import { setApart } from '../apart.ts';
import { type FieldManagers, recordedManagers, withoutManagers } from '../field-managers.ts';
import { nullIfMissing } from '../manifests.ts';
import type { StoredBackup } from '../stored.ts';
import { isWorkload } from '../workload.ts';
import { loadedMembers, type Storage, storageOf } from './storage.ts';

/** Marks a namespace in which a test may overwrite and delete. */
export const TEST_LABEL = 'perdure.dev/restore-test';

export interface Choices {
  readonly namespace: string;
  readonly test: boolean;
  readonly withLog?: boolean;
  readonly sourceIsGone?: boolean | undefined;
  readonly storageClass?: string | undefined;
}

/** What a restore creates, and where. */
export interface Target {
  readonly namespace: string;
  readonly test: boolean;
  readonly profile: DataProfile;
  readonly commands: BackupProfile;
  readonly set: StatefulSet;
  /** All but the StatefulSet and the claims, without a namespace. */
  readonly objects: readonly KubeObject[];
  /** Where they differ from the backup. */
  readonly changed: readonly string[];
  readonly storage: Storage;
  readonly fieldManagers: FieldManagers;
}

/** With all claims in this class, and without the classes that they had. */
function inClass(storageClassName: string, objects: readonly KubeObject[]): readonly KubeObject[] {
  const moved = (claim: KubeObject): KubeObject => ({ ...claim, spec: { ...claim.spec, storageClassName } });
  return objects.flatMap((object) => {
    if (object.kind === 'PersistentVolumeClaim') return moved(object);
    if (object.kind !== 'StatefulSet') return object.kind === 'StorageClass' ? [] : object;
    return { ...object, spec: { ...object.spec, volumeClaimTemplates: object.spec.volumeClaimTemplates?.map(moved) } };
  });
}

/** @throws OperationError if no profile can restore the backup, or the copy could interfere with its source */
export async function targetOf(
  context: Context,
  stored: Pick<StoredBackup, 'address' | 'backup' | 'manifests'>,
  { namespace, test, withLog, sourceIsGone, storageClass }: Choices,
): Promise<Target> {
  const { client } = context;
  const { metadata, spec } = stored.backup;
  const fieldManagers = recordedManagers(stored.manifests);
  let saved: readonly KubeObject[] = stored.manifests.map(withoutManagers);
  if (storageClass !== undefined) {
    const found = await client
      .get<KubeObject>(STORAGE_CLASSES, storageClass)
      .catch(failedTo(context, '--storage-class'));
    saved = [found, ...inClass(storageClass, saved)];
  }
  // The cluster's profile comes first, because the user can fix that one.
  const named = [
    ...(await profilesIn(client)).filter((each) => !PROFILES.includes(each)),
    ...saved.flatMap((object) => (object.kind === 'DataProfile' ? (profileOf(object) ?? []) : [])),
    ...PROFILES,
  ].find(({ name }) => name === spec.profile);
  const { connection } = policySpec(saved.find(({ kind }) => kind === 'DataPolicy'));
  const profile = named && { ...named, connection };
  const commands = profile?.backup;
  if (profile === undefined || commands === undefined || (withLog && !(commands.log && commands.recover)))
    throw new OperationError(
      `profile ${spec.profile} is missing or cannot restore it${withLog ? ' with its log' : ''}`,
    );
  const { objects, changed, shares } = setApart(saved, { from: metadata.namespace, to: namespace, profile, test });
  if (shares.length > 0 && !sourceIsGone)
    throw new OperationError(
      `a copy of ${metadata.namespace}/${spec.statefulSet} could join or disturb it: ${shares.join('; ')}. Nothing was changed. If the source and its state are gone or unreachable, pass --source-is-gone`,
    );
  const found = objects.find(isWorkload);
  if (found === undefined)
    throw new OperationError(`${stored.address}: its manifests contain no StatefulSet or Deployment`);
  const set = { ...found, metadata: { ...found.metadata, namespace } } as unknown as StatefulSet;
  const isClaim = ({ kind }: KubeObject): boolean => kind === 'PersistentVolumeClaim';
  const storage = storageOf(set, profile, stored.backup, objects.filter(isClaim), storageClass);
  const templates = (set.spec.volumeClaimTemplates ?? []).map((each) => each.metadata?.name);
  const shared = stored.backup.status.inventory?.locations?.find(({ volume }) => !templates.includes(volume));
  if (shared !== undefined && loadedMembers(set, profile, test).length > 1)
    throw new OperationError(
      `every member must be loaded before it starts, and ${shared.path} is not on a volumeClaimTemplate. Add one named ${shared.volume} to manifests.yaml, or set replicas to 1 there`,
    );
  const rest = objects.filter((object) => object !== found && !isClaim(object));
  return { namespace, test, profile, commands, set, changed, storage, fieldManagers, objects: rest };
}

export async function checkSetAside(context: Context, namespace: string): Promise<void> {
  const found = await context.client.get(NAMESPACES, namespace).catch(failedTo(context, `cannot test in ${namespace}`));
  if (found.metadata.labels?.[TEST_LABEL] !== 'true')
    throw new OperationError(
      `${namespace} is not reserved for restore tests, which overwrite and delete objects. To reserve it: kubectl label namespace ${namespace} ${TEST_LABEL}=true`,
    );
}

export const claimIn = ({ client }: Context, namespace: string, name = ''): Promise<KubeObject | null> =>
  client.get<KubeObject>({ ...PERSISTENT_VOLUME_CLAIMS, namespace }, name).catch(nullIfMissing);

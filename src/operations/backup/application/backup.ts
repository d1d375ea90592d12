import type { KubeObject } from '../../../schema/object.ts';
import {
  type Context,
  contextOf,
  failedTo,
  lending,
  type OperationContext,
  OperationError,
} from '../../base/context.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { lastingUid } from '../../base/set-identity.ts';
import { listed, shellQuote } from '../../base/text.ts';
import { accepting } from '../../custody/risks.ts';
import { hasOwnBackup } from '../../databases/profile.ts';
import { claimsFor } from '../../workload/claims.ts';
import { type Workload, workloadOf } from '../../workload/database.ts';
import { OnlyFollowers } from '../../workload/leader.ts';
import type { Omission } from '../../workload/survey.ts';
import { volumesOf } from '../../workload/volumes.ts';
import { isWorkload, referenceTo } from '../../workload/workload.ts';
import { type BackupOptions, type BackupResult, type Subject, takeBackup } from '../backup.ts';
import { removeParts } from '../catalog.ts';
import {
  type Backup,
  FORMAT_VERSION,
  type Inventory,
  type Part,
  sourceBytesOf,
  storedBytes,
  weakest,
} from '../format.ts';
import { manifestOf } from '../manifests.ts';
import { OTHER_SECRETS } from '../retention/change.ts';
import { endOf, type SaveOrder, totalsOf, whyNoSecrets } from '../save.ts';
import { saveClaims } from '../save-claims.ts';
import { saveWorkload } from '../save-workload.ts';
import { writeBackup } from '../write.ts';
import { type Membership, objectsOf } from './objects.ts';

export interface ApplicationOptions extends Omit<BackupOptions, 'kind' | 'preHook' | 'postHook'>, Membership {}

interface Application {
  readonly namespace: string;
  readonly name: string;
  readonly uid: string;
  readonly objects: readonly KubeObject[];
  readonly unread: readonly string[];
}

interface SavedPart {
  readonly workload: Workload;
  readonly backup: Backup;
  /** The claims that the workload shares with a database. The workload's own files on them are not in `backup`. */
  readonly unsavedClaims: readonly string[];
}

/**
 * Backs up the StatefulSets, Deployments and manifests of a Helm release or a label selector, as one backup.
 * @example await backupApplication({ namespace: 'shop', name: 'shop', store: '/backups' }, { client });
 * @throws OperationError
 */
export function backupApplication(options: ApplicationOptions, given: OperationContext): Promise<BackupResult> {
  const context = accepting(lending(contextOf(given, options)), options);
  return takeBackup(context, options, () => findApplication(context, options));
}

export async function findApplication(context: Context, options: ApplicationOptions): Promise<Subject> {
  const { namespace, name, selector, withSecrets = false } = options;
  const uid = selector === undefined ? `release ${name}` : `selector ${selector}`;
  if (options.volumes === 'none') throw new OperationError('an application cannot be saved without its volumes');
  const found = await objectsOf(context, namespace, options, withSecrets);
  const workloadUids = found.objects.filter(isWorkload).map(lastingUid);
  if (workloadUids.length === 0) throw new OperationError(`${uid} has no StatefulSet or Deployment`);
  return { uid, workloadUids, save: (order) => saveApplication(context, { namespace, name, uid, ...found }, order) };
}

const partnersIn = ({ status }: Backup): readonly string[] => (status.partners ?? []).map(({ name }) => `sts/${name}`);

/**
 * Saves each workload, databases first. A restore starts them in the same order.
 *
 * A database row can refer to a file in another workload, such as an upload. If the files were copied first, the backup
 * could have the row of a new upload but not its file.
 */
async function saveParts(
  context: Context,
  sets: readonly KubeObject[],
  order: SaveOrder,
): Promise<readonly SavedPart[]> {
  const workloads = await Promise.all(sets.map((set) => workloadOf(context, set as unknown as StatefulSet)));
  const isDatabase = ({ profile }: Workload): boolean => hasOwnBackup(profile);
  const savedClaims = new Map<string, string | null>();
  const parts: SavedPart[] = [];
  const save = async (workload: Workload, purpose: 'part' | 'replica'): Promise<void> => {
    const reference = referenceTo(workload.set);
    if (parts.some(({ backup }) => partnersIn(backup).includes(reference))) return;
    context.report({ kind: 'step', step: 'part', description: `back up ${reference}` });
    const own = { ...order, name: `${order.name}.${reference.replace('/', '.')}`, savedClaims };
    const saving =
      purpose === 'part' ? saveWorkload(context, workload, own, purpose) : saveClaims(context, workload, own, purpose);
    const backup = await saving.catch(failedTo(context, reference));
    const twice = parts.map((part) => referenceTo(part.workload.set)).find((each) => partnersIn(backup).includes(each));
    if (twice !== undefined)
      throw new OperationError(
        `${twice} and ${reference} are one cluster, so they need the same hooks and one DataPolicy`,
      );
    const { volumes = [], inventory } = backup.status;
    for (const { claim } of volumes) savedClaims.set(claim, null);
    const unsavedClaims: string[] = [];
    for (const { name, persistentVolumeClaim: claim } of workload.set.spec.template.spec.volumes ?? []) {
      if (claim === undefined) continue;
      const holdsDatabase = inventory?.locations?.some(({ volume }) => volume === name);
      if (!holdsDatabase && savedClaims.get(claim.claimName)) unsavedClaims.push(claim.claimName);
      if (holdsDatabase && !savedClaims.has(claim.claimName))
        savedClaims.set(
          claim.claimName,
          `it shares the claim with ${reference}, and only that database's files are restored. See the backup's sharedClaims for a separate copy`,
        );
    }
    parts.push({ workload, backup, unsavedClaims });
  };
  const replicas = new Map<Workload, Error>();
  for (const workload of workloads.filter(isDatabase))
    await save(workload, 'part').catch((error: Error) => {
      if (!(error.cause instanceof OnlyFollowers)) throw error;
      replicas.set(workload, error);
    });
  for (const [workload, error] of replicas) {
    if (!parts.some(({ backup: { spec } }) => spec.method === undefined && spec.profile === workload.profile?.name))
      throw error;
    await save(workload, 'replica');
  }
  for (const workload of workloads.filter((each) => !isDatabase(each))) await save(workload, 'part');
  return parts;
}

/**
 * Saves a separate copy of each claim that a workload shares with a database, to preserve the workload's own files on
 * that claim. A restore of the application does not load these copies: it fills the claims from the database's backup.
 */
async function saveSharedClaims(context: Context, parts: readonly SavedPart[], order: SaveOrder) {
  const copies: SavedPart[] = [];
  for (const part of parts.filter(({ unsavedClaims }) => unsavedClaims.length > 0)) {
    const { workload, unsavedClaims } = part;
    const name = `${part.backup.metadata.name}.shared-claims`;
    const savedClaims = new Map(
      volumesOf(workload.set, '')
        .flatMap(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName ?? [])
        .filter((claim) => !unsavedClaims.includes(claim))
        .map((claim) => [claim, `it belongs to ${part.backup.metadata.name}`]),
    );
    const what = `${listed(sharedFilesOf(part))}, which a database also uses`;
    try {
      copies.push({ ...part, backup: await saveClaims(context, workload, { ...order, name, savedClaims }, 'backup') });
      context.warn(
        'guarded',
        `a restore of the application leaves out ${what}. They are saved separately: perdure restore ${shellQuote(order.destination.store.address(name))} --path PATH --to DIRECTORY`,
      );
    } catch (error) {
      context.signal.throwIfAborted();
      context.harm(
        'lost-data',
        `this backup lacks ${what}: ${(error as Error).message}. Give each workload its own claim`,
      );
    }
  }
  return copies;
}

const sharedFilesOf = ({ workload, unsavedClaims }: SavedPart): readonly string[] =>
  unsavedClaims.map((claim) => `the files of ${referenceTo(workload.set)} on claim ${claim}`);

const partOf = ({ workload, backup: { metadata, status } }: SavedPart): Part => ({
  name: metadata.name,
  workload: referenceTo(workload.set),
  sha256: status.sha256,
});

function inventoryOf(
  { objects, unread }: Application,
  parts: readonly SavedPart[],
  noSecrets: string | null,
): Inventory {
  const claims = objects.filter(({ kind }) => kind === 'PersistentVolumeClaim');
  const mounted = (objects.filter(isWorkload) as unknown as readonly StatefulSet[]).flatMap((set) =>
    volumesOf(set, '').flatMap((volume) => claimsFor(set, volume, claims)),
  );
  const of = <T>(pick: (inventory: Inventory, reference: string) => readonly T[]): T[] =>
    parts.flatMap(({ workload, backup }) => pick(backup.status.inventory!, referenceTo(workload.set)));
  const notSaved: Omission[] = [
    ...of(({ notSaved: all }, reference) => all.map(({ name, reason }) => ({ name: `${reference}: ${name}`, reason }))),
    ...claims
      .filter((claim) => !mounted.includes(claim))
      .map(({ metadata }) => ({
        name: `claim ${metadata.name}`,
        reason: 'none of its StatefulSets or Deployments mounts it',
      })),
    ...unread.map((name) => ({ name, reason: 'no permission to list them' })),
    ...(noSecrets === null ? [] : [{ name: OTHER_SECRETS, reason: noSecrets }]),
    { name: 'custom resources and cluster-scoped objects', reason: 'unknown: they are not searched for' },
  ];
  return {
    complete: false,
    saved: of(({ saved }, reference) => saved.map((name) => `${reference}: ${name}`)),
    notSaved,
  };
}

async function saveApplication(context: Context, application: Application, order: SaveOrder): Promise<Backup> {
  const { namespace, name: statefulSet, uid, objects } = application;
  const { destination, name, holdsUntil } = order;
  try {
    const parts = await saveParts(context, objects.filter(isWorkload), order);
    const shared = await saveSharedClaims(context, parts, order);
    const all = [...parts, ...shared].map(({ backup }) => backup);
    const components = all.map((each) => ({
      bytes: storedBytes(each),
      sourceBytes: sourceBytesOf(each),
      checksum: each.status.sha256,
    }));
    const unsaved = parts.flatMap(sharedFilesOf);
    const [partial] = all.flatMap(({ status }) => status.partial ?? []);
    const backup: Backup = {
      apiVersion: 'perdure.dev/v1alpha1',
      kind: 'Backup',
      metadata: { name, namespace },
      spec: {
        formatVersion: FORMAT_VERSION,
        statefulSet,
        uid,
        method: 'application',
        profile: '',
        member: '',
        ...order.ownership,
      },
      status: {
        holdsUntil,
        endedAt: endOf(context),
        position: null,
        version: null,
        format: null,
        ...totalsOf(components),
        ...(unsaved.length > 0 && { contents: { altered: listed(unsaved) } }),
        ...(partial && { partial }),
        readBack: all.every(({ status }) => status.readBack),
        inventory: inventoryOf(application, parts, whyNoSecrets(order)),
        consistency: weakest(all.map(({ status }) => status.consistency)),
        parts: parts.map(partOf),
        ...(shared.length > 0 && { sharedClaims: shared.map(partOf) }),
      },
    };
    const manifests = objects
      .filter((each) => !isWorkload(each) && each.kind !== 'PersistentVolumeClaim')
      .map(manifestOf);
    return await writeBackup(context, destination, name, async () => ({ backup, manifests }));
  } catch (error) {
    // The first error is the one to report.
    await removeParts(destination.store, name).catch(() => {});
    throw error;
  }
}

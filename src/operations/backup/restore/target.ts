import type { VolumeLayout } from '../../../api/shared/volume-layout.ts';
import { dns1123Label } from '../../../base/names.ts';
import { NAMESPACES, POD_DISRUPTION_BUDGETS, SERVICES, STORAGE_CLASSES } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { type Context, failedTo, OperationError } from '../../base/context.ts';
import { policySpec } from '../../base/data-policy.ts';
import type { PersistentVolumeClaim, StatefulSet } from '../../base/observed.ts';
import { unlessForbidden } from '../../base/reads.ts';
import { listed } from '../../base/text.ts';
import { refuseUnlessAccepted } from '../../custody/risks.ts';
import { claimsIn } from '../../custody/swap/rebind.ts';
import { setsIn } from '../../custody/volume-sets/store.ts';
import { COPY_QUIET, QUIET, type Quiet } from '../../databases/background-work.ts';
import type { BackupMethod } from '../../databases/backup-method.ts';
import { backupMethodOf, restoreMethodOf } from '../../databases/backup-methods.ts';
import { fileCopyRuleFor, storesPeers } from '../../databases/file-copies.ts';
import { profileOf } from '../../databases/profile.ts';
import { type DataProfile, PROFILES, profilesIn } from '../../members/index.ts';
import { uidsOf } from '../../workload/claims.ts';
import { isLeaderRecord } from '../../workload/leader-records.ts';
import { nameOf } from '../../workload/objects.ts';
import { disowned, movedTo } from '../../workload/owners.ts';
import { selectorsIn } from '../../workload/pods/labels.ts';
import { kindOf, sourceOf, volumesOf } from '../../workload/volumes.ts';
import { isWorkload } from '../../workload/workload.ts';
import { setApart } from '../apart.ts';
import { recordedClaimMetadata, withoutClaimMetadata } from '../claim-metadata.ts';
import { type FieldManagers, recordedManagers, withoutManagers } from '../field-managers.ts';
import type { Backup } from '../format.ts';
import { isMetadataStore, policyOf } from '../joint.ts';
import { withoutSchedules } from '../saved-schedules.ts';
import { hasValues, isSecret } from '../secret-outlines.ts';
import { linesOf } from '../settings.ts';
import type { StoredBackup } from '../stored.ts';
import { takesAnyPassword } from './access/accounts.ts';
import { withLatestPolicies, withLatestSecrets } from './access/latest.ts';
import { withNetworkRules } from './access/network.ts';
import { withPresentRules } from './access/rules.ts';
import { secretsFor, withSourceValues } from './access/secrets.ts';
import { type ChosenVolumes, chooseVolumes } from './choose-volumes.ts';
import { labelledAsCopy } from './copy-label.ts';
import { withSourceUnreachable } from './fence/names.ts';
import { isFence, withoutEgress } from './fence/policy.ts';
import { readSource } from './fence/source.ts';
import {
  databaseOnly,
  ISOLATION,
  isolationPolicies,
  isWritten,
  needsApi,
  unshared,
  withoutBystanders,
} from './isolation.ts';
import { linksToSource } from './peers.ts';
import { withoutPublicAddresses } from './public-addresses.ts';
import { renamed } from './rename.ts';
import { inClass, resized, type Sizes, sizeFor, testLayoutOf, withLayout } from './reshape.ts';
import { loadedMembers, type Storage, storageOf } from './storage.ts';
import { inTemporaryClasses } from './test-classes.ts';

/** The label that allows a restore test to overwrite and delete objects in a namespace. */
export const TEST_LABEL = 'perdure.dev/restore-test';

const ANY_MAY_LEAD =
  "each member gets its own files back, and the backup does not say which one led. If one that was behind becomes the leader, the others' later writes are lost";

export interface TargetOptions {
  readonly sourceIsGone?: boolean | undefined;
  readonly storageClass?: string | undefined;
  /**
   * How the root directory of a new volume is set up on a Perdure cluster. A restore test defaults to `disk`, which is
   * owned by root and contains lost+found. The test then hits the same problems as a restore onto a real disk.
   */
  readonly volumeLayout?: VolumeLayout | undefined;
  /** Another name for the workload. Its Services, ConfigMaps, Secrets, claims and labels change with it. */
  readonly name?: string | undefined;
  /** Restores only this member, by its name at the source. */
  readonly member?: string | undefined;
  /** New sizes for the claims, keyed by volume name. The key `*` applies to all volumes. */
  readonly sizes?: Sizes | undefined;
  /** Replaces the workload, and gives its claims new volumes. The old ones are kept until they are released. */
  readonly inPlace?: boolean | undefined;
  /** Goes back to the backup's Secrets, and so to the passwords and tokens of its time. */
  readonly oldSecrets?: boolean | undefined;
  /** If false, a restore test of a volume backup starts no member. */
  readonly start?: boolean | undefined;
}

/** The period that a replayed log covers, in RFC 3339. */
interface Period {
  readonly from: string;
  readonly until: string;
}

interface Choices extends TargetOptions {
  readonly namespace: string;
  readonly test: boolean;
  /** Present if a log is replayed. */
  readonly replayed?: Period | undefined;
  /** True if the restore covers several workloads and this workload is not the first. */
  readonly isLaterPart?: boolean;
  /** When restoring one part of an application, this holds the objects of all parts. */
  readonly peers?: readonly KubeObject[] | undefined;
  /** The Secrets that the parts before this one provide. */
  readonly earlierSecrets?: readonly KubeObject[] | undefined;
  /** The manifests that the store has from after this backup, the newest first. */
  readonly later?: readonly (readonly KubeObject[])[];
}

/** What a restore creates, and where. */
export interface Target extends ChosenVolumes {
  readonly namespace: string;
  readonly test: boolean;
  readonly inPlace: boolean;
  /** True for a copy under another namespace or name, unless it is a test or is restored in place. */
  readonly replacesNothing: boolean;
  /**
   * True if the workload stores another database's metadata, as ZooKeeper does for Kafka. Such a workload has to start
   * without data, so the restore must not reuse any existing claim.
   */
  readonly startsEmpty: boolean;
  readonly profile: DataProfile | undefined;
  /** The profile's commands for restoring the database. Undefined if the backup has only volumes. */
  readonly commands: BackupMethod | undefined;
  /** All objects except the StatefulSet and the claims, without a namespace. */
  readonly objects: readonly KubeObject[];
  readonly peers: readonly KubeObject[];
  /** The Secrets that the target has, and that stay as they are. */
  readonly keptSecrets: readonly string[];
  /** True if the user chose to go back to the passwords of the backup. */
  readonly oldSecrets: boolean;
  /** The Secrets that overwrite any of the same name. */
  readonly replacedSecrets: readonly string[];
  /** How the database's background work is turned off, in a test or a copy. */
  readonly quiet?: Quiet | undefined;
  /** True if the restore replaces the very database that the backup was taken from. */
  readonly replacesSource?: boolean;
  /** Where the objects differ from those in the backup. */
  readonly changed: readonly string[];
  readonly storage: Storage;
  /** The period whose log is replayed on top of the backup, if any. */
  readonly replayed: Period | undefined;
  readonly fieldManagers: FieldManagers;
  /**
   * True if a restore test must call `isolate` (isolate.ts) before it runs any container. `isolate` may modify the next
   * two fields, to restrict the test if it cannot confirm that NetworkPolicies are enforced.
   */
  readonly needsIsolation: boolean;
  set: StatefulSet;
  /** Why a test starts no member. */
  staysStopped: string | undefined;
}

export interface DatabaseTarget extends Target {
  readonly profile: DataProfile;
  readonly commands: BackupMethod;
}

async function profileIn(
  { client }: Context,
  saved: readonly KubeObject[],
  backup: Backup,
): Promise<DataProfile | undefined> {
  // Prefer the cluster's DataProfile to the saved and built-in profiles, because the user can edit it.
  const named = [
    ...(await profilesIn(client)).filter((each) => !PROFILES.includes(each)),
    ...saved.flatMap((object) => (object.kind === 'DataProfile' ? (profileOf(object) ?? []) : [])),
    ...PROFILES,
  ].find((each) => each.name === backup.spec.profile);
  return named && { ...named, connection: policySpec(policyOf(backup, saved)).connection };
}

/** @throws OperationError */
async function underName(
  context: Context,
  saved: readonly KubeObject[],
  { metadata, spec }: Backup,
  profile: DataProfile | undefined,
  choices: Choices,
) {
  const { name = spec.statefulSet, namespace, inPlace } = choices;
  if (name === spec.statefulSet) return { objects: saved, names: new Map<string, string>() };
  const [invalid] = dns1123Label(name);
  if (invalid !== undefined) throw new OperationError(`--name: ${invalid}`);
  if (inPlace) throw new OperationError('--name and --in-place cannot be combined');
  if (profile && backupMethodOf(profile)?.stateAnnotations !== undefined)
    throw new OperationError(
      `members of profile ${profile.name} find each other by a name in their configuration, so a renamed copy could join its source. Restore it into another namespace`,
    );
  const live = await selectorsIn(context.client, namespace, [SERVICES, POD_DISRUPTION_BUDGETS]);
  const { mentions, ...result } = renamed(saved, name, metadata.namespace, live);
  if (mentions.length > 0 && namespace === metadata.namespace)
    context.note(
      `a name of the source's Services remains in ${listed(mentions, 8)}. If that is an address, the copy cannot reach it`,
    );
  return { ...result, objects: labelledAsCopy(result.objects, name) };
}

/**
 * Whether the restore goes to the place where the backup was taken. Claim UIDs are compared, because another cluster
 * can have a namespace with the same name.
 */
async function isAtSource(context: Context, { metadata, status }: Backup, namespace: string): Promise<boolean> {
  if (namespace !== metadata.namespace) return false;
  const uids = Object.values(status.inventory?.claimUids ?? {});
  // A volume swap deletes and recreates each claim, and in between the claim exists only in the swap's record. So
  // search those records as well as the live claims.
  const recorded = (await setsIn(context, namespace).catch(unlessForbidden)) ?? [];
  const claims = [
    ...(await claimsIn(context, namespace)),
    ...recorded.flatMap(({ bindings }) => bindings.map(({ claim }) => claim)),
  ];
  return uids.length === 0 || claims.flatMap(uidsOf).some((uid) => uids.includes(uid));
}

/**
 * Adapts the workload to run in an isolated restore test. `database` is the profile, if a database-native backup is
 * being restored.
 */
function confined(
  context: Context,
  saved: StatefulSet,
  database: DataProfile | undefined,
  { sourceIsGone, peers }: Choices,
): StatefulSet {
  const { set, removed } = unshared(saved);
  if (removed.length > 0)
    context.note(`the test runs without ${listed(removed, 8)}, which it would share with the source`);
  if (sourceIsGone || database === undefined) return set;
  if (needsApi(database))
    context.note('the test cannot rule out connections to ports 443, 6443 and 8443, which are open for the API server');
  // Keep the sidecars if something may connect to the database through them. That could be another workload in the same
  // restore (`peers`), or the commands of a custom profile.
  else if (peers !== undefined || !PROFILES.some(({ name }) => name === database.name)) return set;
  const needed = needsApi(database) ? databaseOnly(set, database) : withoutBystanders(set, database);
  if (needed.removed.length > 0) context.note(`the test runs the database without ${listed(needed.removed, 8)}`);
  return needed.set;
}

/** @throws OperationError if the copy could write to a volume of its source, such as an NFS export */
function checkNoSharedVolume(context: Context, set: StatefulSet): void {
  const shared = volumesOf(set, '').filter(
    (volume) => kindOf(set, volume) === 'external' && volume.csi === undefined && isWritten(set, volume),
  );
  const names = shared.map((volume) => `the ${sourceOf(volume)} volume ${volume.name}`);
  if (names.length > 0)
    refuseUnlessAccepted(context, 'open-network', `the copy could write to ${listed(names)}, which its source uses`);
}

/** @throws OperationError if no profile can restore the backup, or the copy could interfere with its source */
export async function targetOf(
  context: Context,
  stored: Pick<StoredBackup, 'address' | 'backup' | 'manifests'>,
  choices: Choices,
): Promise<Target> {
  const { namespace, test, replayed, sourceIsGone, storageClass, sizes = {}, inPlace = false } = choices;
  const { backup, address } = stored;
  const { metadata, spec, status } = backup;
  const { oldSecrets = false, earlierSecrets: earlier = [] } = choices;
  const isRenamed = (choices.name ?? spec.statefulSet) !== spec.statefulSet;
  const place = { namespace, test, inPlace, isRenamed, oldSecrets };
  if (oldSecrets && !inPlace && ![...stored.manifests, ...(choices.peers ?? [])].some(hasValues))
    throw new OperationError(`${address} has no values of Secrets. Nothing was changed. Omit --old-secrets`);
  const profile = await profileIn(context, stored.manifests, backup);
  const commands = restoreMethodOf(profile, backup);
  const { later = [] } = choices;
  const renewsSecrets = !oldSecrets && takesAnyPassword({ profile, commands });
  const latest = withLatestSecrets(withLatestPolicies(stored.manifests, later), renewsSecrets ? later : []);
  const manifests = await withSourceValues(context, backup, latest, place);
  const peers = choices.peers ?? [];
  if (!manifests.some(isWorkload))
    throw new OperationError(`${address}: its manifests contain no StatefulSet or Deployment`);
  let saved = resized(manifests.map(withoutClaimMetadata).map(withoutSchedules).map(withoutManagers), sizes);
  if (storageClass !== undefined) {
    const found = context.client.get<KubeObject>(STORAGE_CLASSES, storageClass);
    saved = inClass(saved, await found.catch(failedTo(context, '--storage-class')));
  }
  if (test) saved = await inTemporaryClasses(context, saved);
  const { volumeLayout = test ? testLayoutOf(saved) : undefined } = choices;
  if (volumeLayout !== undefined && !inPlace) saved = withLayout(saved, volumeLayout);
  const canRestore =
    commands !== undefined && (!replayed || (commands.log && (!commands.log.needsRecover || commands.recover)));
  if (spec.method === undefined && !canRestore)
    throw new OperationError(
      `profile ${spec.profile} is missing or cannot restore it${replayed ? ' with its log' : ''}`,
    );

  const named = await underName(context, saved, backup, profile, choices);
  const replacesSource = inPlace && (await isAtSource(context, backup, namespace));
  const isMoved = namespace !== metadata.namespace || isRenamed;
  const isCopy = isMoved && !test && !sourceIsGone;
  const quiet = (test ? QUIET : isCopy ? COPY_QUIET : undefined)?.get(profile?.name);
  const move = { from: metadata.namespace, to: namespace, profile, test, quiet, peers };
  if (replacesSource && !oldSecrets) saved = await withPresentRules(context, namespace, saved);
  const apart = replacesSource ? { objects: saved, changed: [], shares: [] } : setApart(named.objects, move);
  const { objects: own, changed } = isCopy ? withoutPublicAddresses(apart.objects) : { ...apart, changed: [] };
  const found = own.find(isWorkload)!;
  const placed = { ...found, metadata: { ...found.metadata, namespace } } as unknown as StatefulSet;
  const login = policySpec(policyOf({ ...backup, spec: { ...spec, statefulSet: nameOf(found) } }, own)).connection;
  const restored = { set: placed, profile: profile && { ...profile, connection: login }, commands };
  const { secrets, kept, replacing } = await secretsFor(context, restored, { own, peers, earlier }, place);
  const objects = [...secrets, ...own.filter((each) => !isSecret(each))];
  const original = peers.length > 0 ? peers : manifests;
  const source = isMoved && !sourceIsGone ? await readSource(context, metadata.namespace, original) : undefined;
  const fenced = isMoved ? withSourceUnreachable(placed, objects, metadata.namespace, source) : placed;
  const whole = test ? confined(context, fenced, commands && profile, choices) : fenced;
  const hasPeers =
    commands === undefined && isMoved && (status.volumes?.length ?? 0) > 0 && storesPeers(whole, profile);
  const peerAddresses = "its files may have the addresses of the source's members";
  const staysStopped = !test
    ? undefined
    : choices.start === false
      ? '--no-start'
      : hasPeers
        ? peerAddresses
        : undefined;
  if (choices.start === false && (!test || commands !== undefined))
    throw new OperationError('--no-start applies only to a test of a backup of volumes');
  const { namesPeers } = (isMetadataStore(backup) ? backupMethodOf(profile) : commands) ?? {};
  // Look for settings that would connect the copy to its source. A restore test is isolated in isolate.ts instead.
  const written = objects.filter((each) => !isSecret(each) || !kept.includes(nameOf(each)));
  const strays = isCopy ? await linksToSource(context, placed, written, namesPeers, { ...move, isRenamed }) : [];
  const shares = staysStopped === undefined ? [...apart.shares, ...strays, ...(hasPeers ? [peerAddresses] : [])] : [];
  if (shares.length > 0 && !sourceIsGone)
    throw new OperationError(
      `a copy of ${metadata.namespace}/${spec.statefulSet} could join or disturb it: ${shares.join('; ')}. Nothing was changed. ${strays.length > 0 && !isRenamed ? "Correct the address in the backup's manifests, or in the Secret. " : ''}If the source and its state are gone or unreachable, pass --source-is-gone`,
    );
  const lossByMove = hasPeers && !test && fileCopyRuleFor(whole, profile)?.ifMoved;
  if (isCopy) checkNoSharedVolume(context, placed);
  if (quiet?.toResume) context.note(`scheduled jobs are off in the copy. To turn them on, ${quiet.toResume}`);
  if (lossByMove) refuseUnlessAccepted(context, 'other-data', lossByMove);

  const settings = (): string[] => linesOf(objects).map(({ line }) => line);
  const advice = !test && !inPlace && commands?.restoreWarning?.(placed.spec.template.spec.containers, settings());
  if (advice) context.warn('next-step', advice);

  const isClaim = (object: KubeObject): object is PersistentVolumeClaim => object.kind === 'PersistentVolumeClaim';
  const chosen = chooseVolumes(whole, backup, named.names, { ...choices, inPlace, sizes });
  const { set } = chosen;
  const claimSizes = Object.fromEntries(
    Object.entries(status.inventory?.claimSizes ?? {}).filter(([volume]) => sizeFor(sizes, volume) === undefined),
  );
  // A restore test omits the claims' saved labels and annotations, which could make other tools act on the test's
  // claims.
  const claimMetadata = test
    ? {}
    : recordedClaimMetadata(manifests.find(isWorkload)!, (marks) =>
        isMoved ? movedTo(namespace, disowned(marks)) : marks,
      );
  const storage = storageOf({
    ...chosen,
    claimMetadata,
    profile,
    backup,
    claimSizes,
    saved: objects.filter(isClaim),
    storageClass,
  });
  const templates = (set.spec.volumeClaimTemplates ?? []).map((each) => each.metadata?.name);
  const shared = status.inventory?.locations?.find(({ volume }) => !templates.includes(volume));
  if (shared !== undefined && commands?.load && loadedMembers(set, commands, test).length > 1)
    throw new OperationError(
      `every member must be loaded before it starts, and ${shared.path} is not on a volumeClaimTemplate. Add one named ${shared.volume} to manifests.yaml, or set replicas to 1 there`,
    );
  const others = objects
    .filter((object) => object !== found && !isClaim(object) && !(isMoved && isFence(object)))
    .filter((object) => choices.member === undefined || !isLeaderRecord({ set, profile }, object));
  const elects = commands === undefined && profile !== undefined && !profile.votes && (set.spec.replicas ?? 1) > 1;
  const lacksLeader = elects && !test && !others.some((object) => isLeaderRecord({ set, profile }, object));
  // Running members are copied at different moments, so a follower's files may be ahead of its leader's.
  const mayDiverge = (status.volumes ?? []).some(({ copiedFrom }) => copiedFrom !== 'unused-volume');
  if (lacksLeader && (mayDiverge || needsApi(profile))) refuseUnlessAccepted(context, 'other-data', ANY_MAY_LEAD);
  // A single NetworkPolicy confines all workloads of a restore test, so it must stay until all of them are gone. It is
  // therefore created only with the first workload, which is cleaned up last.
  const confining = isolationPolicies(set, profile).filter(
    (each) => !(choices.isLaterPart && each.metadata.name === ISOLATION),
  );
  // Drop the source's NetworkPolicies: policies are additive, so they would allow traffic that the test blocks.
  const inTest = [...confining, ...others.filter(({ kind }) => kind !== 'NetworkPolicy')];
  if (isCopy)
    context.note(
      `the copy cannot reach the Services and members of ${metadata.namespace}/${spec.statefulSet} by name. To allow that, remove the hostAliases from its pod template`,
    );
  const ruled = test ? inTest : await withNetworkRules(context, backup, set, others, inPlace);
  const rest = source && !test ? await withoutEgress(context, set, ruled, source, profile) : ruled;
  const fieldManagers = recordedManagers(manifests);
  return {
    startsEmpty: isMetadataStore(backup),
    ...chosen,
    namespace,
    test,
    inPlace,
    profile: restored.profile,
    commands,
    replacesNothing: isMoved && !test && !inPlace,
    changed: [...apart.changed, ...changed],
    quiet,
    replacesSource,
    oldSecrets,
    keptSecrets: kept,
    replacedSecrets: replacing,
    storage,
    replayed,
    fieldManagers,
    peers: [...peers.filter((each) => !isSecret(each)), ...earlier],
    staysStopped,
    needsIsolation: test && staysStopped === undefined && !sourceIsGone,
    objects: isRenamed ? labelledAsCopy(rest, choices.name!) : rest,
  };
}

export async function checkSetAside(context: Context, namespace: string): Promise<void> {
  const found = await context.client.get(NAMESPACES, namespace).catch(failedTo(context, `cannot test in ${namespace}`));
  if (found.metadata.labels?.[TEST_LABEL] !== 'true')
    throw new OperationError(
      `${namespace} is not reserved for restore tests, which overwrite and delete objects. To reserve it: kubectl label namespace ${namespace} ${TEST_LABEL}=true`,
    );
}

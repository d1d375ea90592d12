import { dns1123Label } from '../../../../base/names.ts';
import { POD_DISRUPTION_BUDGETS, SERVICES, STORAGE_CLASSES } from '../../../../client/resources.ts';
import type { KubeObject } from '../../../../schema/object.ts';
import { type Context, failedTo, OperationError } from '../../../base/context.ts';
import { policySpec } from '../../../base/data-policy.ts';
import type { StatefulSet } from '../../../base/observed.ts';
import { unlessForbidden } from '../../../base/reads.ts';
import { listed } from '../../../base/text.ts';
import { claimsIn } from '../../../custody/swap/rebind.ts';
import { setsIn } from '../../../custody/volume-sets/store.ts';
import type { QUIET } from '../../../databases/background-work.ts';
import type { BackupMethod } from '../../../databases/backup-method.ts';
import { backupMethodOf, restoreMethodOf } from '../../../databases/backup-methods.ts';
import { profileOf } from '../../../databases/profile.ts';
import { type DataProfile, PROFILES, profilesIn } from '../../../members/index.ts';
import { uidsOf } from '../../../workload/claims.ts';
import { nameOf, typed } from '../../../workload/objects.ts';
import { selectorsIn } from '../../../workload/pods/labels.ts';
import { isWorkload } from '../../../workload/workload.ts';
import { type Move, setApart } from '../../apart.ts';
import { withoutClaimMetadata } from '../../claim-metadata.ts';
import { withoutManagers } from '../../field-managers.ts';
import type { Backup } from '../../format.ts';
import { policyOf } from '../../joint.ts';
import { mayBeOfClaims } from '../../old-formats.ts';
import { withoutSchedules } from '../../saved-schedules.ts';
import { hasValues, isSecret } from '../../secret-outlines.ts';
import type { StoredBackup } from '../../stored.ts';
import { takesAnyPassword } from '../access/accounts.ts';
import { withLatestPolicies, withLatestSecrets } from '../access/latest.ts';
import { withPresentRules } from '../access/rules.ts';
import type { Secrets } from '../access/secrets.ts';
import { secretsFor, withSourceValues } from '../access/secrets.ts';
import { labelledAsCopy } from '../copy-label.ts';
import { withoutPublicAddresses } from '../public-addresses.ts';
import { renamed } from '../rename.ts';
import { inClass, resized } from '../reshape.ts';
import type { Choices } from '../target.ts';

export const NO_START = '--no-start applies only to a test of a backup of volumes';

export type Saved = Pick<StoredBackup, 'address' | 'backup' | 'manifests'>;

/** What a mode decides about its draft. */
interface Variation {
  /** Chooses the class and layout of the new volumes. */
  onVolumes(saved: readonly KubeObject[]): readonly KubeObject[] | Promise<readonly KubeObject[]>;
  /** The background work to turn off, by profile. */
  readonly quiet: typeof QUIET | undefined;
  /** The workload serves clients beside its source, and so must not take that one's public addresses. */
  readonly isCopy: boolean;
}

/** The backup's objects under their new name and namespace, with the Secrets that they will have. */
export interface Draft {
  readonly backup: Backup;
  readonly choices: Choices;
  /** The objects with the names that they had at the source. */
  readonly manifests: readonly KubeObject[];
  readonly objects: readonly KubeObject[];
  /** The one of `objects` that is the workload. */
  readonly workload: KubeObject;
  /** The workload, with its namespace. */
  readonly set: StatefulSet;
  /** Maps `KIND/NAME` to the new name of each renamed object. */
  readonly names: ReadonlyMap<string, string>;
  readonly profile: DataProfile | undefined;
  /** The profile with the login of the restored DataPolicy. */
  readonly restoredProfile: DataProfile | undefined;
  readonly commands: BackupMethod | undefined;
  readonly secrets: Secrets;
  readonly move: Move;
  readonly replacesSource: boolean;
  /** Where the objects differ from those in the backup. */
  readonly changed: readonly string[];
  /** What the objects still share with their source. */
  readonly shares: readonly string[];
}

export const isRenamed = ({ spec }: Backup, { name = spec.statefulSet }: Choices): boolean => name !== spec.statefulSet;

export const isMoved = (backup: Backup, choices: Choices): boolean =>
  choices.namespace !== backup.metadata.namespace || isRenamed(backup, choices);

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
  const { name = spec.statefulSet, namespace, mode } = choices;
  if (name === spec.statefulSet) return { objects: saved, names: new Map<string, string>() };
  const [invalid] = dns1123Label(name);
  if (invalid !== undefined) throw new OperationError(`--name: ${invalid}`);
  if (mode.replacesWorkload) throw new OperationError('--name and --in-place cannot be combined');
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
async function isAtSource(context: Context, backup: Backup, namespace: string): Promise<boolean> {
  if (namespace !== backup.metadata.namespace) return false;
  // A volume swap deletes and recreates each claim, and in between the claim exists only in the swap's record. So
  // search those records as well as the live claims.
  const recorded = (await setsIn(context, namespace).catch(unlessForbidden)) ?? [];
  const claims = [
    ...(await claimsIn(context, namespace)),
    ...recorded.flatMap(({ bindings }) => bindings.map(({ claim }) => claim)),
  ];
  return mayBeOfClaims(backup, claims.flatMap(uidsOf));
}

function canRestore(commands: BackupMethod | undefined, { replayed }: Choices): boolean {
  if (commands === undefined) return false;
  if (replayed === undefined) return true;
  return commands.log !== undefined && (!commands.log.needsRecover || commands.recover !== undefined);
}

/** @throws OperationError if no profile can restore the backup */
export async function draftOf(context: Context, stored: Saved, choices: Choices, variation: Variation): Promise<Draft> {
  const { namespace, mode, replayed, storageClass, sizes = {}, oldSecrets = false } = choices;
  const { peers = [], later = [], earlierSecrets: earlier = [] } = choices;
  const { backup, address } = stored;
  const { metadata, spec } = backup;
  const place = { namespace, mode, isRenamed: isRenamed(backup, choices), oldSecrets };
  if (oldSecrets && !mode.replacesWorkload && ![...stored.manifests, ...peers].some(hasValues))
    throw new OperationError(`${address} has no values of Secrets. Nothing was changed. Omit --old-secrets`);
  const profile = await profileIn(context, stored.manifests, backup);
  const commands = restoreMethodOf(profile, backup);
  const renewsSecrets = !oldSecrets && takesAnyPassword({ profile, commands });
  const latest = withLatestSecrets(withLatestPolicies(stored.manifests, later), renewsSecrets ? later : []);
  const manifests = await withSourceValues(context, backup, latest, place);
  if (!manifests.some(isWorkload))
    throw new OperationError(`${address}: its manifests contain no StatefulSet or Deployment`);
  let saved: readonly KubeObject[] = resized(
    manifests.map(withoutClaimMetadata).map(withoutSchedules).map(withoutManagers),
    sizes,
  );
  if (storageClass !== undefined) {
    const found = context.client.get<KubeObject>(STORAGE_CLASSES, storageClass);
    saved = inClass(saved, await found.catch(failedTo(context, '--storage-class')));
  }
  saved = await variation.onVolumes(saved);
  if (spec.method === undefined && !canRestore(commands, choices))
    throw new OperationError(
      `profile ${spec.profile} is missing or cannot restore it${replayed ? ' with its log' : ''}`,
    );

  const named = await underName(context, saved, backup, profile, choices);
  const replacesSource = mode.replacesWorkload && (await isAtSource(context, backup, namespace));
  const quiet = variation.quiet?.get(profile?.name);
  const move = { from: metadata.namespace, to: namespace, profile, isPrivate: !mode.servesClients, quiet, peers };
  if (replacesSource && !oldSecrets) saved = await withPresentRules(context, namespace, saved);
  const apart = replacesSource ? { objects: saved, changed: [], shares: [] } : setApart(named.objects, move);
  const { objects: own, changed } = variation.isCopy
    ? withoutPublicAddresses(apart.objects)
    : { ...apart, changed: [] };
  const workload = own.find(isWorkload)!;
  const set = typed({ ...workload, metadata: { ...workload.metadata, namespace } });
  const policy = policyOf({ ...backup, spec: { ...spec, statefulSet: nameOf(workload) } }, own);
  const restoredProfile = profile && { ...profile, connection: policySpec(policy).connection };
  const secrets = await secretsFor(
    context,
    { set, profile: restoredProfile, commands },
    { own, peers, earlier },
    place,
  );
  return {
    backup,
    choices,
    manifests,
    objects: [...secrets.secrets, ...own.filter((each) => !isSecret(each))],
    workload,
    set,
    names: named.names,
    profile,
    restoredProfile,
    commands,
    secrets,
    move,
    replacesSource,
    changed: [...apart.changed, ...changed],
    shares: apart.shares,
  };
}

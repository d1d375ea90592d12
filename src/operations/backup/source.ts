import { type Context, OperationError } from '../base/context.ts';
import type { StatefulSet } from '../base/observed.ts';
import { lastingUid } from '../base/set-identity.ts';
import { isRecreatedDuringHold } from '../custody/hold.ts';
import type { Acceptance } from '../custody/risks.ts';
import { setsIn } from '../custody/volume-sets/store.ts';
import type { BackupMethod, LeaderCopy } from '../databases/backup-method.ts';
import { backupMethodOf, type MethodChoice } from '../databases/backup-methods.ts';
import type { DataProfile } from '../members/index.ts';
import { clusterAccess } from '../workload/cluster-access.ts';
import type { Workload } from '../workload/database.ts';
import { workloadOf } from '../workload/database.ts';
import { checkTopology, findLeader, type Leader } from '../workload/leader.ts';
import type { Compression } from '../workload/transfer/filters.ts';
import { type Member, memberOf } from '../workload/transfer/member.ts';
import { isDeployment, resourceOf, type WorkloadKind } from '../workload/workload.ts';
import { readKeys } from './age/keys.ts';
import { chooseCompression } from './compression.ts';
import { type Backup, type BackupStatus, FORMAT_VERSION, LATEST_FORMAT, type PieceStatus } from './format.ts';
import { lineageOf } from './history/lineage.ts';
import { type BackupStore, openStore } from './stores/index.ts';
import type { Destination } from './write.ts';

export interface DestinationOptions {
  /** A directory, `s3://BUCKET/PREFIX` (or `az://`, `gs://`), `restic:REPOSITORY`, or a store of your own. */
  readonly store: string | BackupStore;
  /** A file of keys for the `age` encryption tool. The backup is encrypted for these keys. */
  readonly keyFile?: string | undefined;
  /** Default: zstd where Node.js or the database's image can write it, else gzip. */
  readonly compress?: Compression | 'none' | undefined;
}

export interface SourceOptions extends Acceptance, DestinationOptions {
  readonly namespace: string;
  /** The name of the StatefulSet or Deployment. */
  readonly name: string;
  /** Default: StatefulSet. A Deployment must have one replica. */
  readonly kind?: WorkloadKind | undefined;
}

/** The source of a backup that uses the database's own backup tool: the leader, and the commands to run on it. */
export interface Source extends Workload {
  readonly profile: DataProfile;
  readonly commands: BackupMethod & { readonly fromLeader: LeaderCopy };
  readonly leader: Leader;
  readonly member: Member;
}

const LEADER_ATTEMPTS = 3;

export async function openDestination({ store: given, keyFile, compress }: DestinationOptions): Promise<Destination> {
  const recipients = keyFile === undefined ? null : readKeys(keyFile).recipients;
  const store = typeof given === 'string' ? await openStore(given) : given;
  if (recipients !== null && store.repository !== undefined)
    throw new OperationError('restic encrypts by itself, and cannot deduplicate encrypted data. Omit --key-file');
  const compression = chooseCompression(store, compress);
  return { store, recipients, compression, prefersZstd: compression === 'gzip' && compress === undefined };
}

/** @throws OperationError if the workload's identity is about to change */
export async function readWorkload(context: Context, { namespace, name, kind }: SourceOptions): Promise<Workload> {
  // These are read first, because the end of a swap replaces the workload. A backup does not depend on access to them.
  const sets = await setsIn(context, namespace).catch(() => []);
  const set = await context.client.get<StatefulSet>({ ...resourceOf({ kind }), namespace }, name);
  if (isRecreatedDuringHold(sets, set))
    throw new OperationError(
      `sts/${name} was recreated while it was being stopped for another cluster. The operator replaces it shortly. Without the operator, run the cut-over again`,
    );
  return workloadOf(context, set);
}

/** @throws OperationError */
export function checkReplicas(set: StatefulSet): void {
  if (isDeployment(set) && set.spec.replicas !== 1)
    throw new OperationError(
      `the Deployment has ${set.spec.replicas} replicas. Only one with exactly 1 can be backed up, because its pods do not replicate each other`,
    );
}

/** @throws OtherTopology if a copy of the leader would not be a complete backup */
export async function openSource(
  context: Context,
  { set, profile, history }: Workload,
  choice: MethodChoice = {},
): Promise<Source> {
  const { namespace, name } = set.metadata;
  const method = backupMethodOf(profile, choice);
  if (profile !== undefined) checkTopology(profile);
  checkReplicas(set);
  if (profile === undefined || method?.fromLeader === undefined)
    throw new OperationError(
      `${profile === undefined ? 'no profile matches its images' : `profile ${profile.name} has no backup commands`}. See docs/backup-profiles.md`,
    );
  context.report({ kind: 'step', step: 'find-leader', description: `find the leader of ${namespace}/${name}` });
  const leader = await findLeader(context, set, profile, LEADER_ATTEMPTS, history);
  if (leader.warning !== undefined && leader.lossId !== undefined) context.harm('lost-data', leader.warning);
  else if (leader.warning !== undefined) context.warn('next-step', leader.warning);
  const commands = { ...method, fromLeader: method.fromLeader };
  const doubt = await commands.fromLeader.confirmLeader?.(
    await clusterAccess(context, set, profile).session(),
    leader.facts.name,
  );
  if (doubt !== undefined) context.warn('next-step', doubt);
  return { set, profile, commands, leader, member: memberOf(context, set, profile, leader.facts.name) };
}

export function describe(
  name: string,
  from: Workload | Source,
  status: Omit<BackupStatus, 'version' | 'format'> & PieceStatus,
): Backup {
  const { name: statefulSet = '', namespace = '' } = from.set.metadata;
  const uid = lastingUid(from.set);
  const lineage = lineageOf(from.set);
  const { name: member = '', version = null, format = null } = 'leader' in from ? from.leader.facts : {};
  const method = !('leader' in from) && { method: 'volumes' as const };
  const selector = 'leader' in from && from.commands.selector;
  return {
    apiVersion: 'perdure.dev/v1alpha1',
    kind: 'Backup',
    metadata: { name, namespace },
    spec: {
      formatVersion: FORMAT_VERSION,
      statefulSet,
      uid,
      ...method,
      ...(selector && { formatVersion: LATEST_FORMAT, ...selector }),
      profile: from.profile?.name ?? '',
      member,
    },
    status: {
      ...status,
      version,
      format,
      ...(lineage && { lineage }),
      ...('leader' in from && from.leader.lossId && { mayLackData: true, lossId: from.leader.lossId }),
    },
  };
}

import { isRecord } from '../../base/json.ts';
import { parseTime } from '../../base/time.ts';
import type { KubeObject } from '../../schema/object.ts';
import { isStatus } from '../../schema/status.ts';
import { type Context, OperationError } from '../base/context.ts';
import { policySpec } from '../base/data-policy.ts';
import type { StatefulSet } from '../base/observed.ts';
import type { BackupProfile } from '../databases/backup-profile.ts';
import { type DataProfile, profileFor, profilesIn } from '../members/index.ts';
import { readPolicyOf } from '../policy/reader.ts';
import { readKeys } from './age/keys.ts';
import { type Backup, type BackupStatus, FORMAT_VERSION } from './format.ts';
import { findLeader, type Leader } from './leader.ts';
import type { Mark } from './log.ts';
import { type BackupStore, openStore } from './stores/index.ts';
import { type Member, memberOf } from './transfer/member.ts';
import { isDeployment, resourceOf, type WorkloadKind } from './workload.ts';

export interface SourceOptions {
  readonly namespace: string;
  /** Of the StatefulSet or Deployment. */
  readonly name: string;
  /** Default: StatefulSet. A Deployment must have one replica. */
  readonly kind?: WorkloadKind | undefined;
  /** A directory, `s3://BUCKET/PREFIX`, or a store of your own. */
  readonly store: string | BackupStore;
  /** Encrypts for the age keys in this file. */
  readonly keyFile?: string | undefined;
}

/** The member that a backup is taken from, and where it goes. */
export interface Source {
  readonly set: StatefulSet;
  readonly profile: DataProfile;
  readonly commands: BackupProfile;
  readonly leader: Leader;
  readonly member: Member;
  readonly store: BackupStore;
  /** Null: not encrypted. */
  readonly recipients: readonly Buffer[] | null;
}

const LEADER_ATTEMPTS = 3;

/** Without its policy's connection settings, a backup uses those that it discovers. */
function unlessForbidden(error: unknown): null {
  if (isStatus(error, 'Forbidden')) return null;
  throw error;
}

export async function openSource(context: Context, options: SourceOptions): Promise<Source> {
  const { client } = context;
  const { namespace, name, kind, keyFile } = options;
  const recipients = keyFile === undefined ? null : readKeys(keyFile).recipients;
  const store = typeof options.store === 'string' ? await openStore(options.store) : options.store;
  context.report({ kind: 'step', step: 'find-leader', description: `find the leader of ${namespace}/${name}` });
  const set = (await client.get<KubeObject>({ ...resourceOf({ kind }), namespace }, name)) as unknown as StatefulSet;
  if (isDeployment(set) && set.spec.replicas !== 1)
    throw new OperationError(
      `the Deployment has ${set.spec.replicas} replicas. Only one with exactly 1 can be backed up, because its pods do not replicate each other`,
    );
  const policy = isDeployment(set) ? null : await readPolicyOf(client, namespace, name).catch(unlessForbidden);
  const { connection } = policySpec(policy ?? undefined);
  const matching = profileFor(set, await profilesIn(client), connection.container);
  const profile = matching && { ...matching, connection };
  if (profile?.backup === undefined)
    throw new OperationError(
      `${profile === undefined ? 'no profile matches its images' : `profile ${profile.name} has no backup commands`}. See docs/backup-profiles.md`,
    );
  const leader = await findLeader(context, set, profile, LEADER_ATTEMPTS);
  if (leader.warning !== undefined) context.warn(leader.warning);
  const member = memberOf(context, set, profile, leader.facts.name);
  return { set, profile, commands: profile.backup, leader, member, store, recipients };
}

export function describe(
  name: string,
  { set, profile, leader }: Source,
  status: Omit<BackupStatus, 'version' | 'format'>,
): Backup {
  const { name: statefulSet = '', namespace = '', uid } = set.metadata;
  const { name: member, version, format } = leader.facts;
  return {
    apiVersion: 'perdure.dev/v1alpha1',
    kind: 'Backup',
    metadata: { name, namespace },
    spec: { formatVersion: FORMAT_VERSION, statefulSet, uid, profile: profile.name, member },
    status: { ...status, version, format },
  };
}

/** Runs a profile's `log.mark`. */
export async function markLog(member: Member, command: readonly string[]): Promise<Mark> {
  const said = await member.json(command);
  const wrong = [
    ...['marked', 'position', 'term', 'oldest'].filter(
      (name) => !Number.isSafeInteger(said[name]) || Number(said[name]) < 0,
    ),
    ...(typeof said.database === 'string' && /^\w+$/.test(said.database) ? [] : ['database']),
    ...(Number.isNaN(parseTime(String(said.time))) ? ['time'] : []),
    ...(isRecord(said.termEnds) ? [] : ['termEnds']),
  ];
  if (wrong.length > 0) throw new Error(`the profile's log.mark printed no valid ${wrong.join(', ')}`);
  return said as unknown as Mark;
}

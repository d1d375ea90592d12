import { type Context, OperationError, pause, unlessCancelled } from '../base/context.ts';
import type { KnownData } from '../base/member-facts.ts';
import type { Pod, StatefulSet } from '../base/observed.ts';
import { backupMethodOf } from '../databases/backup-methods.ts';
import { type DataProfile, type MemberFacts, PROFILES, queryDatabase, withHistory } from '../members/index.ts';
import { chooseSource } from './choose-source.ts';
import { databaseAccess } from './cluster-access.ts';
import { referenceTo } from './workload.ts';

export interface Leader {
  readonly facts: MemberFacts;
  readonly pod: Pod;
  /** All running members. */
  readonly pods: readonly Pod[];
  readonly warning?: string | undefined;
  /** Present if the database may have lost data. */
  readonly lossId?: string | undefined;
}

/** Thrown if the StatefulSet has no leader because all of its members are followers. */
export class OnlyFollowers extends OperationError {}

/**
 * Thrown if a copy of one leader would not be a complete backup. `profile` is that of the topology in which the members
 * run, which may turn out to be Redis Cluster instead of Redis, for example.
 */
export class OtherTopology extends OperationError {
  readonly profile: DataProfile;

  constructor(profile: DataProfile) {
    super(`its members run as ${profile.name}`);
    this.profile = profile;
  }
}

/** @throws OtherTopology */
export function checkTopology(profile: DataProfile): void {
  const method = backupMethodOf(profile);
  if (method !== undefined && method.fromLeader === undefined) throw new OtherTopology(profile);
}

const RETRY_MS = 1000;

/** @throws OperationError with each member's state if there is no single leader */
export async function findLeader(
  context: Context,
  set: StatefulSet,
  profile: DataProfile,
  attempts = 1,
  history: readonly KnownData[] = [],
): Promise<Leader> {
  const { clock, signal } = context;
  const { namespace = '' } = set.metadata;
  for (let attempt = 1; ; attempt++) {
    const access = await databaseAccess(context, set, profile);
    const [{ pods }] = access.sets;
    const data = await unlessCancelled(
      signal,
      queryDatabase(access, () => clock.now()),
    );
    const detected = data.profile === profile.name ? undefined : PROFILES.find(({ name }) => name === data.profile);
    if (detected !== undefined) checkTopology({ ...detected, connection: profile.connection });
    const choice = chooseSource(withHistory(data, history, [set]));
    if ('leader' in choice) {
      const pod = pods.find(({ metadata }) => metadata.name === choice.leader.name)!;
      return { facts: choice.leader, pod, pods, warning: choice.warning, lossId: choice.lossId };
    }
    if (!choice.mayPass || attempt >= attempts)
      throw new (choice.areFollowers ? OnlyFollowers : OperationError)(
        `${choice.refusal}. See: perdure why ${referenceTo(set)} -n ${namespace}`,
      );
    await pause(context, RETRY_MS);
  }
}

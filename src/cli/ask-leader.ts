import { systemClock } from '../base/clock.ts';
import type { Client } from '../client/client.ts';
import type { PodExec } from '../client/exec.ts';
import type { Connection } from '../client/kubeconfig.ts';
import { PODS, STATEFUL_SETS } from '../client/resources.ts';
import { chooseSource } from '../operations/backup/choose-source.ts';
import type { DataProfile, MemberFacts } from '../operations/data/index.ts';
import type { Pod, StatefulSet } from '../operations/why/observed.ts';
import type { KubeObject } from '../schema/object.ts';
import { UserError } from './output.ts';

export interface Asked {
  readonly set: KubeObject;
  readonly pods: readonly Pod[];
  readonly profile: DataProfile;
  readonly leader: { readonly pod: Pod; readonly facts: MemberFacts };
}

/** The set with the member that leads. Throws UserError where nobody can say so. */
export async function askLeader(
  client: Client & PodExec,
  connection: Connection,
  { namespace, name }: { readonly namespace: string; readonly name: string },
  known?: DataProfile,
): Promise<Asked> {
  const { askMembers, doorOf, profileFor, profilesIn, runningOf } = await import('../operations/data/index.ts');
  const set = await client.get<KubeObject>({ ...STATEFUL_SETS, namespace }, name).catch((error: Error) => {
    throw new UserError(error.message);
  });
  const typed = set as unknown as StatefulSet;
  const profile = known ?? profileFor(typed, await profilesIn(client));
  if (profile?.backup === undefined)
    throw new UserError(
      `no profile says how ${namespace}/${name} is backed up${profile === undefined ? '' : ` (${profile.name} does not)`}: see docs/backups.md`,
    );
  const { items } = await client.list<KubeObject>({ ...PODS, namespace });
  const pods = runningOf(typed, items as unknown as readonly Pod[]);
  const door = doorOf(client, systemClock);
  const { members } = await askMembers(typed, pods, profile, door, systemClock.now);
  const choice = chooseSource(members);
  if ('refusal' in choice) throw new UserError(`${namespace}/${name}: ${choice.refusal}`);
  const pod = pods.find(({ metadata }) => metadata.name === choice.leader.name)!;
  return { set, pods, profile, leader: { pod, facts: choice.leader } };
}

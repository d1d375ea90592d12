import { PODS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import { type Context, OperationError, pause, unlessCancelled } from '../base/context.ts';
import type { KnownData } from '../base/member-facts.ts';
import type { Pod, StatefulSet } from '../base/observed.ts';
import {
  credentialsIn,
  type DataProfile,
  type MemberFacts,
  memberTransport,
  queryDatabase,
  withHistory,
} from '../members/index.ts';
import { chooseSource } from './choose-source.ts';
import { referenceTo, runningPods } from './workload.ts';

export interface Leader {
  readonly facts: MemberFacts;
  readonly pod: Pod;
  /** All running members. */
  readonly pods: readonly Pod[];
  readonly warning?: string | undefined;
}

/** Every member replicates from somewhere else. */
export class OnlyFollowers extends OperationError {}

/** A backup can wait longer for a busy member than a rollout gate does. */
const ANSWER_MS = 20_000;
const RETRY_MS = 1000;

/** @throws OperationError with each member's state if there is no single leader */
export async function findLeader(
  context: Context,
  set: StatefulSet,
  profile: DataProfile,
  attempts = 1,
  history: readonly KnownData[] = [],
): Promise<Leader> {
  const { client, clock, signal } = context;
  const { namespace = '' } = set.metadata;
  for (let attempt = 1; ; attempt++) {
    const { items } = await client.list<KubeObject>({ ...PODS, namespace });
    const pods = runningPods(set, items as unknown as readonly Pod[]);
    const transport = memberTransport(client, clock, ANSWER_MS);
    const credentials = () => credentialsIn(client, namespace, profile.connection ?? {});
    const asked = queryDatabase({ sets: [{ set, pods }], profile, transport, credentials }, () => clock.now());
    const choice = chooseSource(withHistory(await unlessCancelled(signal, asked), history, [set]));
    if ('leader' in choice) {
      const pod = pods.find(({ metadata }) => metadata.name === choice.leader.name)!;
      return { facts: choice.leader, pod, pods, warning: choice.warning };
    }
    if (!choice.mayPass || attempt >= attempts)
      throw new (choice.areFollowers ? OnlyFollowers : OperationError)(
        `${choice.refusal}. See: perdure why ${referenceTo(set)} -n ${namespace}`,
      );
    await pause(context, RETRY_MS);
  }
}

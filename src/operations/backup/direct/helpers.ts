import { nameSuffix } from '../../../base/random.ts';
import { PODS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { type Context, uncancellable } from '../../base/context.ts';
import type { Pod, StatefulSet } from '../../base/observed.ts';
import { readOne } from '../../base/reads.ts';
import type { Recorded } from '../../custody/created.ts';
import { deleteObject } from '../../custody/effects.ts';
import { ownObject } from '../../custody/permits.ts';
import { AGENT_IMAGE, AGENT_START_MS, type Mover, Movers } from '../../movers/mover.ts';
import { VOLUMES } from '../../movers/mover-pod.ts';
import { nameOf } from '../../workload/objects.ts';
import { claimIn, MOVER_LABEL, podsIn } from '../../workload/pods/claims.ts';
import { whyAnyExclusive } from '../../workload/pods/exclusive.ts';
import type { Member } from '../../workload/transfer/member.ts';
import { Agent } from './launch.ts';
import type { Beside } from './piped.ts';

const WAITS = { pendingTimeoutMs: 0, startTimeoutMs: AGENT_START_MS };

/** The claims that a member's container can write to. */
export async function claimMounts({ client }: Context, { place }: Member) {
  const pod = await readOne(client, 'Pod', place.namespace, place.pod);
  const { containers, initContainers = [], volumes = [] } = pod.spec;
  const { volumeMounts = [] } = [...containers, ...initContainers].find(({ name }) => name === place.container) ?? {};
  const mounts = volumeMounts.flatMap(({ name: volume, mountPath, readOnly, subPath = '', subPathExpr }) => {
    const claim = volumes.find(({ name }) => name === volume)?.persistentVolumeClaim?.claimName;
    return !claim || readOnly || subPathExpr ? [] : { volume, claim, subPath, path: mountPath.replace(/\/+$/, '') };
  });
  return { pod, mounts };
}

/** Starts agents beside containers. A mover runs its own. A database gets a helper pod that mounts its claims. */
export class Helpers {
  readonly #context: Context;
  readonly #started = new Map<string, Promise<{ readonly mover: Mover } & Pick<Beside, 'shared'>>>();
  readonly #cleanUps: (() => Promise<unknown>)[] = [];

  constructor(context: Context) {
    this.#context = context;
  }

  /**
   * A helper belongs to its member's pod, so it needs no journal and does not block a drain. If this process is killed,
   * the helper exits by itself, and the member's next transfer deletes it.
   */
  #moversFor(set: StatefulSet, { metadata: { name = '', uid = '', namespace = '' } }: Pod): Movers {
    const context = this.#context;
    const token = nameSuffix(context.random, 12);
    const ownerReferences = [{ apiVersion: 'v1', kind: 'Pod', name, uid, controller: true }];
    const run: Recorded = {
      context: { ...context, report: () => {} },
      journal: { state: { token, startedAt: '', created: [] }, save: async () => {} },
      adaptPod: async (pod) => ({ ...pod, metadata: { ...pod.metadata, ownerReferences } }),
    };
    const movers = new Movers(run, set, { ...WAITS, moverImage: context.moverImage ?? AGENT_IMAGE }, null);
    const isDone = ({ metadata: { labels = {}, ownerReferences: owners }, status }: Pod): boolean =>
      labels[MOVER_LABEL] === token ||
      (MOVER_LABEL in labels && owners?.[0]?.uid === uid && ['Succeeded', 'Failed'].includes(status.phase ?? ''));
    this.#cleanUps.push(async () => {
      await movers.stopAll();
      for (const pod of (await podsIn(context, namespace)).filter(isDone))
        await deleteObject(uncancellable(context), { ...PODS, namespace }, pod, ownObject(PODS, nameOf(pod)));
    });
    return movers;
  }

  async #start(member: Member, set: StatefulSet) {
    const context = this.#context;
    const { pod, mounts } = await claimMounts(context, member);
    if (mounts.length === 0) throw new Error(`${member.name} has no claim that a helper can share`);
    const distinct = [...new Map(mounts.map((each) => [each.volume, each])).values()];
    const claims = await Promise.all(distinct.map(({ claim }) => claimIn(context, member.place.namespace, claim)));
    const exclusive = await whyAnyExclusive(context, claims.filter(Boolean) as readonly KubeObject[]);
    if (exclusive !== undefined) throw new Error(exclusive);
    const mover = await this.#moversFor(set, pod).start({ mounts: distinct, readOnly: true, node: pod.spec.nodeName });
    return { mover, shared: new Map(mounts.map((each) => [each.path, `${VOLUMES}/${each.volume}/${each.subPath}`])) };
  }

  /** The caller stops the agent. */
  async beside(member: Member): Promise<Beside> {
    const { name, set, place, scratch } = member;
    if (scratch !== undefined)
      return { agent: await Agent.start(this.#context, place), shared: new Map([[scratch, scratch]]) };
    if (!this.#started.has(name)) this.#started.set(name, this.#start(member, set!));
    const { mover, shared } = await this.#started.get(name)!;
    return { agent: await Agent.start(this.#context, mover.place), shared };
  }

  async stop(): Promise<void> {
    await Promise.allSettled(this.#started.values());
    this.#started.clear();
    for (const cleanUp of this.#cleanUps.splice(0))
      await cleanUp().catch(({ message }: Error) =>
        this.#context.warn('left-behind', `a helper pod may be left behind: ${message}`),
      );
  }
}

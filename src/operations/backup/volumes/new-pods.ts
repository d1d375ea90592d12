import { PODS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import type { Context } from '../../base/context.ts';
import type { Pod } from '../../base/observed.ts';
import { MOVER_LABEL } from '../../workload/pods/claims.ts';

const RELIST_MS = 5000;

/**
 * Runs `work`, and returns the pods that exist afterwards. `newUsersOf` returns the pods that mounted a claim and are
 * not in `before`, even if they have since completed or been deleted. If the user may not watch pods, this function
 * polls instead, and misses any pod that is created and deleted between two polls.
 */
export async function observingPods(
  { client, clock }: Context,
  namespace: string,
  before: readonly Pod[],
  work: () => Promise<void>,
) {
  const target = { ...PODS, namespace };
  const known = new Set(before.map(({ metadata }) => metadata.uid));
  const added: Pod[] = [];
  const note = (pod: KubeObject): void => {
    const { uid, labels } = pod.metadata;
    if (!known.has(uid) && labels?.[MOVER_LABEL] === undefined) added.push(pod as unknown as Pod);
    known.add(uid);
  };
  const list = async () => {
    const listed = await client.list<KubeObject>(target);
    listed.items.forEach(note);
    return listed;
  };
  let isDone = false;
  let stop = (): void => {};
  const followLater = (): void => {
    if (isDone) return;
    const timer = clock.setTimer(RELIST_MS, () => follow().catch(followLater));
    stop = () => timer.cancel();
  };
  const follow = async (): Promise<void> => {
    const { resourceVersion } = await list();
    if (isDone) return;
    stop = client.watch(
      target,
      { resourceVersion },
      {
        onEvents(events) {
          for (const event of events) if (event.type !== 'BOOKMARK') note(event.object);
        },
        onEnd: followLater,
      },
    );
  };
  try {
    await follow();
    await work();
    return {
      pods: (await list()).items as unknown as readonly Pod[],
      newUsersOf: (claim: string): readonly Pod[] =>
        added.filter(({ spec }) => spec.volumes?.some((each) => each.persistentVolumeClaim?.claimName === claim)),
    };
  } finally {
    isDone = true;
    stop();
  }
}

import { conditionOf, isTerminating } from '../../api/shared/pod-state.ts';
import type { Timer } from '../../base/clock.ts';
import { rfc3339 } from '../../base/time.ts';
import { keyOf } from '../../client/meta.ts';
import { NODES, PODS } from '../../client/resources.ts';
import { isStatus } from '../../schema/status.ts';
import { type Controller, type ReconcileResult, Reconciler } from '../framework/controller.ts';
import { deleteObserved } from '../framework/delete-observed.ts';
import type { Node, Pod, Taint } from '../framework/objects.ts';
import type { ControllerOptions } from '../framework/options.ts';
import { toleratedMs } from './tolerations.ts';

const BY_NODE = 'node';
const WORKERS = 8;
/** A remaining wait shorter than this counts as zero, because timers may fire slightly early by the monotonic clock. */
const MOMENT_MS = 1;
/**
 * The pause between evictions of pods with the same name, such as a StatefulSet pod and its replacement. Until the
 * scheduler sees the taint, it can bind each replacement to the same node. Without the pause, the pod would be evicted
 * and recreated in a tight loop.
 */
const PAUSE_MS = 250;

const noExecute = (node: Node | undefined): readonly Taint[] =>
  (node?.spec.taints ?? []).filter(({ effect }) => effect === 'NoExecute');

const REASON = 'DeletionByTaintManager';

function isMarked(pod: Pod): boolean {
  const { status, reason } = conditionOf(pod, 'DisruptionTarget') ?? {};
  return status === 'True' && reason === REASON;
}

/** A pod that was already terminating still gets the condition, which tells clients that its node is lost. */
const isEvicted = (pod: Pod): boolean => isTerminating(pod) && isMarked(pod);

/** Deletes pods that do not tolerate a NoExecute taint on their node, or whose toleration has expired (pkg/controller/nodelifecycle). */
export function createTaintEvictionController({
  client,
  informers,
  clock,
  events,
  hooks,
}: ControllerOptions): Controller {
  const pods = informers.informer<Pod>(PODS);
  const nodes = informers.informer<Node>(NODES);
  pods.addIndex(BY_NODE, (pod) => (pod.spec.nodeName === undefined ? [] : [pod.spec.nodeName]));
  const recorder = events.recorder({ component: 'taint-eviction-controller' });
  const pending = new Map<string, { readonly uid: string; readonly timer: Timer }>();
  const justEvicted = new Set<string>();

  /**
   * Asks the API server whether the pod's node has a taint that evicts the pod. The cache may still show a taint that
   * was removed, and trusting it would evict each replacement pod as soon as the pod was scheduled to that node.
   *
   * The caller need not retry after a false result. When the cache catches up, all pods on the node are checked again.
   */
  async function isTaintedFor(pod: Pod): Promise<boolean> {
    try {
      const taints = noExecute(await client.get<Node>(NODES, pod.spec.nodeName ?? ''));
      return taints.length > 0 && Number.isFinite(toleratedMs(pod, taints));
    } catch (error) {
      if (isStatus(error, 'NotFound')) return false;
      throw error;
    }
  }

  async function evict(key: string): Promise<ReconcileResult | undefined> {
    const pod = pods.byKey(key);
    if (pod === undefined || isEvicted(pod)) return undefined;
    if (remainingMs(pod) !== 0) {
      // The pod is no longer due for eviction: the node may have recovered, or its taints may have changed.
      consider(pod);
      return undefined;
    }
    if (justEvicted.has(key)) return { requeueAfterMs: PAUSE_MS };
    if (!(await isTaintedFor(pod))) return undefined;
    const target = { ...PODS, namespace: pod.metadata.namespace! };
    recorder.event(pod, 'Normal', 'TaintManagerEviction', `Marking for deletion Pod ${key}`);
    try {
      if (!isMarked(pod)) {
        const condition = {
          type: 'DisruptionTarget',
          status: 'True',
          reason: REASON,
          message: 'Taint manager: deleting due to NoExecute taint',
          lastTransitionTime: rfc3339(clock.now()),
        };
        await client.patch(
          target,
          pod.metadata.name ?? '',
          'strategic',
          { metadata: { uid: pod.metadata.uid }, status: { conditions: [condition] } },
          'status',
        );
      }
      if (isTerminating(pod)) return undefined;
      await deleteObserved(client, target, pod);
      justEvicted.add(key);
      clock.setTimer(PAUSE_MS, () => justEvicted.delete(key));
    } catch (error) {
      if (!isStatus(error, 'NotFound')) throw error;
    }
    return undefined;
  }

  const since = new Map<string, number>();
  const taintsOf = (pod: Pod): readonly Taint[] => noExecute(nodes.get(undefined, pod.spec.nodeName ?? ''));

  function remainingMs(pod: Pod): number {
    const taints = taintsOf(pod);
    if (taints.length === 0) return Number.POSITIVE_INFINITY;
    const first = since.get(keyOf(pod)) ?? clock.monotonic();
    const left = toleratedMs(pod, taints) - (clock.monotonic() - first);
    return left < MOMENT_MS ? 0 : left;
  }

  function cancel(key: string, pod: Pod | null): void {
    since.delete(key);
    const waiting = pending.get(key);
    if (waiting === undefined) return;
    waiting.timer.cancel();
    pending.delete(key);
    if (pod !== null) recorder.event(pod, 'Normal', 'TaintManagerEviction', `Cancelling deletion of Pod ${key}`);
  }

  function consider(pod: Pod): void {
    const key = keyOf(pod);
    if (isEvicted(pod)) return;
    if (taintsOf(pod).length === 0) {
      cancel(key, pod);
      return;
    }
    if (!since.has(key)) since.set(key, clock.monotonic());
    const wait = remainingMs(pod);
    if (wait === 0) reconciler.queue.add(key);
    else if (Number.isFinite(wait) && pending.get(key)?.uid !== pod.metadata.uid) {
      pending.get(key)?.timer.cancel();
      const timer = clock.setTimer(wait, () => {
        pending.delete(key);
        reconciler.queue.add(key);
      });
      pending.set(key, { uid: pod.metadata.uid ?? '', timer });
    }
  }

  const reconciler = new Reconciler({
    name: 'taint-eviction',
    clock,
    workers: WORKERS,
    informers: [pods, nodes],
    reconcile: evict,
    hooks,
  });
  const considerAll = (node: Node) => pods.byIndex(BY_NODE, node.metadata.name ?? '').forEach(consider);
  nodes.on({
    add: considerAll,
    update: (node, previous) => (node.spec.taints === previous.spec.taints ? undefined : considerAll(node)),
  });
  pods.on({
    add: (pod) => pod.spec.nodeName !== undefined && consider(pod),
    update: (pod, previous) => {
      if (pod.spec.nodeName !== previous.spec.nodeName || pod.spec.tolerations !== previous.spec.tolerations)
        consider(pod);
    },
    delete: (pod) => cancel(keyOf(pod), null),
  });
  return reconciler;
}

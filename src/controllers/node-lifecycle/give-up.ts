import { GIVEN_UP, isFencedPod, isGivenUp, promiseOf, SELF_FENCED } from '../../api/shared/self-fencing.ts';
import type { Timer } from '../../base/clock.ts';
import { rfc3339 } from '../../base/time.ts';
import { LEASES, NODES, PODS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import { isStatus } from '../../schema/status.ts';
import { type Controller, type ReconcileResult, Reconciler } from '../framework/controller.ts';
import type { Node, Pod } from '../framework/objects.ts';
import type { ControllerOptions } from '../framework/options.ts';
import { readyStatus } from './health.ts';

/**
 * A safety margin for clock drift. If a node promises to stop its StatefulSet pods within 40 s of its last Lease
 * renewal, the controller waits 50 s.
 */
const MARGIN = 0.25;
/** Recheck interval while a node is fenced and has not returned, or while no node is Ready. */
const RECHECK_MS = 20_000;
const NODE_LEASES = { ...LEASES, namespace: 'kube-node-lease' };
const BY_NODE = 'node';

/**
 * Replaces the StatefulSet pods of an unresponsive self-fencing node. Such a node declares a deadline in its Lease. If
 * the node cannot renew the Lease, it stops its StatefulSet pods by that deadline. This controller waits until the
 * deadline has passed, annotates the Lease with GIVEN_UP, and deletes the pods so that they can run elsewhere.
 *
 * If the node's renewal races with the annotation, the first write to the Lease wins. The protocol needs no
 * synchronized clocks, and is safe with any number of controller instances. See docs/self-fencing.md.
 */
export function createNodeGiveUpController(options: ControllerOptions): Controller {
  const { client, informers, clock, events, hooks } = options;
  const pods = informers.informer<Pod>(PODS);
  const nodes = informers.informer<Node>(NODES);
  const leases = informers.informer(LEASES);
  pods.addIndex(BY_NODE, (pod) => (pod.spec.nodeName === undefined ? [] : [pod.spec.nodeName]));
  const recorder = events.recorder({ component: 'node-controller' });
  /** Per node: the last observed lease revision, and the time by which the node is certain to have fenced itself. */
  const due = new Map<string, { readonly revision: string; readonly at: number; readonly timer: Timer }>();

  function onLease(lease: KubeObject): void {
    const { namespace, name = '', resourceVersion = '' } = lease.metadata;
    if (namespace !== NODE_LEASES.namespace) return;
    due.get(name)?.timer.cancel();
    due.delete(name);
    const promise = promiseOf(lease);
    if (isGivenUp(lease)) reconciler.queue.add(name);
    else if (promise !== null) {
      const wait = promise * (1 + MARGIN);
      const timer = clock.setTimer(wait, () => reconciler.queue.add(name));
      due.set(name, { revision: resourceVersion, at: clock.monotonic() + wait, timer });
    }
    if (isTainted(nodes.get(undefined, name))) reconciler.queue.add(name);
  }

  async function reconcile(name: string): Promise<ReconcileResult | undefined> {
    const node = nodes.get(undefined, name);
    if (node === undefined) return undefined;
    // Read from the server: the cache may not show a recent lease renewal.
    const lease = await current(name);
    if (lease === null) return undefined;
    if (isGivenUp(lease)) return giveUp(node);
    if (isTainted(node)) await taint(node, false);
    const silent = due.get(name);
    if (silent === undefined || silent.revision !== lease.metadata.resourceVersion) return undefined;
    // Check the deadline again, because the requeue timer may fire a fraction of a millisecond early.
    const leftMs = silent.at - clock.monotonic();
    if (leftMs > 0) return { requeueAfterMs: Math.max(1, leftMs) };
    // If no node is Ready, assume that the fault is in the control plane rather than in the nodes, and keep the pods.
    if (!nodes.list().some((other) => readyStatus(other) === 'True')) return { requeueAfterMs: RECHECK_MS };
    const annotations = { ...lease.metadata.annotations, [GIVEN_UP]: rfc3339(clock.now()) };
    try {
      await client.update(NODE_LEASES, { ...lease, metadata: { ...lease.metadata, annotations } });
    } catch (error) {
      // The Lease changed after it was read, for example because the node renewed it. Do not delete any pods.
      if (isStatus(error, 'Conflict') || isStatus(error, 'NotFound')) return undefined;
      throw error;
    }
    recorder.event(
      node,
      'Warning',
      'NodeGivenUp',
      `Node ${name} is unresponsive and has fenced itself; deleting its StatefulSet pods`,
    );
    return giveUp(node);
  }

  async function current(name: string): Promise<KubeObject | null> {
    try {
      return await client.get<KubeObject>(NODE_LEASES, name);
    } catch (error) {
      if (isStatus(error, 'NotFound')) return null;
      throw error;
    }
  }

  async function giveUp(node: Node): Promise<ReconcileResult> {
    if (!isTainted(node)) await taint(node, true);
    const name = node.metadata.name ?? '';
    for (const pod of pods.byIndex(BY_NODE, name)) if (isFencedPod(pod)) await remove(pod, name);
    return { requeueAfterMs: RECHECK_MS };
  }

  /**
   * Force-deletes a pod of a fenced node, in three steps: read the pod, check that the node's Lease still has the
   * GIVEN_UP annotation, and delete the pod with the resourceVersion that was read as a precondition.
   *
   * This is safe even if the node returns between the check and the delete. A returning node starts a pod only if the
   * Pod object was written after the node's return, and such a write would make the precondition fail.
   */
  async function remove({ metadata }: Pod, node: string): Promise<void> {
    const target = { ...PODS, namespace: metadata.namespace! };
    try {
      const { metadata: now } = await client.get<Pod>(target, metadata.name ?? '');
      const lease = await current(node);
      if (now.uid !== metadata.uid || lease === null || !isGivenUp(lease)) return;
      const preconditions = { uid: now.uid!, resourceVersion: now.resourceVersion! };
      await client.delete(target, metadata.name ?? '', { gracePeriodSeconds: 0, preconditions });
    } catch (error) {
      if (!isStatus(error, 'NotFound')) throw error;
    }
  }

  /**
   * Adds or removes the node's self-fenced taint. The taint informs users, the scheduler and the attach/detach
   * controller. Fencing decisions are based on the node's Lease, never on the taint.
   */
  async function taint(node: Node, on: boolean): Promise<void> {
    const others = (node.spec.taints ?? []).filter(({ key }) => key !== SELF_FENCED);
    const taints = on
      ? [...others, { key: SELF_FENCED, effect: 'NoSchedule', timeAdded: rfc3339(clock.now()) }]
      : others;
    await client.update<Node>(NODES, { ...node, spec: { ...node.spec, taints } });
  }

  const reconciler = new Reconciler({
    name: 'node-give-up',
    clock,
    workers: 2,
    informers: [pods, nodes, leases],
    reconcile,
    hooks,
  });
  const forget = ({ metadata }: KubeObject): void => {
    if (metadata.namespace !== NODE_LEASES.namespace) return;
    due.get(metadata.name ?? '')?.timer.cancel();
    due.delete(metadata.name ?? '');
  };
  leases.on({ add: onLease, update: onLease, delete: forget });
  return {
    name: reconciler.name,
    start: () => reconciler.start(),
    stop() {
      for (const { timer } of due.values()) timer.cancel();
      reconciler.stop();
    },
  };
}

const isTainted = (node: Node | undefined): boolean => (node?.spec.taints ?? []).some(({ key }) => key === SELF_FENCED);

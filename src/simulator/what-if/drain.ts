import { NODES, PODS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import { StatusError } from '../../schema/status.ts';
import { present } from '../operations/lookup.ts';
import type { World } from '../world/world.ts';

/** The same intervals as `kubectl drain`. */
const RETRY_MS = 5_000;
const POLL_MS = 1_000;

export interface Drained {
  /** Pods that are gone, in the order in which they were seen to disappear. */
  readonly evicted: readonly string[];
  /** Pods whose eviction was refused, with the API server's last response. */
  readonly refused: readonly Refusal[];
  /** Pods whose eviction was accepted but that still exist. */
  readonly left: readonly string[];
}

export interface Refusal {
  readonly pod: string;
  /** The API server's message. */
  readonly why: string;
  /** The PodDisruptionBudget named in the response, or '' if there was none. */
  readonly budget: string;
}

type OnRefusal = (pod: KubeObject, error: Error) => void;

const nameOf = ({ metadata }: KubeObject): string => `${metadata.namespace}/${metadata.name}`;

function podsOn(world: World, node: string): readonly KubeObject[] {
  return present(world, 'core/pods').filter(
    ({ spec, metadata }) =>
      spec?.nodeName === node && !metadata.ownerReferences?.some(({ kind }) => kind === 'DaemonSet'),
  );
}

/**
 * Cordons a node and evicts its pods. Refused evictions are retried every 5 s. Returns when the node is empty, when the
 * timeout expires, or when `stopped` returns true.
 */
export async function drain(
  world: World,
  node: string,
  timeoutMs: number,
  stopped: () => boolean,
  onRefusal: OnRefusal,
): Promise<Drained> {
  const { clock, client } = world;
  await client.patch(NODES, node, 'merge', { spec: { unschedulable: true } });
  const evicted: string[] = [];
  const refused = new Map<string, Refusal>();
  const deadlineMs = clock.monotonic() + timeoutMs;
  let uids = new Map(podsOn(world, node).map((pod) => [pod.metadata.uid, nameOf(pod)]));
  let nextMs = 0;
  for (;;) {
    const left = podsOn(world, node).filter(({ metadata }) => uids.has(metadata.uid));
    for (const [uid, pod] of uids) if (!left.some(({ metadata }) => metadata.uid === uid)) evicted.push(pod);
    uids = new Map(left.map((pod) => [pod.metadata.uid, nameOf(pod)]));
    if (uids.size === 0 || clock.monotonic() >= deadlineMs || stopped()) break;
    if (clock.monotonic() >= nextMs) {
      nextMs = clock.monotonic() + RETRY_MS;
      for (const pod of left)
        if (pod.metadata.deletionTimestamp === undefined) await evict(world, pod, refused, onRefusal);
    }
    await new Promise<void>((resolve) => clock.setTimer(POLL_MS, resolve));
  }
  const left = [...uids.values()];
  return {
    evicted,
    refused: [...refused.values()].filter(({ pod }) => left.includes(pod)),
    left: left.filter((pod) => !refused.has(pod)),
  };
}

async function evict(
  world: World,
  pod: KubeObject,
  refused: Map<string, Refusal>,
  onRefusal: OnRefusal,
): Promise<void> {
  const { namespace = '', name = '' } = pod.metadata;
  const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name, namespace } };
  try {
    await world.client.createSub({ ...PODS, namespace }, name, 'eviction', eviction);
    refused.delete(nameOf(pod));
  } catch (error) {
    if (!(error instanceof StatusError)) throw error;
    if (error.reason === 'NotFound') return;
    onRefusal(pod, error);
    const [first] = error.status.details?.causes ?? [];
    // A DataPolicy's cause is already part of the error message.
    const cause = first?.reason === 'DataPolicy' ? '' : (first?.message ?? '');
    const budget = /disruption budget (\S+)/.exec(cause)?.[1] ?? '';
    refused.set(nameOf(pod), { pod: nameOf(pod), why: `${error.message} ${cause}`.trim(), budget });
  }
}

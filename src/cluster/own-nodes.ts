import { cpus, totalmem } from 'node:os';
import { SELF_FENCING } from '../api/shared/self-fencing.ts';
import type { EventBroadcaster } from '../client/events.ts';
import type { NodeProfile } from '../node/node-object.ts';
import type { KubeObject } from '../schema/object.ts';
import { growHeapSlowly } from './heap.ts';
import { NodeFailures } from './node-failures.ts';
import type { ClusterOptions } from './options.ts';
import type { ClusterNetwork } from './pod-network.ts';
import type { ProcessNodesOptions } from './process-nodes.ts';

interface OwnNodesOptions extends ProcessNodesOptions {
  /** The pod network, or null if the cluster runs no real pods. */
  readonly network: ClusterNetwork | null;
  readonly events: EventBroadcaster;
  /** Cuts a real node's power, and resolves with a description. Null for simulated nodes. */
  readonly cutPower: ((node: string) => Promise<string>) | null;
  /** Called when a node cannot be put into the state that its annotation requests. */
  readonly onError?: (part: string, node: string, error: unknown) => void;
}

const nodeName = (index: number): string => `node-${index + 1}`;

const OWN_RUNTIME = /^perdure-/;

/** Returns a warning if an earlier start created more than `count` nodes. Otherwise returns null. */
export function leftoverNodesWarning(nodes: readonly KubeObject[], count: number): string | null {
  const own = new Set(Array.from({ length: count }, (_, index) => nodeName(index)));
  const left = nodes
    .filter(({ status }) => OWN_RUNTIME.test(status?.nodeInfo?.containerRuntimeVersion ?? ''))
    .map(({ metadata }) => metadata.name ?? '')
    .filter((name) => /^node-\d+$/.test(name) && !own.has(name))
    .sort((a, b) => indexOf(a) - indexOf(b));
  if (left.length === 0) return null;
  const one = left.length === 1;
  return (
    `${left.join(', ')} from an earlier start ${one ? 'is' : 'are'} not running, so pods on ${one ? 'it' : 'them'} cannot start. ` +
    `Start with --nodes ${indexOf(left.at(-1)!)} to bring ${one ? 'it' : 'them'} back, or remove ${one ? 'it' : 'them'} permanently: ` +
    `kubectl delete node ${left.join(' ')}`
  );
}

const indexOf = (name: string): number => Number(name.slice('node-'.length));

/** The name, zone label and annotations of a built-in node. */
export function nodeLabels(
  options: ClusterOptions,
  index: number,
): Pick<NodeProfile, 'name' | 'labels' | 'annotations'> {
  const zone = options.zones.length === 0 ? undefined : options.zones[index % options.zones.length];
  return {
    name: nodeName(index),
    labels: zone === undefined ? {} : { 'topology.kubernetes.io/zone': zone },
    ...(options.selfFencing ? { annotations: { [SELF_FENCING]: 'true' } } : {}),
  };
}

/** The capacity of one node. The host's CPUs and memory are not divided: every node reports all of them. */
function hostCapacity(): Readonly<Record<string, string>> {
  return { cpu: String(cpus().length), memory: `${Math.floor(totalmem() / 1024)}Ki`, pods: '110' };
}

/** With at least this many nodes, V8 is told to grow its heap slowly, because the pod objects may take gigabytes. */
const MANY_NODES = 1_000;

/** Starts the agent of one node; resolves once it is registered. */
type Launch = (index: number) => Promise<unknown>;

async function launcher(parts: OwnNodesOptions): Promise<Launch> {
  const { options, manager, network } = parts;
  if (network === null) return (index) => manager.addSimulated(nodeLabels(options, index));
  const { processNodes } = await import('./process-nodes.ts');
  const capacity = hostCapacity();
  return processNodes(parts, network.pods, (index) => ({ ...nodeLabels(options, index), capacity }));
}

/**
 * Starts the agents of the built-in nodes. Real nodes share the image catalog and the pod network.
 *
 * Returns the `NodeFailures` that acts on the nodes' failure annotations, or null if there are no nodes. At shutdown,
 * stop that object before stopping the agents.
 */
export async function startOwnNodes(parts: OwnNodesOptions): Promise<NodeFailures | null> {
  const { options, manager, informers, events, network, onError } = parts;
  if (options.nodes === 0) return null;
  if (options.nodes >= MANY_NODES) growHeapSlowly();
  const launch = await launcher(parts);
  const names = Array.from({ length: options.nodes }, (_, index) => nodeName(index));
  const failures = new NodeFailures({
    manager,
    informers,
    recorder: events.recorder({ component: 'perdure' }),
    ...(parts.cutPower === null ? {} : { cutPower: parts.cutPower }),
    launch: (name) => launch(names.indexOf(name)),
    onError: (node, error) => onError?.('node-failures', node, error),
  });
  if (network === null) await Promise.all(names.map((name) => failures.start(name)));
  else for (const name of names) await failures.start(name);
  return failures;
}

import { rfc3339 } from '../base/time.ts';
import type { KubeObject } from '../schema/object.ts';
import type { PressureType } from './pressure/thresholds.ts';
import type { Runtime } from './runtimes/runtime.ts';

export interface NodeProfile {
  readonly name: string;
  readonly labels?: Readonly<Record<string, string>>;
  readonly annotations?: Readonly<Record<string, string>>;
  readonly taints?: readonly { readonly key: string; readonly value?: string; readonly effect: string }[];
  /** Quantities by resource. Omitted resources default to those of a large host. */
  readonly capacity?: Readonly<Record<string, string>>;
  readonly allocatable?: Readonly<Record<string, string>>;
  readonly addresses: readonly string[];
  /** The kubelet port reported in Node status. */
  readonly port?: number;
  readonly machine?: {
    readonly machineId: string;
    readonly bootId: string;
    readonly kernelVersion: string;
    readonly osImage: string;
    readonly os: string;
    readonly architecture: string;
  };
}

const KUBELET_VERSION = 'v1.36.3';
const DEFAULT_NODE_INFO = {
  machineId: '',
  bootId: '',
  kernelVersion: '',
  osImage: 'Perdure simulated node',
  os: 'linux',
  architecture: 'amd64',
};

/** The capacity of a node that specifies none. */
const DEFAULT_CAPACITY: Readonly<Record<string, string>> = {
  cpu: '32',
  'ephemeral-storage': '1Ti',
  memory: '256Gi',
  pods: '110',
};

interface Condition {
  readonly type: string;
  readonly status: string;
  readonly reason: string;
  readonly message: string;
}

/** The node state that determines its conditions. */
interface NodeHealth {
  readonly ready: boolean;
  readonly pressure: ReadonlySet<PressureType>;
}

const DEFAULT_HEALTH: NodeHealth = { ready: true, pressure: new Set() };

/** The unhealthy form of each condition. */
const UNHEALTHY: Readonly<Record<PressureType | 'Ready', Condition>> = {
  MemoryPressure: {
    type: 'MemoryPressure',
    status: 'True',
    reason: 'KubeletHasInsufficientMemory',
    message: 'kubelet has insufficient memory available',
  },
  DiskPressure: {
    type: 'DiskPressure',
    status: 'True',
    reason: 'KubeletHasDiskPressure',
    message: 'kubelet has disk pressure',
  },
  Ready: { type: 'Ready', status: 'False', reason: 'KubeletNotReady', message: 'node is shutting down' },
};

const HEALTHY: readonly Condition[] = [
  {
    type: 'MemoryPressure',
    status: 'False',
    reason: 'KubeletHasSufficientMemory',
    message: 'kubelet has sufficient memory available',
  },
  {
    type: 'DiskPressure',
    status: 'False',
    reason: 'KubeletHasNoDiskPressure',
    message: 'kubelet has no disk pressure',
  },
  {
    type: 'PIDPressure',
    status: 'False',
    reason: 'KubeletHasSufficientPID',
    message: 'kubelet has sufficient PID available',
  },
  { type: 'Ready', status: 'True', reason: 'KubeletReady', message: 'kubelet is posting ready status' },
];

/** Labels every node carries (pkg/kubelet/nodestatus). */
export function nodeLabels(profile: NodeProfile): Record<string, string> {
  const { os, architecture } = profile.machine ?? DEFAULT_NODE_INFO;
  return {
    'beta.kubernetes.io/arch': architecture,
    'beta.kubernetes.io/os': os,
    'kubernetes.io/arch': architecture,
    'kubernetes.io/hostname': profile.name,
    'kubernetes.io/os': os,
    ...profile.labels,
  };
}

/** The Node object that an agent registers. */
export function newNode(profile: NodeProfile): object {
  return {
    apiVersion: 'v1',
    kind: 'Node',
    metadata: {
      name: profile.name,
      labels: nodeLabels(profile),
      annotations: { 'volumes.kubernetes.io/controller-managed-attach-detach': 'true', ...profile.annotations },
    },
    spec: profile.taints === undefined ? {} : { taints: profile.taints },
  };
}

function conditions(
  runtime: Runtime,
  previous: readonly KubeObject['status'][],
  now: number,
  { ready, pressure }: NodeHealth,
): object[] {
  const time = rfc3339(now);
  const isUnhealthy = (type: string): type is keyof typeof UNHEALTHY =>
    type === 'Ready' ? !ready : (pressure as ReadonlySet<string>).has(type);
  const list: Condition[] = [...runtime.conditions, ...HEALTHY].map((condition) =>
    isUnhealthy(condition.type) ? UNHEALTHY[condition.type] : condition,
  );
  const foreign = previous.filter((before) => !list.some((condition) => condition.type === before.type));
  return [
    ...foreign,
    ...list.map((condition) => {
      const before = previous.find((other) => other.type === condition.type);
      return {
        lastHeartbeatTime: time,
        lastTransitionTime: before?.status === condition.status ? before.lastTransitionTime : time,
        message: condition.message,
        reason: condition.reason,
        status: condition.status,
        type: condition.type,
      };
    }),
  ];
}

/**
 * Extended resources that other clients advertise in the node's status, such as `example.com/dongle`. Their whole
 * capacity is allocatable (kubelet, `pkg/kubelet/nodestatus`).
 */
function extendedResources(capacity: Readonly<Record<string, string>> = {}): Readonly<Record<string, string>> {
  return Object.fromEntries(Object.entries(capacity).filter(([name]) => name.includes('/')));
}

/**
 * Builds the Node status (pkg/kubelet/nodestatus), keeping the fields of `previous` that the agent does not manage.
 * `adopted` means that an API client created the Node, not the agent. That client then controls what is allocatable.
 */
export function nodeStatus(
  profile: NodeProfile,
  runtime: Runtime,
  previous: KubeObject['status'],
  now: number,
  { health = DEFAULT_HEALTH, adopted = false }: { readonly health?: NodeHealth; readonly adopted?: boolean } = {},
): Record<string, unknown> {
  const machine = profile.machine ?? DEFAULT_NODE_INFO;
  const given = previous?.capacity && Object.keys(previous.capacity).length > 0 ? previous.capacity : undefined;
  const capacity =
    profile.capacity === undefined
      ? (given ?? DEFAULT_CAPACITY)
      : { ...extendedResources(given), ...DEFAULT_CAPACITY, ...profile.capacity };
  const givenAllocatable = given === undefined ? undefined : previous.allocatable;
  return {
    ...previous,
    addresses:
      previous?.addresses?.length > 0 && profile.machine === undefined
        ? previous.addresses
        : [
            ...profile.addresses.map((address) => ({ address, type: 'InternalIP' })),
            { address: profile.name, type: 'Hostname' },
          ],
    allocatable: {
      ...(profile.allocatable ?? (profile.capacity === undefined ? givenAllocatable : undefined) ?? capacity),
      ...(adopted ? {} : extendedResources(capacity)),
    },
    capacity,
    conditions: conditions(runtime, previous?.conditions ?? [], now, health),
    daemonEndpoints: { kubeletEndpoint: { Port: profile.port ?? 10250 } },
    ...(runtime.images === undefined ? {} : { images: runtime.images() }),
    nodeInfo: {
      architecture: machine.architecture,
      bootID: machine.bootId,
      containerRuntimeVersion: runtime.version,
      kernelVersion: machine.kernelVersion,
      kubeProxyVersion: '',
      kubeletVersion: KUBELET_VERSION,
      machineID: machine.machineId,
      operatingSystem: machine.os,
      osImage: machine.osImage,
      systemUUID: machine.machineId,
    },
  };
}

// Keeps the copy in a restore test away from everything outside its namespace.
import type { KubeObject } from '../../../schema/object.ts';
import type { Container, StatefulSet } from '../../base/observed.ts';
import { backupMethodOf } from '../../databases/backup-methods.ts';
import { containerFor, type DataProfile } from '../../members/index.ts';
import { MOVER_LABEL } from '../../workload/pods/claims.ts';
import { kindOf, sourceOf, type Volume, volumesOf } from '../../workload/volumes.ts';

export const ISOLATION = 'perdure-restore-test';
/**
 * Traffic to the API server is allowed by port instead of by address. With some network plugins, a rule for the API
 * server's address would not match that traffic.
 */
const API_PORTS = [443, 6443, 8443].map((port) => ({ protocol: 'TCP', port }));
export const DNS_PORTS = ['UDP', 'TCP'].map((protocol) => ({ protocol, port: 53 }));

export function egressPolicy(name: string, podSelector: object | null, egress: readonly object[]): KubeObject {
  return {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: { name },
    spec: { podSelector, policyTypes: ['Egress'], egress },
  };
}

/** Whether the database's members keep their leader state in the Kubernetes API. */
export const needsApi = (profile: DataProfile | undefined): boolean =>
  backupMethodOf(profile)?.stateAnnotations !== undefined;

/**
 * The NetworkPolicies of a restore test. The test's pods can reach each other and DNS, and the API server if the
 * database needs it.
 *
 * The mover pods that fill the volumes may connect anywhere, but the test's pods may not connect to them. probe.ts
 * attempts such a forbidden connection to find out whether the cluster enforces the policies.
 */
export function isolationPolicies(set: StatefulSet, profile: DataProfile | undefined): readonly KubeObject[] {
  const allButMovers = { matchExpressions: [{ key: MOVER_LABEL, operator: 'DoesNotExist' }] };
  const [dns, api] = [{ ports: DNS_PORTS }, { ports: API_PORTS }];
  return [
    egressPolicy(ISOLATION, allButMovers, [{ to: [{ podSelector: allButMovers }] }, dns]),
    ...(needsApi(profile) ? [egressPolicy(`${ISOLATION}-${set.metadata.name}`, set.spec.selector, [api])] : []),
  ];
}

type PodSpec = StatefulSet['spec']['template']['spec'];

interface Confined {
  readonly set: StatefulSet;
  /** The parts of the workload that were removed from the test copy. */
  readonly removed: readonly string[];
}

export const withPod = (set: StatefulSet, spec: PodSpec, metadata = set.spec.template.metadata): StatefulSet => ({
  ...set,
  spec: { ...set.spec, template: { metadata, spec } },
});

/** Host files that configure a program, such as time zones and CAs. */
const SYSTEM_FILES = /^\/(etc|usr|lib|sys)\//;
/**
 * Network annotations to remove. Multus adds interfaces that NetworkPolicies do not cover, and a fixed IP address
 * belongs to the source pod.
 */
const NETWORK_ANNOTATION = /^(k8s\.v1\.cni\.cncf\.io|v1\.multus-cni\.io|cni\.projectcalico\.org)\//;

/**
 * Removes `host` from probes and hooks, so that they go to the pod. The kubelet makes these connections, so no
 * NetworkPolicy would stop them.
 */
const withoutHosts = (container: Container): Container =>
  JSON.parse(
    JSON.stringify(container, (key, value) =>
      key === 'httpGet' || key === 'tcpSocket' ? { ...value, host: undefined } : value,
    ),
  );

/**
 * Removes what a copy would share with the original workload. It drops host namespaces and host ports, and replaces
 * external volumes such as hostPath or NFS with emptyDirs, unless they hold read-only configuration.
 */
export function unshared(set: StatefulSet): Confined {
  const { hostNetwork, hostPID, hostIPC, ...spec } = set.spec.template.spec;
  const { containers, initContainers = [], volumes = [] } = spec;
  const mounts = [...initContainers, ...containers].flatMap(({ volumeMounts = [] }) => volumeMounts);
  const isConfiguration = ({ name, hostPath, csi }: Volume): boolean =>
    (csi !== undefined || (hostPath?.type !== 'Socket' && SYSTEM_FILES.test(hostPath?.path ?? ''))) &&
    (csi?.readOnly === true || mounts.every((mount) => mount.name !== name || mount.readOnly));
  const shared = volumes.filter((volume) => kindOf(set, volume) === 'external' && !isConfiguration(volume));
  const { annotations = {}, ...metadata } = set.spec.template.metadata ?? {};
  const networks = Object.keys(annotations).filter((key) => NETWORK_ANNOTATION.test(key));
  const kept = Object.fromEntries(Object.entries(annotations).filter(([key]) => !networks.includes(key)));
  const unpublished = ({ ports, ...rest }: Container): Container => ({
    ...withoutHosts(rest),
    ...(ports && { ports: ports.map(({ hostPort: _, ...port }) => port) }),
  });
  return {
    set: withPod(
      set,
      {
        ...spec,
        containers: containers.map(unpublished),
        initContainers: initContainers.map(unpublished),
        volumes: volumes.map((volume) => (shared.includes(volume) ? { name: volume.name, emptyDir: {} } : volume)),
      },
      { ...metadata, annotations: kept },
    ),
    removed: [
      ...Object.entries({ hostNetwork, hostPID, hostIPC }).flatMap(([field, isSet]) => (isSet ? field : [])),
      ...networks.map((key) => `the annotation ${key}`),
      ...shared.map((volume) => `the ${sourceOf(volume)} volume ${volume.name}`),
    ],
  };
}

/**
 * Drops the sidecars at the end of a list of init containers. A sidecar is kept only if a regular init container runs
 * after it.
 */
export const neededInitContainers = (all: readonly Container[]): readonly Container[] =>
  all.slice(0, all.findLastIndex(({ restartPolicy }) => restartPolicy !== 'Always') + 1);

function keeping(set: StatefulSet, isKept: (container: Container, isSidecar: boolean) => boolean): Confined {
  const { spec } = set.spec.template;
  const { initContainers: inits = [] } = spec;
  const initContainers = inits.filter((each) => isKept(each, each.restartPolicy === 'Always'));
  const containers = spec.containers.filter((each) => isKept(each, true));
  const removed = [...inits, ...spec.containers].filter((each) => ![...initContainers, ...containers].includes(each));
  return {
    set: withPod(set, { ...spec, initContainers, containers }),
    removed: removed.map(({ name }) => `container ${name}`),
  };
}

const writtenBy = (set: StatefulSet, { volumeMounts = [] }: Container): readonly Volume[] =>
  volumesOf(set, '').filter(
    (volume) =>
      kindOf(set, volume) !== 'api' && volumeMounts.some(({ name, readOnly }) => name === volume.name && !readOnly),
  );

export function isWritten(set: StatefulSet, { name }: Volume): boolean {
  const { containers, initContainers = [] } = set.spec.template.spec;
  return [...initContainers, ...containers].some((each) => writtenBy(set, each).some((volume) => volume.name === name));
}

/**
 * Whether an init container can write to a volume. If not, it is assumed to do no more than wait for or notify another
 * service.
 */
const prepares = (set: StatefulSet, init: Container): boolean =>
  writtenBy(set, init).length > 0 || init.volumeDevices !== undefined;

/** Keeps the database's container and those that can supply it with files, such as configuration or certificates. */
export function withoutBystanders(set: StatefulSet, profile: DataProfile): Confined {
  const database = containerFor(set, profile)!;
  const isSupply = (volume: Volume): boolean =>
    kindOf(set, volume) === 'scratch' && (database.volumeMounts ?? []).some(({ name }) => name === volume.name);
  return keeping(
    set,
    (each, isSidecar) => each === database || (isSidecar ? writtenBy(set, each).some(isSupply) : prepares(set, each)),
  );
}

/** Removes all sidecars and lifecycle hooks. Keeps the init containers that prepare the database's volumes. */
export function databaseOnly(whole: StatefulSet, profile: DataProfile): Confined {
  const { lifecycle, ...database } = containerFor(whole, profile)!;
  const { set, removed } = keeping(whole, (each, isSidecar) =>
    isSidecar ? each.name === database.name : prepares(whole, each),
  );
  return {
    set: withPod(set, { ...set.spec.template.spec, containers: [database] }),
    removed: [...removed, ...(lifecycle ? ['lifecycle hooks'] : [])],
  };
}

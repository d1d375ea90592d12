// Keeps the copy in a restore test away from everything outside its namespace.
import { NODES } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import type { Context } from '../../base/context.ts';
import type { Condition, Container, StatefulSet } from '../../base/observed.ts';
import { containerFor, type DataProfile } from '../../members/index.ts';
import { unlessForbidden } from '../manifests.ts';
import { MOVER_LABEL } from '../pods/claims.ts';
import { kindOf, sourceOf, type Volume } from '../proof/volumes.ts';

const ISOLATION = 'perdure-restore-test';
/** Network plugins differ in whether an address rule matches the API server, so it is allowed by port. */
const API_PORTS = [443, 6443, 8443];

function egressPolicy(name: string, podSelector: object | null, egress: readonly object[]): KubeObject {
  return {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: { name },
    spec: { podSelector, policyTypes: ['Egress'], egress },
  };
}

/** Its members keep their leader state in Kubernetes. */
export const needsApi = (profile: DataProfile | undefined): boolean => profile?.backup?.stateAnnotations !== undefined;

/** The pods reach only each other and DNS, and the API server if they need it. */
export function isolationPolicies(set: StatefulSet, profile: DataProfile | undefined): readonly KubeObject[] {
  const allButMovers = { matchExpressions: [{ key: MOVER_LABEL, operator: 'DoesNotExist' }] };
  const dns = { ports: ['UDP', 'TCP'].map((protocol) => ({ protocol, port: 53 })) };
  const api = { ports: API_PORTS.map((port) => ({ protocol: 'TCP', port })) };
  return [
    egressPolicy(ISOLATION, allButMovers, [{ to: [{ podSelector: {} }] }, dns]),
    ...(needsApi(profile) ? [egressPolicy(`${ISOLATION}-${set.metadata.name}`, set.spec.selector, [api])] : []),
  ];
}

/** Null if that is unknown. Only Perdure's nodes report it. */
export async function enforcesPolicies({ client }: Context): Promise<boolean | null> {
  const items = (await client.list<KubeObject>(NODES).catch(unlessForbidden))?.items ?? [];
  const reported = items.map(
    ({ status }) => status?.conditions?.find(({ type }: Condition) => type === 'NetworkPolicyEnforced')?.status,
  );
  if (reported.includes('False')) return false;
  return reported.length > 0 && reported.every((status) => status === 'True') ? true : null;
}

type PodSpec = StatefulSet['spec']['template']['spec'];

interface Confined {
  readonly set: StatefulSet;
  /** What the copy runs without. */
  readonly removed: readonly string[];
}

const withPod = (set: StatefulSet, spec: PodSpec): StatefulSet => ({
  ...set,
  spec: { ...set.spec, template: { ...set.spec.template, spec } },
});

/** Without the host's namespaces and ports, and with an emptyDir for each outside volume that it could write to. */
export function unshared(set: StatefulSet): Confined {
  const { hostNetwork, hostPID, hostIPC, ...spec } = set.spec.template.spec;
  const { containers, initContainers = [], volumes = [] } = spec;
  const mounts = [...initContainers, ...containers].flatMap(({ volumeMounts = [] }) => volumeMounts);
  const isWritable = ({ name, hostPath, csi, nfs }: Volume): boolean =>
    hostPath?.type === 'Socket' ||
    (!(csi ?? nfs)?.readOnly && mounts.some((mount) => mount.name === name && !mount.readOnly));
  const shared = volumes.filter((volume) => kindOf(set, volume) === 'external' && isWritable(volume));
  const unpublished = ({ ports, ...rest }: Container): Container => ({
    ...rest,
    ...(ports && { ports: ports.map(({ hostPort: _, ...port }) => port) }),
  });
  return {
    set: withPod(set, {
      ...spec,
      containers: containers.map(unpublished),
      initContainers: initContainers.map(unpublished),
      volumes: volumes.map((volume) => (shared.includes(volume) ? { name: volume.name, emptyDir: {} } : volume)),
    }),
    removed: [
      ...Object.entries({ hostNetwork, hostPID, hostIPC }).flatMap(([field, isSet]) => (isSet ? field : [])),
      ...shared.map((volume) => `the ${sourceOf(volume)} volume ${volume.name}`),
    ],
  };
}

/** A sidecar is needed only if an init container comes after it. */
export const neededInitContainers = (all: readonly Container[]): readonly Container[] =>
  all.slice(0, all.findLastIndex(({ restartPolicy }) => restartPolicy !== 'Always') + 1);

/** Without sidecars and lifecycle hooks. Init containers stay, because they configure the database. */
export function databaseOnly(set: StatefulSet, profile: DataProfile | undefined): Confined {
  const { spec } = set.spec.template;
  const { lifecycle, ...database } = containerFor(set, profile)!;
  const initContainers = [...neededInitContainers(spec.initContainers ?? [])];
  const sidecars = [...(spec.initContainers ?? []).slice(initContainers.length), ...spec.containers].filter(
    ({ name }) => name !== database.name,
  );
  return {
    set: withPod(set, { ...spec, initContainers, containers: [database] }),
    removed: [...sidecars.map(({ name }) => `container ${name}`), ...(lifecycle ? ['lifecycle hooks'] : [])],
  };
}

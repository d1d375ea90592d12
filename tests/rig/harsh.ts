// The conditions of production that tests of operations run in, unless they say why not.

import { noLoopDevices } from './host/loop-devices.ts';

/** For each condition that a test does without, the reason. */
export interface Excuses {
  /** New volumes belong to root, and contain lost+found. If the host allows loop devices, they have their claim's size. */
  readonly disks?: string;
  /** The namespace enforces the `restricted` Pod Security Standard, so its workloads run as another user than root. */
  readonly restricted?: string;
  /** A ResourceQuota leaves room for one small pod, and for one kept and one new volume of each claim. */
  readonly quota?: string;
  /** NetworkPolicies allow only DNS, traffic among a workload's members, and clients. */
  readonly network?: string;
  /** The store serves TLS from a CA that no host trusts. */
  readonly privateCa?: string;
  /** A client writes all the time. */
  readonly writer?: string;
}

/** For `perdure up`. */
export const layoutFlag = ({ disks }: Excuses = {}): string => `--volume-layout=${disks ? 'open' : 'disk'}`;

/** For `perdure up`: the layout, and a size where the host allows one. */
export const diskFlags = (excuses: Excuses = {}): string[] => [
  layoutFlag(excuses),
  ...(excuses.disks || noLoopDevices() !== null ? [] : ['--loop-volumes']),
];

/** The label of the namespaces and pods that may reach the workloads. */
export const CLIENTS = { 'test.perdure.dev/clients': 'true' };
export const QUOTA = 'tight';
const USER = 999;
const CONTAINER_MEBIBYTES = 1024;
const SPARE_MEBIBYTES = 384;

const isWorkload = ({ kind }): boolean => kind === 'StatefulSet' || kind === 'Deployment';
const object = (apiVersion: string, kind: string, name: string, spec: object) => ({
  apiVersion,
  kind,
  metadata: { name },
  spec,
});

/** A copy of a pod's spec that meets the `restricted` standard. It keeps the user that the spec names. */
export function restrictedPod(podSpec) {
  const spec = structuredClone(podSpec);
  spec.securityContext = {
    ...{ runAsNonRoot: true, runAsUser: USER, runAsGroup: USER, fsGroup: USER },
    seccompProfile: { type: 'RuntimeDefault' },
    ...spec.securityContext,
  };
  for (const each of [...spec.containers, ...(spec.initContainers ?? [])])
    each.securityContext = {
      allowPrivilegeEscalation: false,
      capabilities: { drop: ['ALL'] },
      ...each.securityContext,
    };
  return spec;
}

function restricted(workload) {
  const copy = structuredClone(workload);
  copy.spec.template.spec = restrictedPod(copy.spec.template.spec);
  return copy;
}

/** The quota for these workloads and pods, with a memory limit of `mebibytes` for each container. */
export function quotaLimits(objects, mebibytes: number, pods = []): Record<string, string> {
  const specs = [...objects.filter(isWorkload).map(({ spec }) => spec), ...pods.map((template) => ({ template }))];
  const sum = (each): number => specs.reduce((total, spec) => total + (spec.replicas ?? 1) * each(spec), 0);
  const memory = mebibytes * sum(({ template }) => template.spec.containers.length);
  const claims =
    sum(({ volumeClaimTemplates = [] }) => volumeClaimTemplates.length) +
    objects.filter(({ kind }) => kind === 'PersistentVolumeClaim').length;
  return {
    pods: `${sum(() => 1) + 1}`,
    persistentvolumeclaims: `${3 * claims}`,
    'limits.memory': `${memory + SPARE_MEBIBYTES}Mi`,
  };
}

function quotaFor(objects, mebibytes: number) {
  const defaults = { default: { memory: `${mebibytes}Mi` }, defaultRequest: { memory: '64Mi' } };
  return [
    object('v1', 'LimitRange', 'defaults', { limits: [{ type: 'Container', ...defaults }] }),
    object('v1', 'ResourceQuota', QUOTA, { hard: quotaLimits(objects, mebibytes) }),
  ];
}

function networkFor(objects) {
  const policy = (name: string, spec: object) => object('networking.k8s.io/v1', 'NetworkPolicy', name, spec);
  const workloads = objects.filter(isWorkload);
  const members = workloads.map(({ spec }) => ({ podSelector: spec.selector }));
  const clients = [
    { namespaceSelector: { matchLabels: CLIENTS } },
    { namespaceSelector: {}, podSelector: { matchLabels: CLIENTS } },
  ];
  const dns = { ports: ['UDP', 'TCP'].map((protocol) => ({ protocol, port: 53 })) };
  return [
    policy('default-deny', { podSelector: {}, policyTypes: ['Ingress', 'Egress'], egress: [dns] }),
    ...workloads.map(({ metadata, spec }) =>
      policy(`allow-${metadata.name}`, {
        podSelector: spec.selector,
        ingress: [{ from: [...members, ...clients] }],
        egress: [{ to: members }],
      }),
    ),
  ];
}

/** A namespace, its rules, and `objects` adapted to them, in the order in which to create them. */
export function harshNamespace(
  name: string,
  objects: readonly object[],
  excuses: Excuses = {},
  labels = {},
  limitMebibytes = CONTAINER_MEBIBYTES,
) {
  const enforced = excuses.restricted ? {} : { 'pod-security.kubernetes.io/enforce': 'restricted' };
  return [
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name, labels: { ...enforced, ...labels } } },
    ...(excuses.quota ? [] : quotaFor(objects, limitMebibytes)),
    ...(excuses.network ? [] : networkFor(objects)),
    ...objects.map((each) => (isWorkload(each) && !excuses.restricted ? restricted(each) : each)),
  ];
}

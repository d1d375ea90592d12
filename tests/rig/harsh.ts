// The conditions of production that tests of operations run in, unless they say why not.

/** For each condition that a test does without, the reason. */
export interface Excuses {
  /** New volumes belong to root, and contain lost+found. */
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

/** The label of the namespaces whose pods may reach the workloads. */
export const CLIENTS = { 'test.perdure.dev/clients': 'true' };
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

function restricted(workload) {
  const copy = structuredClone(workload);
  const { spec } = copy.spec.template;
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
  return copy;
}

function quotaFor(objects) {
  const sum = (each): number =>
    objects.filter(isWorkload).reduce((total, { spec }) => total + (spec.replicas ?? 1) * each(spec), 0);
  const containers = sum(({ template }) => template.spec.containers.length);
  const claims =
    sum(({ volumeClaimTemplates = [] }) => volumeClaimTemplates.length) +
    objects.filter(({ kind }) => kind === 'PersistentVolumeClaim').length;
  const defaults = { default: { memory: `${CONTAINER_MEBIBYTES}Mi` }, defaultRequest: { memory: '64Mi' } };
  return [
    object('v1', 'LimitRange', 'defaults', { limits: [{ type: 'Container', ...defaults }] }),
    object('v1', 'ResourceQuota', 'tight', {
      hard: {
        pods: `${sum(() => 1) + 1}`,
        persistentvolumeclaims: `${3 * claims}`,
        'limits.memory': `${containers * CONTAINER_MEBIBYTES + SPARE_MEBIBYTES}Mi`,
      },
    }),
  ];
}

function networkFor(objects) {
  const policy = (name: string, spec: object) => object('networking.k8s.io/v1', 'NetworkPolicy', name, spec);
  const workloads = objects.filter(isWorkload);
  const members = workloads.map(({ spec }) => ({ podSelector: spec.selector }));
  const dns = { ports: ['UDP', 'TCP'].map((protocol) => ({ protocol, port: 53 })) };
  return [
    policy('default-deny', { podSelector: {}, policyTypes: ['Ingress', 'Egress'], egress: [dns] }),
    ...workloads.map(({ metadata, spec }) =>
      policy(`allow-${metadata.name}`, {
        podSelector: spec.selector,
        ingress: [{ from: [...members, { namespaceSelector: { matchLabels: CLIENTS } }] }],
        egress: [{ to: members }],
      }),
    ),
  ];
}

/** A namespace, its rules, and `objects` adapted to them, in the order in which to create them. */
export function harshNamespace(name: string, objects: readonly object[], excuses: Excuses = {}, labels = {}) {
  const enforced = excuses.restricted ? {} : { 'pod-security.kubernetes.io/enforce': 'restricted' };
  return [
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name, labels: { ...enforced, ...labels } } },
    ...(excuses.quota ? [] : quotaFor(objects)),
    ...(excuses.network ? [] : networkFor(objects)),
    ...objects.map((each) => (isWorkload(each) && !excuses.restricted ? restricted(each) : each)),
  ];
}

import { quantityMilli, quantityValue } from '../../../base/quantity.ts';
import {
  conditions,
  count,
  created,
  deletion,
  labelled,
  type MeasuredKind,
  NOTHING,
  one,
  oneOf,
  resources,
  type Samples,
  seconds,
  truth,
} from './family.ts';

const ROLE = 'node-role.kubernetes.io/';

const NODES: MeasuredKind = {
  group: '',
  plural: 'nodes',
  prefix: 'kube_node_',
  label: 'node',
  families: [
    [
      'info',
      'Information about the node.',
      ({ spec, status }) => {
        const { kernelVersion, osImage, containerRuntimeVersion, kubeletVersion, systemUUID } = status?.nodeInfo ?? {};
        return labelled({
          kernel_version: kernelVersion,
          os_image: osImage,
          container_runtime_version: containerRuntimeVersion,
          kubelet_version: kubeletVersion,
          kubeproxy_version: 'deprecated',
          provider_id: spec?.providerID,
          pod_cidr: spec?.podCIDR,
          system_uuid: systemUUID,
          internal_ip: status?.addresses?.find(({ type }: { type: string }) => type === 'InternalIP')?.address,
        });
      },
    ],
    created,
    deletion,
    [
      'role',
      'Roles of the node.',
      ({ metadata }) =>
        Object.keys(metadata.labels ?? {})
          .filter((name) => name.startsWith(ROLE))
          .flatMap((name) => labelled({ role: name.slice(ROLE.length) })),
    ],
    ['spec_unschedulable', 'Whether the node is unschedulable.', ({ spec }) => truth(spec?.unschedulable)],
    [
      'spec_taint',
      'Taints of the node.',
      ({ spec }) =>
        (spec?.taints ?? []).flatMap(({ key, value, effect }: { key: string; value?: string; effect: string }) =>
          labelled({ key, value, effect }),
        ),
    ],
    ['status_condition', 'Status conditions.', conditions],
    ['status_capacity', 'Total resources of the node.', ({ status }) => resources(status?.capacity)],
    ['status_allocatable', 'Node resources available to pods.', ({ status }) => resources(status?.allocatable)],
  ],
};

const BUDGETS: MeasuredKind = {
  group: 'policy',
  plural: 'poddisruptionbudgets',
  prefix: 'kube_poddisruptionbudget_',
  label: 'poddisruptionbudget',
  families: [
    created,
    ['status_current_healthy', 'Pods that are healthy.', ({ status }) => count(status?.currentHealthy)],
    [
      'status_desired_healthy',
      'Minimum number of healthy pods required.',
      ({ status }) => count(status?.desiredHealthy),
    ],
    [
      'status_pod_disruptions_allowed',
      'Evictions currently allowed.',
      ({ status }) => count(status?.disruptionsAllowed),
    ],
    ['status_expected_pods', 'Expected number of pods.', ({ status }) => count(status?.expectedPods)],
    [
      'status_observed_generation',
      'Generation last observed by the controller.',
      ({ status }) => one(status?.observedGeneration),
    ],
  ],
};

const amount = (resource: string, text: string): number =>
  /(^|\.)cpu$/.test(resource) ? quantityMilli(text) / 1000 : quantityValue(text);

const QUOTAS: MeasuredKind = {
  group: '',
  plural: 'resourcequotas',
  prefix: 'kube_resourcequota',
  label: 'resourcequota',
  families: [
    [
      '',
      'Hard limits and usage of the quota.',
      ({ status }) =>
        (['hard', 'used'] as const).flatMap((type) =>
          Object.entries((status?.[type] ?? {}) as Record<string, string>).map(([resource, text]): Samples[number] => [
            { resource, type },
            amount(resource, text),
          ]),
        ),
    ],
    ['_created', created[1], created[2]],
  ],
};

const info = (group: string, plural: string, name: string, ...families: MeasuredKind['families']): MeasuredKind => ({
  group,
  plural,
  prefix: `kube_${name}_`,
  label: name,
  families: [...families, created],
});

const known = ['info', 'Information about the object; always 1.', () => labelled({})] as const;

/** The metric definitions for all exported kinds except workloads, pods and storage. */
export const CLUSTER: readonly MeasuredKind[] = [
  NODES,
  BUDGETS,
  QUOTAS,
  info(
    '',
    'namespaces',
    'namespace',
    [
      'status_phase',
      'Phase of the namespace.',
      oneOf('phase', ['Active', 'Terminating'], ({ status }) => status?.phase),
    ],
    ['status_condition', 'Status conditions.', conditions],
  ),
  info(
    '',
    'services',
    'service',
    [
      'info',
      'Addresses of the Service.',
      ({ spec }) =>
        labelled({
          cluster_ip: spec.clusterIP,
          external_name: spec.externalName,
          load_balancer_ip: spec.loadBalancerIP,
        }),
    ],
    [
      'status_load_balancer_ingress',
      'Addresses assigned to the load balancer.',
      ({ status }) =>
        (status?.loadBalancer?.ingress ?? []).flatMap(({ ip, hostname }: Record<string, string>) =>
          labelled({ ip, hostname }),
        ),
    ],
    ['spec_type', 'Type of the object.', ({ spec }) => labelled({ type: spec.type })],
  ),
  info('', 'configmaps', 'configmap', known),
  info('', 'secrets', 'secret', known, ['type', 'Type of the object.', ({ type }) => labelled({ type })]),
  info('', 'serviceaccounts', 'serviceaccount', known),
  info('discovery.k8s.io', 'endpointslices', 'endpointslice', [
    'info',
    'Address type of the EndpointSlice.',
    ({ addressType }) => labelled({ addresstype: addressType }),
  ]),
  info('networking.k8s.io', 'ingresses', 'ingress', [
    'info',
    'Class of the Ingress.',
    ({ spec }) => labelled({ ingressclass: spec.ingressClassName ?? '_default' }),
  ]),
  info(
    'networking.k8s.io',
    'networkpolicies',
    'networkpolicy',
    ['spec_ingress_rules', 'Number of ingress rules.', ({ spec }) => count(spec.ingress?.length)],
    ['spec_egress_rules', 'Number of egress rules.', ({ spec }) => count(spec.egress?.length)],
  ),
  {
    group: 'coordination.k8s.io',
    plural: 'leases',
    prefix: 'kube_lease_',
    label: 'lease',
    families: [
      [
        'owner',
        'Holder of the Lease.',
        ({ spec }) => (spec.holderIdentity ? labelled({ lease_holder: spec.holderIdentity }) : NOTHING),
      ],
      ['renew_time', 'Last renewal time, in seconds since the epoch.', ({ spec }) => seconds(spec.renewTime)],
    ],
  },
];

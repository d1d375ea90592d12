// Builds the operator's objects by applying the chart values to the example manifests. tests/packaging/chart.test.ts
// checks that the result matches what the Helm chart renders.

import MANIFESTS from '../../../../examples/operator/operator.yaml?raw' with { type: 'text' };
import type { KubeObject } from '../../../schema/object.ts';
import { parseDocuments } from '../../backup/documents.ts';
import { containerCommand } from '../../schedules/loaded-package.ts';
import { WORKLOAD_ROLE } from '../../workload/operator-access.ts';
import { WEBHOOK, type Webhook } from '../configuration.ts';
import { FAIL_CLOSED_ANNOTATION, WORKLOADS_WEBHOOK } from '../fail-closed.ts';
import { byName } from '../scope.ts';
import { clusterBinding } from './access.ts';
import { growthPermissions, growthRules, RESIZE_WEBHOOK } from './growth.ts';
import { METRICS_PORT, monitoringObjects } from './monitoring.ts';
import { binding, serviceAccount } from './rbac.ts';
import { scaleUpRules } from './scale-up.ts';
import { type OperatorValues, prometheusWords, scopeFor, servesAll } from './values.ts';

/** On the host's network, a new pod may have no node with a free port until an old one has gone. */
const WITHOUT_SURGE = { rollingUpdate: { maxSurge: 0, maxUnavailable: 1 } };
/** How many rules at the end of the workload role only the value `recovery` needs. */
const RECOVERY_RULES = 13;
const VOLUME_ACCESS = 'perdure-rebind-volumes';
const EXCLUSION = 'perdure-operator-excluded';
/** Every pod has 64 MiB there. An emptyDir would make a plain `kubectl drain` refuse the operator's node. */
const SCRATCH = '/dev/shm';

interface OperatorSetup {
  readonly namespace: string;
  readonly values: OperatorValues;
  readonly image: string;
  /** Where the pods download the Perdure package from. Present only if the image contains Node.js but not Perdure. */
  readonly packageReference?: string | undefined;
}

function podTemplate({ metadata, spec }: KubeObject, { image, values, packageReference }: OperatorSetup): object {
  const { metrics, resources, podSecurityContext, imagePullSecrets, priorityClassName, nodeSelector, tolerations } =
    values;
  const { priorityClassName: _, ...common } = spec;
  const [container] = spec.containers;
  const isLoaded = packageReference !== undefined;
  const words = [
    ...['perdure', 'operator', '--webhook', String(values.webhook.port), '--job-image', image],
    ...(metrics ? ['--metrics', String(METRICS_PORT)] : []),
    ...prometheusWords(values).flatMap((word) => ['--prometheus', word]),
    ...(isLoaded ? ['--job-package', packageReference] : []),
  ];
  const placement = Object.entries({ imagePullSecrets, priorityClassName, nodeSelector, tolerations });
  const scraped = { 'prometheus.io/scrape': 'true', 'prometheus.io/port': String(METRICS_PORT) };
  return {
    metadata: { ...metadata, ...(metrics && { annotations: scraped }) },
    spec: {
      ...common,
      securityContext: podSecurityContext,
      ...(values.hostNetwork && { hostNetwork: true, dnsPolicy: 'ClusterFirstWithHostNet' }),
      ...Object.fromEntries(placement.filter(([, value]) => Object.keys(value).length > 0)),
      containers: [
        {
          ...{ ...container, image, resources, command: containerCommand(words, packageReference) },
          ports: [
            { name: 'webhook', containerPort: values.webhook.port },
            ...(metrics ? [{ name: 'metrics', containerPort: METRICS_PORT }] : []),
          ],
          ...(isLoaded && { env: [{ name: 'TMPDIR', value: SCRATCH }] }),
        },
      ],
    },
  };
}

function scoped({ namespaceSelector: _, ...webhook }: Webhook, { namespace, values }: OperatorSetup): object {
  const { namespaces, excludedNamespaces } = scopeFor(values);
  const matchConditions = webhook.matchConditions?.map(({ name, expression }) => ({
    name,
    expression: expression.replace("serviceAccount('perdure',", `serviceAccount('${namespace}',`),
  }));
  return {
    ...webhook,
    matchConditions,
    clientConfig: { service: { ...webhook.clientConfig.service, namespace } },
    ...(namespaces && { namespaceSelector: byName('In', namespaces) }),
    ...(excludedNamespaces && { namespaceSelector: byName('NotIn', excludedNamespaces) }),
  };
}

function admissionPolicy(policy: KubeObject, { namespace, values }: OperatorSetup): KubeObject {
  const { metadata, spec } = policy;
  const expression = `request.userInfo.username == 'system:serviceaccount:${namespace}:${WEBHOOK}'`;
  const matchConstraints = {
    ...spec.matchConstraints,
    ...(metadata.name === EXCLUSION && { namespaceSelector: byName('In', values.excludedNamespaces) }),
  };
  return { ...policy, spec: { ...spec, matchConstraints, matchConditions: [{ name: 'by-the-operator', expression }] } };
}

function networkPolicy({ namespace, values }: OperatorSetup): KubeObject {
  const { webhookFrom, metricsFrom, egressTo } = values.networkPolicy;
  const allow = (port: number, from: readonly object[]): object => ({
    ports: [{ port }],
    ...(from.length > 0 && { from }),
  });
  return {
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: { name: WEBHOOK, namespace },
    spec: {
      podSelector: { matchLabels: { 'app.kubernetes.io/name': WEBHOOK } },
      policyTypes: ['Ingress', 'Egress'],
      ingress: [allow(values.webhook.port, webhookFrom), ...(values.metrics ? [allow(METRICS_PORT, metricsFrom)] : [])],
      egress: [egressTo.length > 0 ? { to: egressTo } : {}],
    },
  };
}

function workloadAccess(role: KubeObject, { namespace, values }: OperatorSetup): readonly KubeObject[] {
  const operator = serviceAccount(namespace, WEBHOOK);
  const own = values.recovery ? role.rules : role.rules.slice(0, -RECOVERY_RULES);
  return [
    { ...role, rules: [...own, ...growthRules(values), ...scaleUpRules(values)] },
    ...values.namespaces.map((each) => binding(role, operator, each)),
    ...(servesAll(values) ? [clusterBinding(namespace)] : []),
  ];
}

function adapted(object: KubeObject, setup: OperatorSetup): readonly KubeObject[] {
  const { namespace, values } = setup;
  const { kind, spec, webhooks } = object;
  const metadata = { ...object.metadata, ...(object.metadata.namespace && { namespace }) };
  const operator = serviceAccount(namespace, WEBHOOK);
  if (metadata.name === WORKLOAD_ROLE) return workloadAccess(object, setup);
  if (metadata.name === EXCLUSION && scopeFor(values).excludedNamespaces === undefined) return [];
  if (metadata.name === VOLUME_ACCESS && !values.recovery && !values.scaleUp.claims) return [];
  switch (kind) {
    case 'PriorityClass':
      return values.priorityClassName === metadata.name ? [object] : [];
    case 'ValidatingAdmissionPolicy':
      return [admissionPolicy(object, setup)];
    case 'Namespace':
      return [];
    case 'ClusterRoleBinding':
    case 'RoleBinding':
      return [{ ...object, metadata, subjects: [operator] }];
    case 'Deployment':
      return [
        {
          ...object,
          metadata,
          spec: {
            ...spec,
            ...(values.hostNetwork && { strategy: WITHOUT_SURGE }),
            replicas: values.replicas,
            template: podTemplate(spec.template, setup),
          },
        },
      ];
    case 'ValidatingWebhookConfiguration': {
      const { failurePolicy, failClosedWithPolicy } = values.webhook;
      const annotations = { ...metadata.annotations, [FAIL_CLOSED_ANNOTATION]: String(failClosedWithPolicy) };
      const all = webhooks.map((each: Webhook) => ({
        ...scoped(each, setup),
        ...(each.name !== WORKLOADS_WEBHOOK && { failurePolicy }),
      }));
      return [{ ...object, metadata: { ...metadata, annotations }, webhooks: all }];
    }
    case 'MutatingWebhookConfiguration': {
      const wanted = webhooks.filter(
        (each: Webhook) => each.failurePolicy !== 'Fail' || values.webhook.failClosedWithPolicy,
      );
      const all = [...wanted, ...(values.growth.manifests ? [RESIZE_WEBHOOK] : [])];
      return [{ ...object, webhooks: all.map((each) => scoped(each, setup)) }];
    }
    default:
      return [{ ...object, metadata }];
  }
}

/** The objects that the Helm chart would render for these values, except for CRDs and Helm hooks. */
export const operatorObjects = (setup: OperatorSetup): readonly KubeObject[] => [
  ...parseDocuments(MANIFESTS).flatMap((object) => adapted(object, setup)),
  ...(setup.values.networkPolicy.enabled ? [networkPolicy(setup)] : []),
  ...monitoringObjects(setup.namespace, setup.values),
  ...growthPermissions(setup.namespace, setup.values),
];

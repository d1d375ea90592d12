// Builds the operator's objects by applying the chart values to the example manifests. tests/packaging/chart.test.ts
// checks that the result matches what the Helm chart renders.
import MANIFESTS from '../../../../examples/operator/operator.yaml?raw' with { type: 'text' };
import type { KubeObject } from '../../../schema/object.ts';
import { parseDocuments } from '../../backup/documents.ts';
import { containerCommand } from '../../schedules/loaded-package.ts';
import { WEBHOOK, type Webhook } from '../configuration.ts';
import { FAIL_CLOSED_ANNOTATION } from '../fail-closed.ts';
import { growthPermissions, RESIZE_WEBHOOK } from './growth.ts';
import { bindingsIn, role, serviceAccount } from './rbac.ts';
import type { OperatorValues } from './values.ts';

const QUERY_ROLE = 'perdure-ask-members';
const METRICS_PORT = 8080;
const SCRATCH = '/scratch';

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
  const [container] = spec.containers;
  const isLoaded = packageReference !== undefined;
  const words = [
    ...['perdure', 'operator', '--webhook', String(container.ports[0].containerPort), '--job-image', image],
    ...(metrics ? ['--metrics', String(METRICS_PORT)] : []),
    ...(isLoaded ? ['--job-package', packageReference] : []),
  ];
  const placement = Object.entries({ imagePullSecrets, priorityClassName, nodeSelector, tolerations });
  const scraped = { 'prometheus.io/scrape': 'true', 'prometheus.io/port': String(METRICS_PORT) };
  return {
    metadata: { ...metadata, ...(metrics && { annotations: scraped }) },
    spec: {
      ...{ ...spec, securityContext: podSecurityContext },
      ...Object.fromEntries(placement.filter(([, value]) => Object.keys(value).length > 0)),
      ...(isLoaded && { volumes: [{ name: 'scratch', emptyDir: {} }] }),
      containers: [
        {
          ...{ ...container, image, resources, command: containerCommand(words, packageReference) },
          ports: [...container.ports, ...(metrics ? [{ name: 'metrics', containerPort: METRICS_PORT }] : [])],
          ...(isLoaded && {
            env: [{ name: 'TMPDIR', value: SCRATCH }],
            volumeMounts: [{ name: 'scratch', mountPath: SCRATCH }],
          }),
        },
      ],
    },
  };
}

function scoped(webhook: Webhook, setup: OperatorSetup): object {
  const { namespaces } = setup.values;
  const { service } = webhook.clientConfig;
  const matchExpressions = [{ key: 'kubernetes.io/metadata.name', operator: 'In', values: namespaces }];
  return {
    ...{ ...webhook, clientConfig: { service: { ...service, namespace: setup.namespace } } },
    ...(namespaces.length > 0 && { namespaceSelector: { matchExpressions } }),
  };
}

function adapted(object: KubeObject, setup: OperatorSetup): readonly KubeObject[] {
  const { namespace, values } = setup;
  const { kind, spec, webhooks } = object;
  const metadata = { ...object.metadata, ...(object.metadata.namespace && { namespace }) };
  const operator = serviceAccount(namespace, WEBHOOK);
  if (object.roleRef?.name === QUERY_ROLE) return bindingsIn(values.namespaces, role(QUERY_ROLE, []), operator);
  switch (kind) {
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
          spec: { ...spec, replicas: values.replicas, template: podTemplate(spec.template, setup) },
        },
      ];
    case 'ValidatingWebhookConfiguration': {
      const { failurePolicy, failClosedWithPolicy } = values.webhook;
      const annotations = { [FAIL_CLOSED_ANNOTATION]: String(failClosedWithPolicy) };
      const all = webhooks.map((each: Webhook) => ({ ...scoped(each, setup), failurePolicy }));
      return [{ ...object, metadata: { ...metadata, annotations }, webhooks: all }];
    }
    case 'MutatingWebhookConfiguration': {
      const all = [...webhooks, ...(values.growth.manifests ? [RESIZE_WEBHOOK] : [])];
      return [{ ...object, webhooks: all.map((each) => scoped(each, setup)) }];
    }
    default:
      return [{ ...object, metadata }];
  }
}

/** The objects that the Helm chart would render for these values, except for CRDs and Helm hooks. */
export const operatorObjects = (setup: OperatorSetup): readonly KubeObject[] => [
  ...parseDocuments(MANIFESTS).flatMap((object) => adapted(object, setup)),
  ...growthPermissions(setup.namespace, setup.values),
];

// The smallest valid object of each kind. Edits reach every other field from there.
import type { Endpoint } from './catalog.ts';
import type { Json } from './connection.ts';

const CSR = `-----BEGIN CERTIFICATE REQUEST-----
MIHQMHkCAQAwFzEVMBMGA1UEAwwMZGlmZmVyZW50aWFsMFkwEwYHKoZIzj0CAQYI
KoZIzj0DAQcDQgAEyj/eD+bv/Vt3kkoL0eEwXgEYIREVGiXZ32YK8wArOhUgfWTT
cOzv3qQ7EsKL1iQMeUed1wLIKa1weBEbtzZvcqAAMAoGCCqGSM49BAMCA0cAMEQC
IE7ygCnPxbTjQZifK4oQVM3jd0JHseADAvGH117WdG73AiAXF74o/wROI08B2j1F
l68EdWDOoHZyKYhOc9+vMT/59A==
-----END CERTIFICATE REQUEST-----
`;

const labels = { app: 'a' };
const selector = { matchLabels: labels };
const pod = { containers: [{ name: 'main', image: 'app:1' }] };
const fullerPod = {
  containers: [
    {
      name: 'main',
      image: 'app:1',
      ports: [{ name: 'http', containerPort: 80 }],
      resources: { requests: { cpu: '100m', memory: '64Mi' }, limits: { memory: '64Mi' } },
      volumeMounts: [{ name: 'data', mountPath: '/data' }],
    },
  ],
  volumes: [{ name: 'data' }],
};
const template = { metadata: { labels }, spec: pod };
const workload = { spec: { selector, template } };
const job = { template: { spec: { ...pod, restartPolicy: 'Never' } } };
const claim = { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '1Gi' } } };
const volume = { accessModes: ['ReadWriteOnce'], capacity: { storage: '1Gi' } };
const ports = [{ name: 'http', port: 80 }];
const rule = { apiGroups: [''], resources: ['pods'], verbs: ['get'] };
const binding = { roleRef: { kind: 'ClusterRole', name: 'a' }, subjects: [{ kind: 'User', name: 'a' }] };
const operations = [{ apiGroups: ['example.com'], apiVersions: ['v1'], operations: ['CREATE'], resources: ['things'] }];
const webhook = { name: 'a.example.com', admissionReviewVersions: ['v1'], sideEffects: 'None', rules: operations };
const webhooks = [
  { webhooks: [{ ...webhook, clientConfig: { url: 'https://127.0.0.1:1/hook' } }] },
  { webhooks: [{ ...webhook, clientConfig: { service: { namespace: 'a', name: 'a' } } }] },
];
const matchConstraints = { resourceRules: operations };
const access = { resourceAttributes: { verb: 'get', resource: 'pods', namespace: '$namespace' } };
const devices = { devices: { requests: [{ name: 'a', exactly: { deviceClassName: 'a' } }] } };
const regarding = { kind: 'Pod', namespace: '$namespace', name: 'a' };
const newEvent = { eventTime: '2020-01-02T03:04:05.000006Z', action: 'Test', reason: 'Because', type: 'Normal' };
const reporter = { reportingInstance: 'a' };
const widget = [{ spec: { owner: 'a' } }];

/** By `apiVersion Kind`, or by kind alone. A kind that is not listed is valid with only a name. */
const SEEDS: Readonly<Record<string, readonly object[]>> = {
  APIService: [{ spec: { group: '$group', version: 'v1', groupPriorityMinimum: 100, versionPriority: 10 } }],
  Binding: [{ target: { kind: 'Node', name: 'a' } }],
  CSINode: [{ spec: { drivers: [{ name: 'a.example.com', nodeID: 'a' }] } }],
  CSIStorageCapacity: [{ storageClassName: 'a' }],
  CertificateSigningRequest: [{ spec: { request: btoa(CSR), signerName: 'example.com/a', usages: ['client auth'] } }],
  ClusterRole: [{ rules: [rule] }],
  ClusterRoleBinding: [binding],
  ConfigMap: [{ data: { a: 'a' } }],
  ControllerRevision: [{ revision: 1, data: { a: 1 } }],
  CronJob: [{ spec: { schedule: '0 0 * * *', jobTemplate: { spec: job } } }],
  CustomResourceDefinition: [
    {
      spec: {
        group: '$group',
        names: { kind: 'Thing', plural: 'things' },
        scope: 'Namespaced',
        versions: [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } }],
      },
    },
  ],
  DaemonSet: [workload],
  Deployment: [workload],
  EndpointSlice: [{ addressType: 'IPv4', endpoints: [{ addresses: ['192.0.2.1'] }], ports }],
  Endpoints: [{ subsets: [{ addresses: [{ ip: '192.0.2.1' }], ports }] }],
  'v1 Event': [
    { involvedObject: regarding },
    { involvedObject: regarding, ...newEvent, ...reporter, reportingComponent: 'example.com/a' },
  ],
  'events.k8s.io/v1 Event': [{ regarding, ...newEvent, ...reporter, reportingController: 'example.com/a' }],
  FlowSchema: [{ spec: { priorityLevelConfiguration: { name: 'a' } } }],
  Gadget: widget,
  HorizontalPodAutoscaler: [
    { spec: { scaleTargetRef: { apiVersion: 'apps/v1', kind: 'Deployment', name: 'a' }, maxReplicas: 3 } },
  ],
  IPAddress: [{ spec: { parentRef: { resource: 'things', group: 'example.com', name: 'a' } } }],
  Ingress: [{ spec: { defaultBackend: { service: { name: 'a', port: { number: 80 } } } } }],
  IngressClass: [{ spec: { controller: 'example.com/a' } }],
  Job: [
    { spec: job },
    { spec: { ...job, completionMode: 'Indexed', completions: 3 } },
    { spec: { ...job, suspend: true } },
  ],
  LimitRange: [{ spec: { limits: [{ type: 'Container', max: { cpu: '2' } }] } }],
  LocalSubjectAccessReview: [{ metadata: {}, spec: { user: 'a', ...access } }],
  MutatingAdmissionPolicy: [
    {
      spec: {
        matchConstraints,
        reinvocationPolicy: 'Never',
        mutations: [{ patchType: 'ApplyConfiguration', applyConfiguration: { expression: 'Object{}' } }],
      },
    },
  ],
  MutatingAdmissionPolicyBinding: [{ spec: { policyName: 'a' } }],
  MutatingWebhookConfiguration: webhooks,
  PersistentVolume: [
    { spec: { ...volume, hostPath: { path: '/a' } } },
    { spec: { ...volume, csi: { driver: 'a.example.com', volumeHandle: 'a' } } },
    { spec: volume },
  ],
  PersistentVolumeClaim: [{ spec: claim }],
  Pod: [{ spec: pod }, { spec: fullerPod }, { spec: { ...fullerPod, nodeName: 'a' } }],
  PodDisruptionBudget: [{ spec: { selector, minAvailable: 1 } }],
  PodTemplate: [{ template }, { template: { spec: fullerPod } }],
  PriorityClass: [{ value: 10 }],
  PriorityLevelConfiguration: [{ spec: { type: 'Limited', limited: { limitResponse: { type: 'Reject' } } } }],
  ReplicaSet: [workload],
  ReplicationController: [{ spec: { template } }],
  ResourceClaim: [{ spec: devices }],
  ResourceClaimTemplate: [{ spec: { spec: devices } }],
  ResourceQuota: [{ spec: { hard: { pods: '10' } } }],
  ResourceSlice: [{ spec: { driver: 'a.example.com', nodeName: 'a', pool: { name: 'a', resourceSliceCount: 1 } } }],
  Role: [{ rules: [rule] }],
  RoleBinding: [binding],
  RuntimeClass: [{ handler: 'a' }],
  Scale: [{ spec: { replicas: 2 } }],
  Secret: [{ data: { a: 'YQ==' } }],
  SelfSubjectAccessReview: [{ metadata: {}, spec: access }],
  SelfSubjectReview: [{ metadata: {} }],
  SelfSubjectRulesReview: [{ metadata: {}, spec: { namespace: '$namespace' } }],
  Service: [
    { spec: { ports, selector: labels } },
    { spec: { ports, type: 'NodePort' } },
    { spec: { ports, type: 'LoadBalancer' } },
    { spec: { clusterIP: 'None' } },
    { spec: { type: 'ExternalName', externalName: 'a.example.com' } },
  ],
  ServiceCIDR: [{ spec: { cidrs: ['192.0.2.0/24'] } }],
  StatefulSet: [
    workload,
    { spec: { ...workload.spec, volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: claim }] } },
  ],
  StorageClass: [{ provisioner: 'example.com/a' }],
  SubjectAccessReview: [{ metadata: {}, spec: { user: 'a', ...access } }],
  TokenReview: [{ metadata: {}, spec: { token: 'a' } }],
  ValidatingAdmissionPolicy: [{ spec: { matchConstraints, validations: [{ expression: 'true' }] } }],
  ValidatingAdmissionPolicyBinding: [{ spec: { policyName: 'a', validationActions: ['Deny'] } }],
  ValidatingWebhookConfiguration: webhooks,
  VolumeAttachment: [{ spec: { attacher: 'a.example.com', nodeName: 'a', source: { persistentVolumeName: 'a' } } }],
  VolumeAttributesClass: [{ driverName: 'a.example.com', parameters: { a: 'a' } }],
  Widget: widget,
};

export function seedsOf({ apiVersion, kind }: Pick<Endpoint, 'apiVersion' | 'kind'>): readonly Json[] {
  const metadata = { name: '$name', labels: { case: '$id' } };
  return (SEEDS[`${apiVersion} ${kind}`] ?? SEEDS[kind] ?? [{}]).map((seed) => ({
    apiVersion,
    kind,
    metadata,
    ...seed,
  }));
}

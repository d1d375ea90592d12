// Values that are likely to pass validation, by the `Struct.field` they are for. They only steer the generator past the
// first check of a field; the API structure decides which fields there are. `$name` and the like are in variables.ts.

type Hints<T> = readonly (readonly [RegExp, readonly T[]])[];

export const OTHER_UID = 'aaaaaaaa-0000-0000-0000-000000000000';

export const ODD_STRINGS: readonly string[] = [
  ...['', '', '', 'a', 'UPPER', 'under_score', 'with space', ' a', '-a', 'a.', 'a/b', 'a/b/c', '/abs', '../up', '..'],
  ...['*', '1', 'a:b', 'a=b', 'a%b', 'é', 'x'.repeat(64), 'x'.repeat(254), 'kubernetes.io/x', '192.0.2.1', 'None'],
];

const CEL = ['true', 'false', '1', "'text'", 'object.metadata.name == "a"', 'nothing.here', '1 +'];

const STRINGS: Hints<string> = [
  [/ObjectMeta\.name$/, ['$name']],
  [/ObjectMeta\.namespace$/, ['$namespace', 'other']],
  [/ObjectMeta\.generateName$/, ['$name-']],
  [/(ObjectMeta|Preconditions)\.resourceVersion$/, ['$version', '$firstVersion', '0', '1']],
  [/(ObjectMeta|Preconditions)\.uid$/, ['$uid', OTHER_UID]],
  [/uid$/i, [OTHER_UID]],
  [/\.finalizers$/, ['example.com/hold', 'example.com/other', 'orphan', 'foregroundDeletion', 'kubernetes']],
  [/\.fieldsType$/, ['FieldsV1']],
  [/ManagedFieldsEntry\.operation$/, ['Update', 'Apply']],
  [/\.apiVersion$/, ['v1', 'apps/v1', 'example.com/v1']],
  [/\.(apiVersions|admissionReviewVersions|conversionReviewVersions|version|storedVersions)$/, ['v1', 'v1beta1', 'v2']],
  [/\.(apiGroups?|group)$/, ['', 'apps', 'example.com', 'rbac.authorization.k8s.io']],
  [/Subject\.kind$/, ['User', 'Group', 'ServiceAccount']],
  [/RoleRef\.kind$/, ['Role', 'ClusterRole']],
  [/\.kind$/, ['Pod', 'Node', 'Secret', 'Deployment', 'PersistentVolumeClaim', 'Thing']],
  [/\.resources$/, ['pods', 'pods/log', '*', '*/*', 'pods/*']],
  [/\.verbs?$/, ['get', 'list', '*']],
  [/\.nonResourceURLs$/, ['/healthz', '/a/*', '*']],
  [/\.scope$/, ['Cluster', 'Namespaced', 'Namespace', '*']],
  [/SelectorRequirement\.operator$/, ['In', 'NotIn', 'Exists', 'DoesNotExist']],
  [/ExitCodes\.operator$/, ['In', 'NotIn']],
  [/RestartRule\.action$/, ['Restart', 'RestartAllContainers']],
  [/ResizePolicy\.restartPolicy$/, ['NotRequired', 'RestartContainer']],
  [/\.restartPolicy$/, ['Always', 'Never', 'OnFailure']],
  [/\.(resourceName|ResourceMetric\w+\.name)$/, ['cpu', 'memory']],
  [/\.resource$/, ['limits.cpu', 'requests.memory', 'pods']],
  [/\.fieldPath$/, ['metadata.name', "metadata.labels['a']", 'spec.nodeName', 'status.podIP', '.a']],
  [/(Condition|Pattern)\.status$/, ['True', 'False', 'Unknown']],
  [/JobCondition\.type$/, ['Complete', 'Failed', 'Suspended', 'FailureTarget', 'SuccessCriteriaMet']],
  [/RequestCondition\.type$/, ['Approved', 'Denied', 'Failed']],
  [/Condition\.type$/, ['Ready', 'Available', 'example.com/ok']],
  [/\.reason$/, ['Because', 'FieldValueInvalid']],
  [/Event\.type$/, ['Normal', 'Warning']],
  [/Secret\.type$/, ['Opaque', 'kubernetes.io/tls', 'kubernetes.io/basic-auth', 'kubernetes.io/dockerconfigjson']],
  [/LimitRangeItem\.type$/, ['Container', 'Pod', 'PersistentVolumeClaim']],
  [/JSONSchemaProps\.type$|ColumnDefinition\.type$/, ['string', 'integer', 'object', 'array', 'boolean', 'date']],
  [/\.format$/, ['int32', 'date-time', 'byte']],
  [/list-type$/, ['atomic', 'set', 'map']],
  [/map-type$/, ['atomic', 'granular']],
  [/Conversion\.strategy$/, ['None', 'Webhook']],
  [/\.strategy$/, ['OldestEmulationVersion', 'example.com/mine']],
  [/Metric(Spec|Status)\.type$/, ['Resource', 'Pods', 'Object', 'External', 'ContainerResource']],
  [/MetricTarget\.type$/, ['Utilization', 'Value', 'AverageValue']],
  [/ScalingPolicy\.type$/, ['Pods', 'Percent']],
  [/\.selectPolicy$/, ['Max', 'Min', 'Disabled']],
  [/PriorityLevelConfigurationSpec\.type$/, ['Limited', 'Exempt']],
  [/LimitResponse\.type$/, ['Queue', 'Reject']],
  [/DistinguisherMethod\.type$/, ['ByUser', 'ByNamespace']],
  [/\.when(Deleted|Scaled)$/, ['Retain', 'Delete']],
  [/\.seLinuxChangePolicy$/, ['Recursive', 'MountOption']],
  [/\.recursiveReadOnly$/, ['Disabled', 'IfPossible', 'Enabled']],
  [/\.fsGroupPolicy$/, ['File', 'None']],
  [/\.volumeLifecycleModes$/, ['Persistent', 'Ephemeral']],
  [/\.parameterNotFoundAction$/, ['Allow', 'Deny']],
  [/\.ipMode$/, ['VIP', 'Proxy']],
  [/\.trafficDistribution$/, ['PreferClose', 'PreferSameZone', 'PreferSameNode']],
  [/\.medium$/, ['Memory', 'HugePages']],
  [/PodOS\.name$/, ['linux', 'windows']],
  [/Sysctl\.name$/, ['kernel.shm_rmid_forced', 'net.core.somaxconn']],
  [/\.(add|drop)$/, ['NET_ADMIN', 'ALL', 'CAP_SYS_ADMIN']],
  [/\.clusterIPs?$/, ['$clusterIP', 'None']],
  [
    /(IPs?|\.ip|\.ips|\.addresses|\.nameservers)$/,
    ['192.0.2.1', '192.0.2.2', '2001:db8::1', '127.0.0.1', '192.0.02.1'],
  ],
  [/(cidrs?|\.except|Ranges)$/i, ['192.0.2.0/24', '192.0.2.0/28', '2001:db8::/64', '192.0.2.1/24']],
  [/\.url$/, ['https://127.0.0.1:1/hook', 'http://127.0.0.1:1', 'https://127.0.0.1:1/?a=b']],
  [/\.(expression|valueExpression|messageExpression)$/, CEL],
  [/\.rule$/, ['true', 'self == oldSelf', 'has(self.a)', '1']],
  [/(\.jsonPath|ReplicasPath|SelectorPath)$/, ['.spec.replicas', '.status.replicas', '.spec.a']],
  [/\.(mountPath|devicePath)$/, ['/data', '/other']],
  [/path$/i, ['a', 'a/b', '/a']],
  [/\.schedule$/, ['*/5 * * * *', '@daily', 'TZ=UTC 0 0 * * *']],
  [/\.timeZone$/, ['Etc/UTC', 'Europe/Berlin', 'Local']],
  [/\.(image|reference)$/, ['app', 'app:2', 'registry.example/app:latest']],
  [/\.(iqn|initiatorName)$/, ['iqn.2020-01.com.example:disk']],
  [/\.(signerName|controller|managedBy|loadBalancerClass|reportingController)$/, ['example.com/a', 'example.com/b']],
  [/Webhook\.name$/, ['a.example.com', 'b.example.com']],
  [/\.(host|hosts|externalName|driver|driverName|searches)$/, ['a.example.com', 'b.example.com', '*.example.com']],
  [/(Indexes)$/, ['0', '0-1', '1,3']],
  [/(containerName|ContainerStatus\.name)$/i, ['main', 'a']],
  [/\.(serviceAccount|serviceAccountName)$/, ['default']],
  [/\.priorityClassName$/, ['system-cluster-critical', 'a']],
  [/(\.key|Keys?)$/, ['a', 'app', 'example.com/a', 'kubernetes.io/hostname', 'metadata.name']],
];

const NUMBERS: Hints<number> = [
  [/[nN]odePort$/, [30001, 30002]],
  [/[pP]ort$|\.number$/, [80, 443, 8080]],
  [/[mM]ode$/, [0o400, 0o644]],
  [/[eE]xpirationSeconds$/, [600, 3600, 7200]],
];

const KEYS: Hints<string> = [
  [/VolumeResourceRequirements|PersistentVolume\w+\.(capacity|allocated)/, ['storage']],
  [/Quota\w+\.(hard|used)$/, ['pods', 'requests.cpu', 'limits.memory', 'count/jobs.batch', 'example.com/gpu']],
  [
    /\.(limits|requests|overhead|podFixed|capacity|allocatable|allocatedResources|max|min|default\w*|maxLimit\w+)$/,
    ['cpu', 'cpu', 'memory', 'memory', 'ephemeral-storage', 'storage', 'hugepages-2Mi', 'example.com/gpu'],
  ],
  [/\.(data|binaryData|stringData)$/, ['a', 'b.txt', 'tls.crt', 'username', '.dockerconfigjson']],
  [/\.(labels|matchLabels|annotations|selector|nodeSelector)$/, ['a', 'app', 'example.com/a', 'beta.kubernetes.io/os']],
];

function lookup<T>(hints: Hints<T>, fallback: readonly T[]): (context: string) => readonly T[] {
  const found = new Map<string, readonly T[]>();
  return (context) => {
    if (!found.has(context)) found.set(context, hints.find(([pattern]) => pattern.test(context))?.[1] ?? fallback);
    return found.get(context)!;
  };
}

export const plausibleStrings = lookup(STRINGS, ['a', 'a', 'b', 'data']);
export const plausibleNumbers = lookup(NUMBERS, [1, 1, 2, 3, 10]);
export const plausibleKeys = lookup(KEYS, ['a', 'b', 'example.com/a']);

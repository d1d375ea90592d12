import { CONDITION, type Texts } from './texts.ts';

const IMMUTABLE =
  'True: neither the data nor this field can be changed; the object can only be deleted. Default false.';
const COUNT_SERIES = { count: 'Number of occurrences so far.', lastObservedTime: 'When it last happened.' };

export const CORE_OBJECTS: Texts = {
  prefix: 'io.k8s.api.core.v1',
  texts: {
    ConfigMap: {
      '': 'Configuration as keys and values, up to 1 MiB in total. Pods consume it as files, which are updated on changes, or as environment variables, which are not.',
      data: 'Text by key. Keys: letters, digits, `-`, `_`, `.`.',
      binaryData: 'Bytes by key, in base64. Keys must not also appear in data.',
      immutable: IMMUTABLE,
    },
    Secret: {
      '': 'Like a ConfigMap, for confidential data. base64 is not encryption: any user with permission to get Secrets or create pods in the namespace can read it.',
      data: 'Bytes by key, in base64; up to 1 MiB in total.',
      stringData: 'Write-only plain-text input: it is merged into data and never returned.',
      type: 'Type of the Secret; default `Opaque`. Some types need certain keys, such as tls.crt and tls.key for kubernetes.io/tls. Cannot be changed.',
      immutable: IMMUTABLE,
    },
    ServiceAccount: {
      '': 'An identity that pods use to authenticate to the API server; role bindings grant its permissions. Every namespace has one called default.',
      secrets: 'Legacy list of token Secrets; tokens are now issued on demand.',
      imagePullSecrets: 'Registry credentials for pods that specify none.',
      automountServiceAccountToken: 'False: pods get no token unless they request one. Default true.',
    },
    Event: {
      '': 'Something that happened to an object. Kept for an hour; `kubectl events` and `kubectl describe` show them. Events are best-effort and not an audit trail.',
      involvedObject: 'The object that the event is about.',
      reason: 'Machine-readable CamelCase reason, such as `FailedCreate`.',
      message: 'Description of the event.',
      source: 'Component that reported the event (legacy field).',
      firstTimestamp: 'When it first happened.',
      lastTimestamp: 'When it last happened.',
      count: 'Number of occurrences; a repeated event increments it.',
      type: '`Normal` or `Warning`.',
      eventTime: 'When it happened, with microseconds (newer field).',
      series: 'Count and last occurrence of a recurring event (newer field).',
      action: 'Action that was taken.',
      related: 'A secondary object involved in the event.',
      reportingComponent: 'Component that reported the event.',
      reportingInstance: 'Instance of that component.',
    },
    EventSeries: COUNT_SERIES,
    EventSource: { component: 'Component that reported the event.', host: 'Node on which the event was generated.' },
    LimitRange: {
      '': 'Defaults and limits for the resources of pods, containers and claims in the namespace. Applies to new objects.',
      spec: 'The limits.',
    },
    LimitRangeSpec: { limits: 'One entry per type.' },
    LimitRangeItem: {
      type: '`Container`, `Pod` or `PersistentVolumeClaim`.',
      max: 'Maximum allowed amount.',
      min: 'Minimum allowed amount.',
      default: 'Limits of containers that specify none.',
      defaultRequest: 'Requests of containers that specify none.',
      maxLimitRequestRatio: 'Maximum ratio of limit to request.',
    },
    ResourceQuota: {
      '': 'Limits the total resource usage of a namespace. Requests that would exceed it are rejected (403).',
      spec: 'The limits.',
      status: 'Current usage.',
    },
    ResourceQuotaSpec: {
      hard: 'The limits by resource: `requests.cpu`, `limits.memory`, `requests.storage`, `pods`, `count/statefulsets.apps` and so on. If cpu or memory is limited, every pod must specify that resource.',
      scopes:
        'Counts only pods that are Terminating, NotTerminating, BestEffort, NotBestEffort and so on. Cannot be changed.',
      scopeSelector: 'Like scopes, with operators; for example to select priority classes.',
    },
    ScopeSelector: { matchExpressions: 'Requirements; all must match.' },
    ScopedResourceSelectorRequirement: {
      scopeName: 'The scope, such as `PriorityClass`.',
      operator: '`In`, `NotIn`, `Exists` or `DoesNotExist`.',
      values: 'Values for In and NotIn.',
    },
    ResourceQuotaStatus: { hard: 'The enforced limits.', used: 'Current usage in the namespace.' },
    ReplicationController: {
      '': 'The predecessor of ReplicaSet.',
      spec: 'Desired state.',
      status: 'State last observed by the controller.',
    },
    ReplicationControllerSpec: {
      replicas: 'Number of pods; default 1.',
      minReadySeconds: 'Seconds a pod must have been ready before it counts as available; default 0.',
      selector: 'Labels of its pods. Default: those of the template.',
      template: 'Template for new pods.',
    },
    ReplicationControllerStatus: {
      replicas: 'Pods that exist.',
      fullyLabeledReplicas: 'Pods that have all labels of the template.',
      readyReplicas: 'Pods with the condition Ready.',
      availableReplicas: 'Pods ready for at least minReadySeconds.',
      observedGeneration: 'metadata.generation this status was computed from.',
      conditions: 'ReplicaFailure, while pods cannot be created or deleted.',
    },
    ReplicationControllerCondition: CONDITION,
    ComponentStatus: { '': 'Health of a component; deprecated, use /readyz.', conditions: 'Its health.' },
    ComponentCondition: {
      type: 'Always `Healthy`.',
      status: '`True`, `False` or `Unknown`.',
      message: 'Details of the condition.',
      error: 'Description of the error.',
    },
  },
};

export const EVENTS: Texts = {
  prefix: 'io.k8s.api.events.v1',
  texts: {
    Event: {
      '': 'Something that happened to an object. The same events as in the core group, with different field names. Kept for an hour.',
      eventTime: 'When it first happened.',
      series: 'Count and last occurrence of a recurring event.',
      reportingController: 'Controller that reported the event, such as `statefulset-controller`.',
      reportingInstance: 'Instance of that controller.',
      action: 'Action that was taken.',
      reason: 'Machine-readable CamelCase reason.',
      regarding: 'The object that the event is about.',
      related: 'A secondary object involved in the event.',
      note: 'Description of the event; up to 1024 characters.',
      type: '`Normal` or `Warning`.',
      deprecatedSource: 'source of the core Event.',
      deprecatedFirstTimestamp: 'firstTimestamp of the core Event.',
      deprecatedLastTimestamp: 'lastTimestamp of the core Event.',
      deprecatedCount: 'count of the core Event.',
    },
    EventSeries: COUNT_SERIES,
  },
};

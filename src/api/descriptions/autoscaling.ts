import { CONDITION, type Texts } from './texts.ts';

const TARGET_REF = {
  kind: 'Kind of the referenced object.',
  name: 'Name of the referenced object.',
  apiVersion: 'Group and version of the referenced object.',
};
const MIN = 'Minimum number of replicas; default 1.';
const MAX = 'Maximum number of replicas.';
const SCALE_TARGET =
  'The workload to scale, such as a StatefulSet or Deployment. Scaling a StatefulSet down deletes pods: consider what happens to their data.';
const STATUS = {
  observedGeneration: 'metadata.generation this status was computed from.',
  lastScaleTime: 'When the autoscaler last changed the replica count.',
  currentReplicas: 'Current number of replicas.',
  desiredReplicas: 'Desired number of replicas.',
};
const SOURCES = {
  type: '`Resource`, `ContainerResource`, `Pods`, `Object` or `External`; the field of that name is set.',
  resource: 'cpu or memory of the pods.',
  containerResource: 'cpu or memory of one container of the pods.',
  pods: 'A metric of the pods, averaged.',
  object: 'A metric of one object.',
  external: 'A metric from outside the cluster.',
};
const METRIC = 'Identifies the metric.';
const CURRENT = 'Current value of the metric.';

export const AUTOSCALING_V2: Texts = {
  prefix: 'io.k8s.api.autoscaling.v2',
  texts: {
    HorizontalPodAutoscaler: {
      '': 'Scales a workload by metrics.',
      spec: 'Scale target, metrics and replica limits.',
      status: 'Current metrics and replica counts.',
    },
    HorizontalPodAutoscalerSpec: {
      scaleTargetRef: SCALE_TARGET,
      minReplicas: MIN,
      maxReplicas: MAX,
      metrics:
        'Metrics used to compute the replica count; the highest result is used. Default: cpu at 80% of the requests.',
      behavior: 'Limits on the rate of scaling.',
    },
    CrossVersionObjectReference: TARGET_REF,
    MetricSpec: SOURCES,
    MetricStatus: SOURCES,
    ObjectMetricSource: { describedObject: 'The object.', target: 'Target value.', metric: METRIC },
    PodsMetricSource: { metric: METRIC, target: 'Target average value.' },
    ResourceMetricSource: { name: '`cpu` or `memory`.', target: 'Target value.' },
    ContainerResourceMetricSource: {
      name: '`cpu` or `memory`.',
      target: 'Target value.',
      container: 'The container.',
    },
    ExternalMetricSource: { metric: METRIC, target: 'Target value.' },
    MetricIdentifier: { name: 'Name of the metric.', selector: 'Labels of the metric.' },
    MetricTarget: {
      type: '`Utilization`, `Value` or `AverageValue`.',
      value: 'Total value.',
      averageValue: 'Average value per pod.',
      averageUtilization: 'Average usage as a percentage of the pod requests.',
    },
    HorizontalPodAutoscalerBehavior: {
      scaleUp: 'Rules for scaling up. Default: immediately, by 100% or 4 pods per 15 s.',
      scaleDown: 'Rules for scaling down. Default: to the highest recommendation of the last 300 s, in one step.',
    },
    HPAScalingRules: {
      stabilizationWindowSeconds: 'Seconds of past recommendations considered before scaling; 0 to 3600.',
      selectPolicy: '`Max` (default), `Min`, or `Disabled`: which policy applies.',
      policies: 'Limits on the change per period.',
      tolerance:
        'Fraction by which the metric may deviate from the target without scaling; default 0.1. Behind a feature gate.',
    },
    HPAScalingPolicy: {
      type: '`Pods` or `Percent`.',
      value: 'Maximum change per period.',
      periodSeconds: 'Length of the period in seconds.',
    },
    HorizontalPodAutoscalerStatus: {
      ...STATUS,
      currentMetrics: 'The metrics as last read.',
      conditions: 'AbleToScale, ScalingActive, ScalingLimited.',
    },
    HorizontalPodAutoscalerCondition: CONDITION,
    ObjectMetricStatus: { metric: METRIC, current: CURRENT, describedObject: 'The object.' },
    PodsMetricStatus: { metric: METRIC, current: CURRENT },
    ResourceMetricStatus: { name: '`cpu` or `memory`.', current: CURRENT },
    ContainerResourceMetricStatus: { name: '`cpu` or `memory`.', current: CURRENT, container: 'The container.' },
    ExternalMetricStatus: { metric: METRIC, current: CURRENT },
    MetricValueStatus: {
      value: 'Total value.',
      averageValue: 'Average value per pod.',
      averageUtilization: 'Average usage as a percentage of the pod requests.',
    },
  },
};

export const AUTOSCALING_V1: Texts = {
  prefix: 'io.k8s.api.autoscaling.v1',
  texts: {
    HorizontalPodAutoscaler: {
      '': 'Scales a workload by cpu; autoscaling/v2 supports more metrics.',
      spec: 'Scale target and replica limits.',
      status: 'Current metrics and replica counts.',
    },
    HorizontalPodAutoscalerSpec: {
      scaleTargetRef: SCALE_TARGET,
      minReplicas: MIN,
      maxReplicas: MAX,
      targetCPUUtilizationPercentage: 'Percent of the requested cpu the pods should use; default 80.',
    },
    CrossVersionObjectReference: TARGET_REF,
    HorizontalPodAutoscalerStatus: {
      ...STATUS,
      currentCPUUtilizationPercentage: 'Percent of the requested cpu the pods use.',
    },
    Scale: {
      '': 'Desired and current replica counts of a resource, read and written through /scale.',
      spec: 'Desired number of replicas.',
      status: 'Current number of replicas.',
    },
    ScaleSpec: { replicas: 'Desired number of replicas; 0 or more.' },
    ScaleStatus: { replicas: 'Current number of replicas.', selector: 'Selector of the pods, as text.' },
  },
};

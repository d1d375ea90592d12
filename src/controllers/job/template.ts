import type { Job } from '../framework/jobs.ts';
import { TRACKING } from '../framework/jobs.ts';
import type { Pod, PodSpec } from '../framework/objects.ts';
import { podOf } from '../framework/template-pods.ts';
import { judgeFailure } from './failure-policy.ts';
import { COMPLETION_INDEX, FAILURE_COUNT, failuresOn, IGNORED_FAILURE_COUNT, ignoredFailuresOn } from './survey.ts';

const JOB = { apiVersion: 'batch/v1', kind: 'Job' };
const INDEX_VARIABLE = 'JOB_COMPLETION_INDEX';
/** The API server truncates generateName to this length before appending five characters. */
const LONGEST_PREFIX = 58;

interface Container {
  readonly name: string;
  readonly env?: readonly { readonly name: string }[];
}

function withIndexVariable<T extends Container>(container: T): T {
  const { env = [] } = container;
  if (env.some(({ name }) => name === INDEX_VARIABLE)) return container;
  const valueFrom = { fieldRef: { fieldPath: `metadata.labels['${COMPLETION_INDEX}']` } };
  return { ...container, env: [...env, { name: INDEX_VARIABLE, valueFrom }] };
}

function indexedSpec(spec: PodSpec): PodSpec {
  const { containers, initContainers } = spec;
  return {
    ...spec,
    containers: containers.map(withIndexVariable),
    ...(initContainers === undefined ? {} : { initContainers: initContainers.map(withIndexVariable) }),
  };
}

function failureCounts(job: Job, replaced: Pod | undefined): Record<string, string> {
  if (job.spec.backoffLimitPerIndex === undefined) return {};
  if (replaced === undefined) return { [FAILURE_COUNT]: '0' };
  const { counts } = judgeFailure(job.spec, replaced);
  const ignored = ignoredFailuresOn(replaced) + (counts ? 0 : 1);
  return {
    [FAILURE_COUNT]: String(failuresOn(replaced) + (counts ? 1 : 0)),
    ...(ignored === 0 ? {} : { [IGNORED_FAILURE_COUNT]: String(ignored) }),
  };
}

/**
 * Returns a pod factory for a Job. `index` is null if the Job is not indexed. `replaced` is the failed pod from which
 * the new pod inherits its failure count.
 */
export function podMaker(job: Job): (index: number | null, replaced?: Pod) => Pod {
  const plain = podOf(job, JOB, job.spec.template);
  const finalizers = [...(plain.metadata.finalizers ?? []).filter((name) => name !== TRACKING), TRACKING];
  const tracked = { ...plain, metadata: { ...plain.metadata, finalizers } };
  const spec = job.spec.completionMode === 'Indexed' ? indexedSpec(plain.spec) : plain.spec;
  const { name = '' } = job.metadata;
  return (index, replaced) => {
    if (index === null) return tracked;
    const { labels, annotations } = tracked.metadata;
    const own = { [COMPLETION_INDEX]: String(index) };
    const end = `-${index}-`;
    return {
      ...tracked,
      metadata: {
        ...tracked.metadata,
        generateName: name.slice(0, LONGEST_PREFIX - end.length) + end,
        labels: { ...labels, ...own },
        annotations: { ...annotations, ...own, ...failureCounts(job, replaced) },
      },
      spec: { ...spec, hostname: `${name}-${index}` },
    };
  };
}

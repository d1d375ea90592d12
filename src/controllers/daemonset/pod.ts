import type { NodeTerm } from '../../api/shared/node-selector.ts';
import type { Pod, PodSpec, Toleration } from '../framework/objects.ts';
import { REVISION_LABEL } from '../framework/revision-data.ts';
import { type PodTemplate, podOf } from '../framework/template-pods.ts';
import { DAEMON_SET, type DaemonSet } from './types.ts';

const GENERATION_LABEL = 'pod-template-generation';
const GENERATION_ANNOTATION = 'deprecated.daemonset.template.generation';

interface Affinity {
  readonly nodeAffinity?: {
    readonly requiredDuringSchedulingIgnoredDuringExecution?: { readonly nodeSelectorTerms?: readonly NodeTerm[] };
  };
}

/** Node taints that every daemon pod tolerates. */
const TOLERATED: readonly (readonly [string, string])[] = [
  ['not-ready', 'NoExecute'],
  ['unreachable', 'NoExecute'],
  ['disk-pressure', 'NoSchedule'],
  ['memory-pressure', 'NoSchedule'],
  ['pid-pressure', 'NoSchedule'],
  ['unschedulable', 'NoSchedule'],
];

/**
 * Returns the template's tolerations plus the standard daemon tolerations. A standard toleration replaces a
 * time-limited toleration of the same taint.
 */
export function tolerationsOf(spec: PodSpec): readonly Toleration[] {
  const tolerations = [...(spec.tolerations ?? [])];
  const taints = spec.hostNetwork === true ? [...TOLERATED, ['network-unavailable', 'NoSchedule'] as const] : TOLERATED;
  for (const [name, effect] of taints) {
    const added = { key: `node.kubernetes.io/${name}`, operator: 'Exists', effect };
    const same = tolerations.findIndex(
      (each) =>
        each.key === added.key && each.operator === 'Exists' && each.effect === effect && (each.value ?? '') === '',
    );
    if (same < 0) tolerations.push(added);
    else tolerations[same] = added;
  }
  return tolerations;
}

/** The template with the revision labels and daemon tolerations added. */
export function templateOf(set: DaemonSet, hash: string): PodTemplate {
  const { template } = set.spec;
  const generation = set.metadata.annotations?.[GENERATION_ANNOTATION];
  const labels = {
    ...template.metadata?.labels,
    ...(generation === undefined ? {} : { [GENERATION_LABEL]: generation }),
    [REVISION_LABEL]: hash,
  };
  return {
    metadata: { ...template.metadata, labels },
    spec: { ...template.spec, tolerations: tolerationsOf(template.spec) },
  };
}

/** Builds a pod that is pinned to one node by node affinity. */
export function podFor(set: DaemonSet, template: PodTemplate, node: string): Pod {
  const affinity = template.spec.affinity as Affinity | undefined;
  const nodeSelectorTerms = [{ matchFields: [{ key: 'metadata.name', operator: 'In', values: [node] }] }];
  const nodeAffinity = {
    ...affinity?.nodeAffinity,
    requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms },
  };
  const spec = { ...template.spec, affinity: { ...affinity, nodeAffinity } };
  return podOf(set, DAEMON_SET, { ...template, spec });
}

/** The node that a pod is on or is pinned to, or null if unknown. */
export function nodeOf({ spec }: Pod): string | null {
  if (spec.nodeName) return spec.nodeName;
  const required = (spec.affinity as Affinity | undefined)?.nodeAffinity
    ?.requiredDuringSchedulingIgnoredDuringExecution;
  const field = (required?.nodeSelectorTerms ?? [])
    .flatMap(({ matchFields = [] }) => matchFields)
    .find(({ key, operator }) => key === 'metadata.name' && operator === 'In');
  return field?.values?.length === 1 ? field.values[0]! : null;
}

/** Whether the pod was created from the current template. */
export function isUpdated(set: DaemonSet, { metadata: { labels = {} } }: Pod, hash: string): boolean {
  const generation = set.metadata.annotations?.[GENERATION_ANNOTATION];
  return labels[REVISION_LABEL] === hash || (generation !== undefined && labels[GENERATION_LABEL] === generation);
}

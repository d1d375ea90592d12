import type { Draft } from '../../schema/kind.ts';
import type { Json } from '../shared/json.ts';
import { defaultTemplate } from '../shared/pod-defaults.ts';

const MAX_INT32 = 2147483647;

/**
 * The `metadata.labels` maps that `inheritLabels` copied from a Job's pod template. In upstream, such a Job shares one
 * map with its template, so labels generated for the template also appear on the Job. `generateSelector` uses this set
 * to do the same. If the client set the Job's labels, they stay unchanged, even if they equal the template's labels.
 */
const inheritedLabels = new WeakSet<object>();

/** Defaults the status of each pod condition pattern to `True`. */
export function defaultPodFailurePolicy(policy: Json): void {
  for (const rule of policy?.rules ?? []) {
    for (const pattern of rule.onPodConditions ?? []) pattern.status ||= 'True';
  }
}

export function defaultJob(draft: Draft): void {
  draft.spec ??= {};
  const spec = draft.spec;
  defaultTemplate(spec);
  if (spec.completions === undefined && spec.parallelism === undefined) {
    spec.completions = 1;
    spec.parallelism = 1;
  }
  spec.parallelism ??= 1;
  spec.backoffLimit ??= spec.backoffLimitPerIndex === undefined ? 6 : MAX_INT32;
  inheritLabels(draft);
  spec.completionMode ??= 'NonIndexed';
  spec.suspend ??= false;
  spec.manualSelector ??= false;
  spec.podReplacementPolicy ??= spec.podFailurePolicy === undefined ? 'TerminatingOrFailed' : 'Failed';
  defaultPodFailurePolicy(spec.podFailurePolicy);
}

/**
 * Copies the pod template's labels to a Job that has no labels. This happens every time a Job is decoded, not only on
 * create.
 */
export function inheritLabels(draft: Draft): void {
  const labels = draft.spec.template?.metadata?.labels;
  if (labels === undefined || draft.metadata.labels != null) return;
  draft.metadata.labels = { ...labels };
  inheritedLabels.add(draft.metadata.labels);
}

export const CONTROLLER_UID = 'batch.kubernetes.io/controller-uid';
export const JOB_NAME = 'batch.kubernetes.io/job-name';
export const LEGACY_CONTROLLER_UID = 'controller-uid';
export const LEGACY_JOB_NAME = 'job-name';

/**
 * Gives a Job a unique selector and matching pod template labels, unless `manualSelector` is set. If the client already
 * set one of these labels, its value is kept, and validation later rejects it if it is wrong.
 */
export function generateSelector(draft: Draft): void {
  const spec = draft.spec;
  if (spec.manualSelector === true) return;
  // An empty name is harmless here, because validation later rejects a Job without a name.
  const { uid, name = '' } = draft.metadata;
  const before = spec.template.metadata.labels;
  const inherited = draft.metadata.labels === undefined || inheritedLabels.has(draft.metadata.labels);
  spec.template.metadata.labels = {
    [LEGACY_JOB_NAME]: name,
    [JOB_NAME]: name,
    [LEGACY_CONTROLLER_UID]: uid,
    [CONTROLLER_UID]: uid,
    ...before,
  };
  if (inherited) draft.metadata.labels = { ...spec.template.metadata.labels };
  spec.selector ??= {};
  spec.selector.matchLabels = { [CONTROLLER_UID]: uid, ...spec.selector.matchLabels };
}

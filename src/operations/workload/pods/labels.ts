// Chooses the labels of a helper pod, which a backup or restore runs beside a workload. An admission policy may require
// the labels that the workload's pods have. An exact copy of them would make selectors match the helper too.
import type { Client } from '../../../client/client.ts';
import { NETWORK_POLICIES, POD_DISRUPTION_BUDGETS, SERVICES } from '../../../client/resources.ts';
import type { KubeObject, ResourceId } from '../../../schema/object.ts';
import { type LabelMatcher, type Labels, labelSelectorMatcher, labelSetMatcher } from '../../../schema/selectors.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { unlessForbidden } from '../../base/reads.ts';
import { INSTANCE_LABEL, isOwnerMark } from '../owners.ts';

const HELPER = 'perdure-helper';
/** Label keys that request sidecar injection. They are not copied, as a sidecar would keep a Job from completing. */
const INJECTS = /inject|^istio\.io\//;

/** Returns a matcher for the pod selector of a Service, PodDisruptionBudget, NetworkPolicy or workload. */
export const selectorOf = ({ kind, spec }: KubeObject): LabelMatcher =>
  kind === 'Service' ? labelSetMatcher(spec.selector) : labelSelectorMatcher(spec?.selector ?? spec?.podSelector);

/** The pod selectors of a namespace; null if the user is not allowed to list some of them. */
export async function selectorsIn(
  client: Client,
  namespace: string,
  resources: readonly ResourceId[] = [SERVICES, POD_DISRUPTION_BUDGETS, NETWORK_POLICIES],
): Promise<readonly LabelMatcher[] | null> {
  const lists = resources.map((resource) => client.list<KubeObject>({ ...resource, namespace }));
  return (await Promise.all(lists).catch(unlessForbidden))?.flatMap(({ items }) => items.map(selectorOf)) ?? null;
}

/**
 * Returns the workload's own selectors, which a helper pod must not match. A pod that matches `spec.selector` would be
 * adopted. A pod that matches an anti-affinity or spread selector would keep members off its node.
 */
function ownSelectors({ spec }: StatefulSet): readonly LabelMatcher[] {
  const { affinity, topologySpreadConstraints = [] } = spec.template.spec;
  const apart = affinity?.podAntiAffinity?.requiredDuringSchedulingIgnoredDuringExecution ?? [];
  const placing = [...apart, ...topologySpreadConstraints].map(({ labelSelector }) => labelSelector);
  return [spec.selector, ...placing].map(labelSelectorMatcher);
}

/**
 * Returns candidate label sets for a helper pod, the safest first. Each is a copy of the workload's pod labels, changed
 * so that no selector matches, except those that also match a pod without labels.
 * @param live the namespace's selectors. Null means that they are unknown, so every label's value is changed.
 */
export function helperLabels(workload: StatefulSet, live: readonly LabelMatcher[] | null): readonly Labels[] {
  const member = workload.spec.template.metadata?.labels ?? {};
  // Ignore selectors that match a pod without labels. An empty selector matches whatever labels the helper has. To
  // avoid a negative selector, such as `app NotIn (db)`, the helper would need `app=db`. With that label, the helper
  // could be adopted by the workload, or be blocked by a NetworkPolicy that allows every pod except the database.
  const selectors = [...ownSelectors(workload), ...(live ?? [])].filter((each) => !each.matches({}));
  const used = selectors.filter((each) => each.matches(member)).flatMap(({ requirements }) => requirements);
  const keys = Object.keys(member).filter((key) => !isOwnerMark(key) && !INJECTS.test(key));
  const selected = keys.filter((key) => live === null || used.some((each) => each.key === key));
  const changing = (changed: readonly string[], kept = keys): Labels =>
    Object.fromEntries(
      kept.map((key) => [key, changed.includes(key) || key === INSTANCE_LABEL ? HELPER : member[key]!]),
    );
  const byValue = keys.filter((key) => used.every((each) => each.key !== key || each.values.length > 0));
  return [
    changing(selected, byValue),
    // The first candidate changes every label that a selector uses. An admission policy may reject that, for example
    // because it requires a valid `team` label. So also offer candidates that change only one of those labels.
    ...(live === null || selected.length < 2 ? [] : selected.map((key) => changing([key]))),
  ].filter((labels) => !selectors.some((each) => each.matches(labels)));
}

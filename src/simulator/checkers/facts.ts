import { parseTime } from '../../base/time.ts';
import type { KubeObject, OwnerReference } from '../../schema/object.ts';
import { labelSelectorMatcher } from '../../schema/selectors.ts';
import type { Call } from '../network/network-client.ts';

/**
 * Reimplements upstream's rules for StatefulSets, pods and PVCs, such as when a pod is available. The checkers avoid
 * the controller's own helpers, so that they do not share its bugs.
 */

/** Labels that the controller sets on the objects it creates. */
export const REVISION_LABEL = 'controller-revision-hash';
export const POD_NAME_LABEL = 'statefulset.kubernetes.io/pod-name';
/**
 * The phases of a finished pod. When such a pod is deleted, the upstream API server removes it without a grace period.
 */
const FINISHED: ReadonlySet<string> = new Set(['Failed', 'Succeeded']);
const RESERVED = 'perdure.dev/reserved-ordinals';
export const OPT_IN_STUCK = 'perdure.dev/stuck-rollout';
export const OPT_IN_COUNTING = 'perdure.dev/max-unavailable-counting';
export const OPT_IN_GROWTH = 'perdure.dev/claim-template-growth';

/** Keys into the object history. */
export const podKey = (namespace: string, name: string): string => `core/pods/${namespace}/${name}`;
export const claimKey = (namespace: string, name: string): string => `core/persistentvolumeclaims/${namespace}/${name}`;
export const setKey = (namespace: string, name: string): string => `apps/statefulsets/${namespace}/${name}`;
export const nodeKey = (name: string): string => `core/nodes/${name}`;

/** Key of the object that a call targets. */
export function keyOfCall({ target: { group, resource, namespace }, name }: Pick<Call, 'target' | 'name'>): string {
  return `${group === '' ? 'core' : group}/${resource}/${namespace === undefined ? '' : `${namespace}/`}${name}`;
}

/** Parses `web-3` as set `web`, ordinal 3. Returns null if the name is not a StatefulSet pod name. */
export function memberName(name: string): { readonly set: string; readonly ordinal: number } | null {
  const dash = name.lastIndexOf('-');
  const digits = name.slice(dash + 1);
  if (dash <= 0 || !/^[0-9]{1,10}$/.test(digits) || Number(digits) > 0x7fffffff) return null;
  return { set: name.slice(0, dash), ordinal: Number(digits) };
}

export function controllerRefs(object: KubeObject): readonly OwnerReference[] {
  return (object.metadata.ownerReferences ?? []).filter((ref) => ref.controller === true);
}

export const controllerRef = (object: KubeObject): OwnerReference | undefined => controllerRefs(object)[0];

export const isTerminating = (object: KubeObject): boolean => object.metadata.deletionTimestamp !== undefined;
export const isFinished = (pod: KubeObject): boolean => FINISHED.has(pod.status?.phase ?? '');
export const isOrdered = (set: KubeObject): boolean => set.spec.podManagementPolicy !== 'Parallel';

function readyCondition(
  pod: KubeObject,
): { readonly status: string; readonly lastTransitionTime?: string } | undefined {
  return (pod.status?.conditions ?? []).find((condition: { type: string }) => condition.type === 'Ready');
}

export const isReady = (pod: KubeObject): boolean => readyCondition(pod)?.status === 'True';

/** Whether the pod has been Ready for the set's minReadySeconds at `nowMs`. */
export function isAvailable(set: KubeObject, pod: KubeObject, nowMs: number): boolean {
  const ready = readyCondition(pod);
  if (ready?.status !== 'True') return false;
  const seconds: number = set.spec.minReadySeconds ?? 0;
  if (seconds === 0) return true;
  return ready.lastTransitionTime !== undefined && parseTime(ready.lastTransitionTime) + seconds * 1000 <= nowMs;
}

/** Whether the pod is Running, available and not terminating. An OrderedReady set waits for this state. */
export function isWell(set: KubeObject, pod: KubeObject, nowMs: number): boolean {
  return pod.status?.phase === 'Running' && !isTerminating(pod) && isAvailable(set, pod, nowMs);
}

/** Whether the pod counts against maxUnavailable. The pod's `status.phase` is ignored. */
export function isUnavailable(set: KubeObject, pod: KubeObject, nowMs: number): boolean {
  return isTerminating(pod) || !isAvailable(set, pod, nowMs);
}

export const replicasOf = (set: KubeObject): number => set.spec.replicas ?? 1;
export const startOf = (set: KubeObject): number => set.spec.ordinals?.start ?? 0;
export const partitionOf = (set: KubeObject): number => set.spec.updateStrategy?.rollingUpdate?.partition ?? 0;
export const annotationOf = (object: KubeObject, name: string): string | undefined =>
  object.metadata.annotations?.[name];

/**
 * Returns the set's desired ordinals in ascending order. They begin at `ordinals.start`, and skip those in the
 * `perdure.dev/reserved-ordinals` annotation.
 */
export function ordinalsOf(set: KubeObject): readonly number[] {
  const reserved = reservedOrdinals(annotationOf(set, RESERVED) ?? '');
  const ordinals: number[] = [];
  for (let ordinal = startOf(set); ordinals.length < replicasOf(set); ordinal++) {
    if (!reserved.some(([first, last]) => first <= ordinal && ordinal <= last)) ordinals.push(ordinal);
  }
  return ordinals;
}

/** Returns the position of an ordinal in `ordinalsOf(set)`, or -1 if it is not one of the set's desired ordinals. */
export const indexOf = (set: KubeObject, ordinal: number): number => ordinalsOf(set).indexOf(ordinal);

/** Parses a list of reserved ordinals, such as `1,4-6`, into ranges. Invalid text gives no ranges. */
function reservedOrdinals(text: string): readonly (readonly [number, number])[] {
  const ranges: [number, number][] = [];
  for (const part of text.split(',')) {
    const match = /^\s*([0-9]+)\s*(?:-\s*([0-9]+)\s*)?$/.exec(part);
    if (match === null) return [];
    ranges.push([Number(match[1]), Number(match[2] ?? match[1])]);
  }
  return ranges;
}

/** Whether the pod's name and labels match the set, regardless of its owner. */
export function fitsSet(set: KubeObject, pod: KubeObject): boolean {
  return (
    pod.metadata.namespace === set.metadata.namespace &&
    memberName(pod.metadata.name ?? '')?.set === set.metadata.name &&
    labelSelectorMatcher(set.spec.selector).matches(pod.metadata.labels)
  );
}

/** Whether the pod matches the set and is controlled by it (by UID). */
export function isMember(set: KubeObject, pod: KubeObject): boolean {
  return controllerRef(pod)?.uid === set.metadata.uid && fitsSet(set, pod);
}

/**
 * Whether the pod is a member, or an orphan that matches the set. This includes a terminating orphan, although the set
 * would not adopt it.
 */
export function mayBeMember(set: KubeObject, pod: KubeObject): boolean {
  const ref = controllerRef(pod);
  return (ref === undefined || ref.uid === set.metadata.uid) && fitsSet(set, pod);
}

export const ordinalOf = (pod: KubeObject): number => memberName(pod.metadata.name ?? '')?.ordinal ?? -1;

/** PVC names for one ordinal, by volumeClaimTemplate name. */
export function claimNames(set: KubeObject, ordinal: number): ReadonlyMap<string, string> {
  const templates: readonly { readonly metadata: { readonly name: string } }[] = set.spec.volumeClaimTemplates ?? [];
  return new Map(templates.map(({ metadata: { name } }) => [name, `${name}-${set.metadata.name}-${ordinal}`]));
}

/** `Kind namespace/name (uid)`, for messages. */
export function described(object: KubeObject): string {
  const { namespace, name, uid } = object.metadata;
  return `${object.kind} ${namespace === undefined ? '' : `${namespace}/`}${name} (${uid})`;
}

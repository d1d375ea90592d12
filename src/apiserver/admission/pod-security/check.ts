import { compareText } from '../../../base/json.ts';

// biome-ignore lint/suspicious/noExplicitAny: pod specs and containers are structurally checked already
export type Spec = any;

/** A violation of a Pod Security level: a short reason, and the offending containers or fields. */
export interface Finding {
  readonly reason: string;
  readonly detail: string;
}

/** One check of the Pod Security Standards; returns null if the pod passes. */
export type Check = (spec: Spec, annotations: Readonly<Record<string, string>>) => Finding | null;

/** Returns all containers of a pod, init containers first, in the order that upstream visits them. */
export function allContainers(spec: Spec): readonly Spec[] {
  return [...(spec.initContainers ?? []), ...(spec.containers ?? []), ...(spec.ephemeralContainers ?? [])];
}

export const quoted = (names: readonly string[]): string => names.map((name) => JSON.stringify(name)).join(', ');

/** Formats names after a singular or plural noun: `container "a"` or `containers "a", "b"`. */
export function counted(one: string, many: string, names: readonly string[]): string {
  return `${names.length === 1 ? one : many} ${quoted(names)}`;
}

export const containersNamed = (containers: readonly Spec[]): string =>
  counted(
    'container',
    'containers',
    containers.map(({ name }) => name),
  );

export const sorted = (texts: Iterable<string>): readonly string[] => [...new Set(texts)].sort(compareText);

/**
 * Describes where a field is set, for a violation message. An example is `pod and container "a"`. Returns an empty
 * string if the field is set nowhere.
 */
export function setters(pod: boolean, containers: readonly Spec[]): string {
  const out = pod ? ['pod'] : [];
  if (containers.length > 0) out.push(containersNamed(containers));
  return out.join(' and ');
}

/** Whether the pod has its own user namespace, in which root has few privileges on the host (KEP-127). */
export const hasOwnUsers = (spec: Spec): boolean => spec.hostUsers === false;

const VALID_SECCOMP: readonly string[] = ['Localhost', 'RuntimeDefault'];

/** Reports seccomp profile types other than Localhost and RuntimeDefault. */
export function badSeccomp(spec: Spec): Finding | null {
  const isBad = (context: Spec): boolean =>
    context?.seccompProfile !== undefined && !VALID_SECCOMP.includes(context.seccompProfile.type);
  const bad = allContainers(spec).filter((container) => isBad(container.securityContext));
  const offenders = setters(isBad(spec.securityContext), bad);
  if (offenders === '') return null;
  const contexts = [spec, ...bad].map((holder) => holder.securityContext).filter(isBad);
  const types = sorted(contexts.map((context) => context.seccompProfile.type));
  return {
    reason: 'seccompProfile',
    detail: `${offenders} must not set securityContext.seccompProfile.type to ${quoted(types)}`,
  };
}

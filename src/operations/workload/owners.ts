// Helm, kubectl and GitOps controllers use labels and annotations to recognise the objects that they may change and
// prune. This file removes or adapts these ownership marks on restored copies.
import type { KubeObject } from '../../schema/object.ts';
import type { Labels } from '../../schema/selectors.ts';

/** Argo CD can use this label to track objects in any namespace. */
export const INSTANCE_LABEL = 'app.kubernetes.io/instance';
const RELEASE_NAMESPACE = 'meta.helm.sh/release-namespace';

const CLUSTER_WIDE = [
  /^argocd\.argoproj\.io\/(tracking-id|instance|installation-id)$/,
  /^(kustomize|helm)\.toolkit\.fluxcd\.io\/name(space)?$/,
  /^(applyset\.kubernetes\.io|kapp\.k14s\.io|objectset\.rio\.cattle\.io|configmanagement\.gke\.io|configsync\.gke\.io)\//,
  /^config\.k8s\.io\/owning-inventory$/,
];
/**
 * The ownership marks that apply only within a namespace. The last-applied configuration counts as one, because
 * `kubectl apply --prune` deletes only objects that have this annotation.
 */
const WITHIN_NAMESPACE =
  /^(meta\.helm\.sh\/.*|app\.kubernetes\.io\/managed-by|kubectl\.kubernetes\.io\/last-applied-configuration)$/;

/** Whether a label or annotation key marks an object as owned by a tool that works across namespaces. */
export const isOwnerMark = (key: string): boolean => CLUSTER_WIDE.some((mark) => mark.test(key));

export type Marks = Pick<KubeObject['metadata'], 'labels' | 'annotations'>;

function without<T extends Marks>(metadata: T, isMark: (key: string) => boolean): T {
  const { labels, annotations } = metadata;
  const rest = (all: Labels): Labels => Object.fromEntries(Object.entries(all).filter(([key]) => !isMark(key)));
  return {
    ...metadata,
    ...(labels && { labels: rest(labels) }),
    ...(annotations && { annotations: rest(annotations) }),
  };
}

/** Removes all ownership marks from a copy restored under a new name, since no chart or Git repository defines it. */
export const disowned = <T extends Marks>(metadata: T): T =>
  without(metadata, (key) => isOwnerMark(key) || WITHIN_NAMESPACE.test(key));

/** Adapts the ownership marks to another namespace, so that a Helm release of the same name can adopt the copy. */
export function movedTo<T extends Marks>(namespace: string, metadata: T): T {
  const isHelms = metadata.annotations?.[RELEASE_NAMESPACE] !== undefined;
  const rest = without(metadata, (key) => isOwnerMark(key) || (key === INSTANCE_LABEL && !isHelms));
  return isHelms ? { ...rest, annotations: { ...rest.annotations, [RELEASE_NAMESPACE]: namespace } } : rest;
}

import type { KubeObject } from '../../schema/object.ts';
import { canonicalJson } from './canonical-json.ts';
import type { PodTemplate } from './template-pods.ts';

/** A stored version of a workload's pod template. */
export interface ControllerRevision extends KubeObject {
  readonly data: { readonly spec?: { readonly template?: PodTemplate & { readonly $patch?: string } } };
  readonly revision: number;
}

/** The label that identifies a template revision. It is set on pods and on ControllerRevisions. */
export const REVISION_LABEL = 'controller-revision-hash';

const encoded = new WeakMap<object, string>();

/**
 * A revision's data: a strategic merge patch that replaces the whole template. Only the template is versioned. Keys are
 * sorted, because clients compare the data byte for byte with their own encoding of the template (upstream:
 * pkg/controller/daemon/update.go, Match).
 */
export function revisionData(template: PodTemplate): object {
  return JSON.parse(templateBytes(template));
}

/** The canonical JSON of a template's revision data. Cached per template. */
export function templateBytes(template: PodTemplate): string {
  let bytes = encoded.get(template);
  if (bytes === undefined) {
    bytes = canonicalJson({ spec: { template: { ...template, $patch: 'replace' } } });
    encoded.set(template, bytes);
  }
  return bytes;
}

/** The canonical JSON of a stored revision's data. */
export function storedBytes(revision: ControllerRevision): string {
  let bytes = encoded.get(revision.data);
  if (bytes === undefined) {
    bytes = canonicalJson(revision.data);
    encoded.set(revision.data, bytes);
  }
  return bytes;
}

import type { KubeObject } from '../../schema/object.ts';
import {
  type FieldMatcher,
  type LabelMatcher,
  parseFieldSelector,
  parseLabelSelector,
} from '../../schema/selectors.ts';
import { badRequest } from '../../schema/status.ts';
import type { ServedKind } from '../registry.ts';

/** The parsed label and field selectors of a list or watch. */
export interface Selection {
  /** True when there is neither a label nor a field selector. */
  readonly everything: boolean;
  /** The name, if the field selector requires an exact `metadata.name`. */
  readonly name: string | undefined;
  /** The namespace, if the field selector requires an exact `metadata.namespace`. */
  readonly namespace: string | undefined;
  /**
   * True if the selector uses version-specific fields of a custom resource. The caller must then convert objects with
   * `ready` (versions.ts) before it calls `matches`.
   */
  readonly ofVersion: boolean;
  matches(object: KubeObject): boolean;
}

const ALL: Selection = {
  everything: true,
  name: undefined,
  namespace: undefined,
  ofVersion: false,
  matches: () => true,
};

function readField(kind: ServedKind, object: KubeObject, key: string): string {
  if (key === 'metadata.name') return object.metadata.name ?? '';
  if (key === 'metadata.namespace') return object.metadata.namespace ?? '';
  return kind.definition.selectableFields?.[key]?.(kind.custom?.read(object) ?? object) ?? '';
}

/**
 * Whether a field selector may use the field `key`. `metadata.namespace` is not allowed for a cluster-scoped kind that
 * defines its own selectable fields (k8s.io/apiserver pkg/registry/generic/matcher.go).
 */
function known(kind: ServedKind, key: string): boolean {
  const own = kind.definition.selectableFields;
  if (key === 'metadata.name') return true;
  if (key === 'metadata.namespace') return own === undefined || kind.definition.namespaced;
  return own !== undefined && key in own;
}

function unsupported(kind: ServedKind, key: string): Error {
  const { definition } = kind;
  if (definition.kind === 'Job') return badRequest(`field label "${key}" not supported for Job`);
  if (definition.selectableFields !== undefined || kind.custom !== null) {
    return badRequest(`field label not supported: ${key}`);
  }
  return badRequest(`"${key}" is not a known field selector: only "metadata.name", "metadata.namespace"`);
}

/** Parses both selectors. Throws BadRequest for invalid syntax or a field that is not selectable. */
export function selectionOf(
  kind: ServedKind,
  labelSelector: string | undefined,
  fieldSelector: string | undefined,
): Selection {
  const labels: LabelMatcher | null = labelSelector ? parseLabelSelector(labelSelector) : null;
  const fields: FieldMatcher | null = fieldSelector ? parseFieldSelector(fieldSelector) : null;
  for (const requirement of fields?.requirements ?? []) {
    if (!known(kind, requirement.key)) throw unsupported(kind, requirement.key);
  }
  const byLabel = labels === null || labels.everything ? null : labels;
  const byField = fields === null || fields.requirements.length === 0 ? null : fields;
  if (byLabel === null && byField === null) return ALL;
  return {
    everything: false,
    name: byField?.exact('metadata.name'),
    namespace: byField?.exact('metadata.namespace'),
    ofVersion:
      kind.custom !== null &&
      kind.custom.webhook !== null &&
      (byField?.requirements ?? []).some(({ key }) => !key.startsWith('metadata.')),
    matches: (object) =>
      (byLabel === null || byLabel.matches(object.metadata.labels)) &&
      (byField === null || byField.matches((key) => readField(kind, object, key))),
  };
}

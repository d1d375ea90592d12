/**
 * The `kubectl explain` texts of one group-version, keyed by OpenAPI definition (such as `StatefulSetSpec`) and then by
 * field. The key `''` holds the text for the definition itself. The texts describe Perdure's behavior and are not
 * copied from upstream. Use only ASCII, which V8 stores in one byte per character instead of two.
 */
export interface Texts {
  /** The prefix of the definition names, such as `io.k8s.api.apps.v1`. */
  readonly prefix: string;
  readonly texts: Readonly<Record<string, Readonly<Record<string, string>>>>;
}

/** Descriptions of the fields that all condition types share. */
export const CONDITION = {
  type: 'Type of the condition. Each type appears at most once in a list.',
  status: 'Status of the condition: `True`, `False` or `Unknown`.',
  lastTransitionTime: 'When status last changed; a new reason or message does not update it.',
  reason: 'Machine-readable CamelCase reason for the status.',
  message: 'Human-readable explanation; may be empty.',
} as const;

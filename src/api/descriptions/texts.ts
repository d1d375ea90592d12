/**
 * Texts of one group-version: by definition (`StatefulSetSpec`), then by field; what stands under the empty name is said of
 * the definition itself. Written from what this system does, not taken from upstream. ASCII only: such strings take half.
 */
export interface Texts {
  /** What stands before the names here: `io.k8s.api.apps.v1`. */
  readonly prefix: string;
  readonly texts: Readonly<Record<string, Readonly<Record<string, string>>>>;
}

/** Of conditions of any kind. */
export const CONDITION = {
  type: 'Type of the condition. Each type appears at most once in a list.',
  status: 'Status of the condition: `True`, `False` or `Unknown`.',
  lastTransitionTime: 'When status last changed; a new reason or message does not update it.',
  reason: 'Machine-readable CamelCase reason for the status.',
  message: 'Human-readable explanation; may be empty.',
} as const;

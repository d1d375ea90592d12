import type { Endpoint, Resource } from './catalog.ts';
import type { Json } from './connection.ts';
import type { Edit } from './edits.ts';

export type Query = readonly (readonly [string, string])[];

export type Encoding = 'json' | 'yaml' | 'protobuf';

/**
 * A body is described, not spelled out, because it starts from what each server holds:
 * - `document`: `base` with the edits
 * - `live`: the stored object with the edits
 * - `json`, `merge`, `strategic`: the patch that makes the edits of the stored object, with `extra` added to it
 */
export interface Body {
  readonly form: 'document' | 'live' | 'json' | 'merge' | 'strategic';
  readonly base?: Json;
  readonly edits: readonly Edit[];
  readonly extra?: Json;
  readonly encoding?: Encoding | undefined;
  /** What is done to the encoded text. */
  readonly damage?: 'duplicate' | 'truncate' | 'empty' | 'array' | 'null' | 'trailing' | undefined;
}

export interface Step {
  /** What the request is meant as; the report groups by it. */
  readonly verb: string;
  readonly method: string;
  readonly path: string;
  readonly endpoint: Endpoint;
  readonly query: Query;
  readonly headers: Readonly<Record<string, string>>;
  readonly body?: Body | undefined;
  /** Skipped when the object exists. */
  readonly ifAbsent?: boolean;
}

/** Requests about one object, in order. Strings may contain the variables of variables.ts. */
export interface Case {
  /** With the resource, it reproduces the case. */
  readonly seed: number;
  readonly resource: Resource;
  readonly steps: readonly Step[];
}

export const collectionPath = ({ root, namespaced, plural }: Resource): string =>
  `${root}${namespaced ? '/namespaces/$namespace' : ''}/${plural}`;

export const objectPath = (resource: Resource): string => `${collectionPath(resource)}/$name`;

import type { Clock } from '../base/clock.ts';
import type { Random } from '../base/random.ts';
import type { FieldErrors } from './field-errors.ts';
import type { GatedFields } from './gated-fields.ts';
import type { KubeObject } from './object.ts';
import type { StructInfo } from './types.ts';

/**
 * A mutable working copy of an API object. A kind's strategy (its hooks for creates and updates) modifies the draft in
 * place, and the server freezes it when it is stored.
 */
// biome-ignore lint/suspicious/noExplicitAny: bodies are structurally checked before a strategy sees them
export type Draft = { apiVersion: string; kind: string; metadata: any; [field: string]: any };

export type FeatureGates = Readonly<Record<string, boolean>>;

export interface UserInfo {
  readonly name: string;
  readonly uid?: string;
  readonly groups: readonly string[];
  readonly extra?: Readonly<Record<string, readonly string[]>>;
}

/** The dependencies and request details available to a strategy. */
export interface StrategyContext {
  readonly clock: Clock;
  readonly random: Random;
  readonly gates: FeatureGates;
  readonly user: UserInfo;
  readonly dryRun: boolean;
  /** Reads another object, such as a PVC's StorageClass or a Namespace; returns null if it does not exist. */
  lookup(resource: string, group: string, namespace: string, name: string): KubeObject | null;
}

type Verb = 'create' | 'delete' | 'deletecollection' | 'get' | 'list' | 'patch' | 'update' | 'watch';
export const ALL_VERBS: readonly Verb[] = [
  'create',
  'delete',
  'deletecollection',
  'get',
  'list',
  'patch',
  'update',
  'watch',
];

/**
 * How names are validated: as a DNS-1123 subdomain, a DNS-1123 label or a path segment (apimachinery pkg/api/validation/objectmeta.go), or
 * by a custom function.
 */
export type NameRule = 'subdomain' | 'subdomain-name-only' | 'label' | 'path' | ((name: string) => readonly string[]);

/** Table column; `cell` is evaluated on the object as stored, with `now` for ages. */
export interface Column {
  readonly name: string;
  readonly type: 'string' | 'integer' | 'number' | 'boolean' | 'date';
  readonly format?: string;
  readonly priority?: number;
  readonly description?: string;
  readonly cell: (object: KubeObject, now: number) => string | number | boolean | null;
}

export interface RowCondition {
  readonly type: string;
  readonly status: string;
  readonly reason?: string;
  readonly message?: string;
}

/** How one endpoint (the main resource, status or another subresource) prepares and validates an update. */
export interface UpdateStrategy {
  /** Overrides `KindDefinition.metadataOnUpdate` for this endpoint. For `/status`, the default is `['change']`. */
  readonly metadataOnUpdate?: KindDefinition['metadataOnUpdate'];
  /**
   * Restores from `old` the fields that this endpoint is not allowed to change. Also increments the generation if the
   * kind has one.
   */
  prepare?(draft: Draft, old: KubeObject, context: StrategyContext): void;
  validate?(object: KubeObject, old: KubeObject, errors: FieldErrors, context: StrategyContext): void;
  warnings?(object: KubeObject, old: KubeObject, context: StrategyContext): readonly string[];
}

export interface CreateStrategy {
  prepare?(draft: Draft, context: StrategyContext): void;
  validate?(object: KubeObject, errors: FieldErrors, context: StrategyContext): void;
  warnings?(object: KubeObject, context: StrategyContext): readonly string[];
}

/**
 * Describes a kind that is served under its own group-version but stored under another, and converts between the two.
 * HorizontalPodAutoscaler (v1 and v2) and Event are served this way.
 */
interface SecondVersion {
  /** The `group/version/plural` under which objects of this kind are stored. */
  readonly storedAs: string;
  toStored(object: Draft): Draft;
  fromStored(object: KubeObject): Draft;
}

/** Maps a kind's replicas and selector to its `/scale` subresource. */
export interface ScaleMapping {
  readonly specReplicas: (object: KubeObject) => number;
  readonly statusReplicas: (object: KubeObject) => number;
  /** Selector in its text form. */
  readonly selector: (object: KubeObject) => string;
  readonly setReplicas: (draft: Draft, replicas: number) => void;
  /** The path of the replicas field. Default: `spec.replicas`. */
  readonly path?: readonly string[];
}

/**
 * Defines one kind. Each kind's file in `src/api/` exports one of these, and `src/api/index.ts` lists it. Discovery, OpenAPI, decoding,
 * patching, tables and storage are derived from it. Omitted options default to the common case: all verbs, subdomain names, unconditional
 * updates allowed, no create on update, no generation.
 */
export interface KindDefinition {
  readonly group: string;
  readonly version: string;
  readonly kind: string;
  readonly plural: string;
  readonly singular?: string;
  readonly shortNames?: readonly string[];
  readonly categories?: readonly string[];
  readonly namespaced: boolean;
  readonly struct: StructInfo;
  readonly verbs?: readonly Verb[];
  /** False for kinds that are never stored, such as reviews. */
  readonly persisted?: boolean;
  readonly nameRule?: NameRule;
  readonly generation?: boolean;
  /** Whether an update without a resourceVersion is accepted. Default: true. */
  readonly unconditionalUpdate?: boolean;
  readonly createOnUpdate?: boolean;
  /**
   * The metadata checks to repeat on an update. Upstream validates metadata once in generic code, and for most kinds
   * again in the kind's own code. We do the same, so that the errors match.
   * - `change` compares the new metadata with the old.
   * - `itself` validates the new metadata alone, as on a create.
   *
   * Built-in kinds default to both, which fits a kind whose update validation calls its create validation. Custom kinds
   * default to `change`.
   */
  readonly metadataOnUpdate?: readonly ('change' | 'itself')[];
  /** If true, finalizer names need no domain prefix, as on custom resources. */
  readonly anyFinalizers?: boolean;
  /** If true, a DELETE returns the deleted object instead of a Status. */
  readonly returnsDeleted?: boolean;
  /**
   * If true, a create keeps the status in the request, as for Nodes. Otherwise the status is dropped before
   * `create.prepare`.
   */
  readonly keepsStatusOnCreate?: boolean;
  readonly defaultPropagation?: 'Background' | 'Orphan';
  /** Applies this version's defaults in place. It runs after every decode, including the decode of a patched object. */
  readonly defaults?: (draft: Draft) => void;
  /** Fields of features that are off by default. They are dropped before `prepare`. */
  readonly gatedFields?: readonly GatedFields[];
  readonly create?: CreateStrategy;
  readonly update?: UpdateStrategy;
  /**
   * If set, the kind has a `/status` subresource. With the empty strategy `{}`, an update takes only the status from
   * the request and keeps the spec.
   */
  readonly status?: UpdateStrategy;
  readonly scale?: ScaleMapping;
  /** Additional subresources, which the API server implements (log, exec, binding, eviction, token ...). */
  readonly subresources?: Readonly<Record<string, SubresourceInfo>>;
  readonly columns?: readonly Column[];
  /**
   * Annotations that are derived from fields when an object is served. The metadata in Table rows omits these
   * annotations.
   */
  readonly derivedAnnotations?: readonly string[];
  readonly rowConditions?: (object: KubeObject) => readonly RowCondition[];
  /** The field selector keys besides metadata.name and metadata.namespace, with their accessors. */
  readonly selectableFields?: Readonly<Record<string, (object: KubeObject) => string>>;
  /**
   * The paths to leave out of a writer's managedFields entry, keyed by endpoint. An example of a path is `['metadata',
   * 'labels']`. By default, the main resource leaves out status, and `/status` leaves out spec.
   */
  readonly resetFields?: Readonly<Record<string, readonly (readonly string[])[]>>;
  readonly secondVersion?: SecondVersion;
  /** For graceful deletion (Pod): the grace period in seconds for this request; 0 removes the object immediately. */
  readonly graceSeconds?: (object: KubeObject, requested: number | undefined) => number;
  /** Returns a warning for the client if Perdure ignores any part of a newly created object. Returns null otherwise. */
  readonly ignored?: (
    object: KubeObject,
    list: (resource: string, group: string) => readonly KubeObject[],
  ) => string | null;
  /** The `Warning` header for every request to a deprecated kind. */
  readonly deprecation?: string;
}

export interface SubresourceInfo {
  readonly kind: string;
  readonly group?: string;
  readonly version?: string;
  readonly verbs: readonly string[];
  /** The structure of the request body, if its kind differs from the parent's. */
  readonly struct?: StructInfo;
  /**
   * The update strategy. Only subresources that update the parent object have one (ephemeralcontainers, resize,
   * finalize, approval).
   */
  readonly strategy?: UpdateStrategy;
}

import type { Column, KindDefinition, RowCondition } from './kind.ts';
import type { KubeObject, ObjectMeta } from './object.ts';

/** Which form of the object a row carries (`includeObject`). */
type IncludeObject = 'None' | 'Metadata' | 'Object';

interface ColumnDefinition {
  readonly name: string;
  readonly type: string;
  readonly format: string;
  readonly description: string;
  readonly priority: number;
}

export interface PartialObjectMetadata {
  readonly kind: 'PartialObjectMetadata';
  readonly apiVersion: string;
  readonly metadata: ObjectMeta;
}

interface TableRow {
  readonly cells: readonly (string | number | boolean | null)[];
  readonly conditions?: readonly RowCondition[];
  readonly object: KubeObject | PartialObjectMetadata | null;
}

/** Metadata of the list or object a Table shows. */
interface TableMeta {
  readonly resourceVersion?: string;
  readonly continue?: string;
  readonly remainingItemCount?: number;
}

/**
 * A meta.k8s.io Table. It always includes all columns. By default, clients hide the columns whose priority is above 0.
 */
export interface Table {
  readonly kind: 'Table';
  readonly apiVersion: string;
  readonly metadata: TableMeta;
  /** Null in all but the first event of a watch. */
  readonly columnDefinitions: readonly ColumnDefinition[] | null;
  readonly rows: readonly TableRow[];
}

/** The columns for kinds that define none. */
const DEFAULT_COLUMNS: readonly Column[] = [
  {
    name: 'Name',
    type: 'string',
    format: 'name',
    description: 'Name of the object, unique within its namespace.',
    cell: (object) => object.metadata.name ?? '',
  },
  {
    name: 'Created At',
    type: 'date',
    description: 'The time the server took the object in, in RFC 3339 form and UTC.',
    cell: (object) => object.metadata.creationTimestamp ?? null,
  },
];

/** The parts of a kind's definition that affect Tables. */
export type TableKind = Pick<KindDefinition, 'columns' | 'rowConditions' | 'derivedAnnotations'>;

const definitions = new WeakMap<readonly Column[], readonly ColumnDefinition[]>();

/** Returns the column definitions of a kind, with defaults for any omitted format, description or priority. */
export function columnDefinitions(kind: TableKind): readonly ColumnDefinition[] {
  const columns = kind.columns ?? DEFAULT_COLUMNS;
  const hit = definitions.get(columns);
  if (hit !== undefined) return hit;
  // The description defaults to the column's name, because upstream describes every column and clients may show the
  // description.
  const list = columns.map(({ name, type, format = '', description = name, priority = 0 }) => ({
    name,
    type,
    format,
    description,
    priority,
  }));
  definitions.set(columns, list);
  return list;
}

function partialObjectMetadata(object: KubeObject, version = 'v1'): PartialObjectMetadata {
  return { kind: 'PartialObjectMetadata', apiVersion: `meta.k8s.io/${version}`, metadata: object.metadata };
}

/**
 * Returns the object without the annotations that are derived from its fields. Upstream's Table rows lack these
 * annotations, because upstream builds the rows before it adds the annotations.
 */
function withoutDerived(object: KubeObject, derived: readonly string[] | undefined): KubeObject {
  const annotations = object.metadata.annotations;
  if (derived === undefined || annotations === undefined || !derived.some((key) => key in annotations)) return object;
  const kept = Object.fromEntries(Object.entries(annotations).filter(([key]) => !derived.includes(key)));
  const { annotations: _, ...metadata } = object.metadata;
  return { ...object, metadata: Object.keys(kept).length === 0 ? metadata : { ...metadata, annotations: kept } };
}

/** One row: cells in column order, ages relative to `now` (milliseconds). */
function tableRow(
  kind: TableKind,
  object: KubeObject,
  now: number,
  includeObject: IncludeObject | string,
  version = 'v1',
): TableRow {
  const conditions = kind.rowConditions?.(object) ?? [];
  const shown =
    includeObject === 'None'
      ? null
      : includeObject === 'Object'
        ? object
        : partialObjectMetadata(withoutDerived(object, kind.derivedAnnotations), version);
  return {
    cells: (kind.columns ?? DEFAULT_COLUMNS).map((column) => column.cell(object, now)),
    ...(conditions.length === 0 ? {} : { conditions }),
    object: shown,
  };
}

/**
 * Builds a Table (apimachinery metav1.Table). For a list, pass the list's metadata. For a single object, `metadata` can
 * be omitted, and the Table then gets the object's resourceVersion.
 */
export function toTable(
  kind: TableKind,
  objects: readonly KubeObject[],
  now: number,
  includeObject: IncludeObject | string = 'Metadata',
  metadata?: TableMeta,
  version = 'v1',
): Table {
  const only = objects.length === 1 ? objects[0]?.metadata.resourceVersion : undefined;
  return {
    kind: 'Table',
    apiVersion: `meta.k8s.io/${version}`,
    metadata: metadata ?? (only === undefined ? {} : { resourceVersion: only }),
    columnDefinitions: columnDefinitions(kind),
    rows: objects.map((object) => tableRow(kind, object, now, includeObject, version)),
  };
}

import { deepEqual, isRecord, type JsonRecord } from '../../base/json.ts';
import { decodes } from '../decode.ts';
import type { KubeObject, ManagedFieldsEntry } from '../object.ts';
import { badRequest, StatusError } from '../status.ts';
import { structOf } from '../structure.ts';
import type { StructInfo } from '../types.ts';
import { conflictStatus, conflictsOf } from './conflicts.ts';
import { type Entries, entryOf, fieldsOf, inOrder, NO_ENTRIES } from './entries.ts';
import { difference, EMPTY, type FieldSet, isEmpty, recursiveDifference, union } from './field-set.ts';
import { fieldSetOf, withoutNeverOwned } from './field-set-of.ts';
import { refreshLastApplied, takeoverPaths } from './last-applied.ts';
import { mergeObjects } from './merge.ts';
import { prune } from './prune.ts';
import { booked, ownableChanges, type ResetPaths, released, resetSet } from './track-update.ts';
import { typingProblem } from './typing.ts';

interface ApplyRequest {
  readonly kind: { readonly group: string; readonly version: string; readonly kind: string };
  readonly struct: StructInfo;
  /** The stored object; null when the apply creates. */
  readonly live: KubeObject | null;
  /** The applied configuration as plain parsed JSON. It has not been decoded against the kind's structure. */
  readonly patch: JsonRecord;
  readonly manager: string;
  /** The apiVersion of the request, such as `apps/v1`. */
  readonly apiVersion: string;
  /** The subresource of the request, or '' for the main resource. */
  readonly subresource: string;
  readonly force: boolean;
  /** The current time in RFC 3339 format, in whole seconds. */
  readonly now: string;
  readonly reset: ResetPaths;
}

interface ApplyResult {
  /**
   * The merged and pruned object, without managedFields. It is not decoded and may contain nulls. If nothing changed,
   * this is the live object.
   */
  readonly object: JsonRecord;
  readonly managedFields: Entries;
}

/** The manager that owns the fields that existed before the first apply. */
const BEFORE_FIRST_APPLY = 'before-first-apply';
/**
 * The field manager name of kubectl's server-side apply. This manager may take over fields that kubectl set earlier
 * with client-side apply.
 */
const KUBECTL = 'kubectl';

/**
 * Whether the value is a well-formed managedFields list. As in upstream, only a well-formed list in a patch gets the
 * error "managedFields must be nil". A later step rejects a malformed one.
 */
function isEntryList(value: unknown): boolean {
  const struct = structOf('io.k8s.apimachinery.pkg.apis.meta.v1.ManagedFieldsEntry');
  return Array.isArray(value) && value.every((entry) => isRecord(entry) && decodes(struct, entry));
}

function checkPatch({ patch, kind, apiVersion }: ApplyRequest): void {
  const metadata = (patch.metadata ?? {}) as JsonRecord;
  if (patch.apiVersion !== apiVersion || patch.kind !== kind.kind) {
    const version = String(patch.apiVersion ?? '');
    const slashed = version.includes('/') ? version : `/${version}`;
    throw badRequest(`invalid object type: ${slashed}, Kind=${String(patch.kind ?? '')}`);
  }
  if (isEntryList(metadata.managedFields)) {
    throw badRequest('metadata.managedFields must be nil');
  }
}

function checkTyping({ struct, patch, kind, apiVersion }: ApplyRequest): void {
  const problem = typingProblem(struct, patch);
  if (problem === null) return;
  const metadata = (patch.metadata ?? {}) as JsonRecord;
  const object = `${String(metadata.namespace ?? '')}/${String(metadata.name ?? '')}`;
  const type = `${kind.group === '' ? '/' : ''}${apiVersion}, Kind=${kind.kind}`;
  throw new StatusError(500, '', `failed to create typed patch object (${object}; ${type}): ${problem}`);
}

function withoutManagedFields(object: KubeObject): JsonRecord {
  const { managedFields: _, ...metadata } = object.metadata;
  return { ...object, metadata };
}

/**
 * Returns the managedFields entries before this apply. If the live object has none, all of its fields are first
 * assigned to the manager `before-first-apply`.
 */
function startingEntries({ live, struct, apiVersion, subresource, now, reset }: ApplyRequest): Entries {
  const entries = live?.metadata.managedFields ?? NO_ENTRIES;
  if (live === null || entries.length > 0) return entries;
  const changes = ownableChanges(struct, null, live, reset);
  return booked(NO_ENTRIES, changes, { manager: BEFORE_FIRST_APPLY, apiVersion, subresource, now });
}

const isOwn = (entry: ManagedFieldsEntry, manager: string, subresource: string): boolean =>
  entry.operation === 'Apply' && entry.manager === manager && (entry.subresource ?? '') === subresource;

/**
 * Throws if there are conflicts, unless the apply is forced. kubectl may also take over fields from its own client-side
 * apply without force.
 */
function judgeConflicts(
  request: ApplyRequest,
  others: Entries,
  changed: FieldSet | null,
  live: JsonRecord | null,
): void {
  if (request.force) return;
  const conflicts = conflictsOf(others, changed);
  if (conflicts.length === 0) return;
  if (request.manager !== KUBECTL || live === null) throw conflictStatus(conflicts);
  const allowed = takeoverPaths(request.struct, live);
  const real = conflicts
    .map(({ entry, paths }) => ({ entry, paths: difference(paths, allowed) }))
    .filter(({ paths }) => !isEmpty(paths));
  if (real.length > 0) throw conflictStatus(real);
}

/**
 * Performs a server-side apply (KEP-555). The caller must decode and default the result. The steps are:
 * 1. Merge the configuration into the live object.
 * 2. Remove the fields that the manager no longer applies.
 * 3. Reject changes to other managers' fields, unless the apply is forced.
 * 4. Update managedFields.
 *
 * @throws StatusError with one of these codes:
 * - 400 if the patch has the wrong apiVersion or kind, or contains managedFields
 * - 409 for conflicts, which are listed in the causes
 * - 500 if the patch does not match the schema
 */
export function serverSideApply(request: ApplyRequest): ApplyResult {
  checkPatch(request);
  checkTyping(request);
  const { struct, patch, manager, apiVersion, subresource, reset } = request;
  const live = request.live === null ? null : withoutManagedFields(request.live);
  const start = startingEntries(request);
  const own = start.find((entry) => isOwn(entry, manager, subresource));
  const others = start.filter((entry) => entry !== own);
  const applied = recursiveDifference(fieldSetOf(struct, patch), resetSet(reset));
  const merged = mergeObjects(struct, live ?? {}, patch);
  const owned = others.reduce((set, entry) => union(set, fieldsOf(entry)), applied);
  const last = own === undefined ? EMPTY : fieldsOf(own);
  const next = isEmpty(last) ? merged : prune(struct, merged, last, owned);
  const changes = ownableChanges(struct, live as unknown as KubeObject | null, next as unknown as KubeObject, reset);
  judgeConflicts(request, others, changes.changed, live);

  const unchanged = live !== null && deepEqual(live, next);
  const entries = others.map((entry) => released(entry, changes)).filter((entry) => entry !== null);
  const set = withoutNeverOwned(applied);
  if (!isEmpty(set)) {
    // If the apply changes nothing, keep the timestamp of the manager's entry. An entry without a timestamp does not
    // get one.
    const time = unchanged ? own?.time : request.now;
    entries.push(entryOf({ manager, operation: 'Apply', apiVersion, subresource }, time, set));
  }
  const object = unchanged && live !== null ? live : next;
  return {
    object: manager === KUBECTL ? refreshLastApplied(object, patch) : object,
    managedFields: inOrder(entries),
  };
}

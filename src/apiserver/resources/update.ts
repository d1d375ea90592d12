import { deepEqual, setOwn } from '../../base/json.ts';
import { emptyToNull } from '../../schema/empty-collections.ts';
import { FieldErrors, invalidStatus } from '../../schema/field-errors.ts';
import { dropGatedFields } from '../../schema/gated-fields.ts';
import type { Draft, UpdateStrategy } from '../../schema/kind.ts';
import { validateMetadataUpdate } from '../../schema/metadata.ts';
import type { KubeObject, ManagedFieldsEntry } from '../../schema/object.ts';
import { copyDecoded } from '../../schema/sent-empty.ts';
import { conflict, notFound, STALE_WRITE } from '../../schema/status.ts';
import type { Entry } from '../../store/store.ts';
import { StoreConflict } from '../../store/store.ts';
import type { Attributes, Booking } from '../admission/plugin.ts';
import type { Answer, Body, Call } from '../call.ts';
import { type Core, strategyContext } from '../core.ts';
import { objectKey, type ServedKind } from '../registry.ts';
import { NO_ALLOCATION } from './allocation.ts';
import { createDraft } from './create.ts';
import { decodeBody } from './decoding.ts';
import { encoder, finished, finishedEncoder } from './encode.ts';
import { writeRevision } from './list-options.ts';
import { bookUpdate } from './managers.ts';
import { dedupeOwners, restoreSystemFields, settleName, settleNamespace } from './metadata.ts';
import { validateChange } from './ratchet.ts';
import { storeObject } from './store-object.ts';
import { validated, validateType } from './validate.ts';
import { convertedToStore, ready, servedBytes, toServed, toStored, trusted } from './versions.ts';

/** Builds the updated object. `live` is the current object, converted to the request's API version. It is frozen. */
export type Change = (live: KubeObject) => Draft;

/** Records the change in managedFields. Apply supplies its own implementation. */
export type Book = (draft: Draft, live: KubeObject) => void;

/**
 * The maximum number of attempts for a write that specifies no resourceVersion. Such a write can still conflict if the
 * object changes during admission.
 */
const MAX_TRIES = 8;

/** Handles a PUT of the main resource, or of a subresource such as `status` that updates the same object. */
export function update(core: Core, call: Call, body: Body): Promise<Answer> {
  const entry = core.store.getPending<KubeObject>(objectKey(call.kind, call.namespace, call.name));
  const back = sendsBack('spec', call, body, entry?.value);
  const sameMetadata = sendsBack('metadata', call, body, entry?.value);
  // An unchanged spec or metadata needs no decoding, so give the decoder `{}` and put the stored value back afterwards.
  // The placeholder keeps the key in its position, which preserves the key order of the stored object.
  const places = { ...(back ? { spec: {} } : {}), ...(sameMetadata ? { metadata: {} } : {}) };
  const read = back || sameMetadata ? { ...body, json: { ...(body.json as object), ...places } } : body;
  const draft = decodeBody(read, call.kind.body, call, core.kinds);
  if (back) draft.spec = entry!.value.spec;
  if (sameMetadata) draft.metadata = { ...entry!.value.metadata };
  settleNamespace(call, draft);
  settleName(call, draft);
  if (entry === null) return createByUpdate(core, call, draft);
  return change(core, call, (live) => {
    checkUid(call, draft, live);
    const fresh = copyDecoded(draft);
    fresh.metadata = copyDecoded(draft.metadata);
    if (!back) call.kind.definition.defaults?.(fresh);
    return fresh;
  });
}

/**
 * Whether a status update carries the stored spec or metadata itself (`===`), instead of a copy. This happens when an
 * in-process controller reads an object and sends it back with a new status. The reused part needs no decoding or
 * defaulting, because only the status changes.
 */
function sendsBack(
  part: 'spec' | 'metadata',
  { kind, subresource }: Call,
  { json }: Body,
  live: KubeObject | undefined,
): boolean {
  if (subresource !== 'status' || kind.custom !== null || live?.[part] === undefined) return false;
  return (json as Partial<KubeObject> | null)?.[part] === live[part];
}

async function createByUpdate(core: Core, call: Call, draft: Draft): Promise<Answer> {
  const { definition, subject } = call.kind;
  const uid: string = draft.metadata.uid ?? '';
  if (definition.createOnUpdate !== true || (call.subresource !== '' && call.subresource !== 'status')) {
    throw notFound(subject, call.name);
  }
  if (uid !== '') throw conflict(subject, call.name, uidMismatch(call.kind, call.namespace, call.name, uid, ''));
  call.authorize?.('create', { group: subject.group, resource: subject.resource, subresource: '', name: call.name });
  definition.defaults?.(draft);
  return createDraft(core, call, draft, call.subresource === '' ? undefined : () => {});
}

/** Reads, modifies, validates and writes an object. Retries on a conflict unless the request specified a resourceVersion. */
export async function change(core: Core, call: Call, make: Change, book?: Book): Promise<Answer> {
  const key = objectKey(call.kind, call.namespace, call.name);
  for (let attempt = 1; ; attempt++) {
    const entry = core.store.getPending<KubeObject>(key);
    if (entry === null) throw notFound(call.kind.subject, call.name);
    try {
      return await changeOnce(core, call, entry, make, book);
    } catch (error) {
      if (!(error instanceof StoreConflict)) throw error;
      if (attempt >= MAX_TRIES) throw conflict(call.kind.subject, call.name, STALE_WRITE);
    }
  }
}

async function changeOnce(
  core: Core,
  call: Call,
  entry: Entry<KubeObject>,
  make: Change,
  book: Book | undefined,
): Promise<Answer> {
  const { kind } = call;
  const converting = ready(core, kind, [entry.value]);
  if (converting !== null) await converting;
  const live = toServed(kind, entry.value);
  // A custom resource is validated in the version of the request.
  const before = kind.custom === null ? entry.value : live;
  const draft = make(live);
  if (kind.definition.namespaced) draft.metadata.namespace ??= call.namespace;
  dedupeOwners(draft, call.warn);
  if (book === undefined) bookUpdate(core, call, draft, live);
  else book(draft, live);
  if (kind.custom === null) emptyToNull(kind.definition.struct, draft);
  const attributes: Attributes = {
    core,
    operation: 'UPDATE',
    kind,
    namespace: call.namespace,
    name: call.name,
    subresource: call.subresource,
    object: draft,
    old: live,
    user: call.user,
    dryRun: call.dryRun,
    fieldManager: call.fieldManager,
    warn: call.warn,
  };
  core.admission.admit(attributes);
  const mutated = core.webhooks.mutate(attributes, () => core.admission.admit(attributes));
  if (mutated !== null) {
    await mutated;
    dedupeOwners(draft, call.warn);
    if (kind.custom === null) emptyToNull(kind.definition.struct, draft);
  }
  checkVersion(call, draft, live);
  const stored = toStored(kind, draft);
  restoreSystemFields(stored, before);
  prepare(core, call, stored, before);
  const allocation = isMain(call) ? core.allocations.allocate(kind.stored, stored, entry.value) : NO_ALLOCATION;
  try {
    validate(core, call, stored, before);
    const final = { ...attributes, object: stored, old: before };
    core.admission.validate(final);
    const judged = core.webhooks.validate(final);
    if (judged !== null) await judged;
    const conversion = convertedToStore(core, kind, stored);
    const converted = conversion instanceof Promise ? await conversion : conversion;
    const answer = await persist(core, call, entry, converted, core.admission.charge(final));
    if (call.dryRun) allocation.rollback();
    else allocation.commit();
    return answer;
  } catch (error) {
    allocation.rollback();
    throw error;
  }
}

/**
 * Enforces the UID in a PUT's body as a precondition. Throws Conflict if the stored object has another UID. A patch
 * that changes the object's UID fails in validation instead, because the field is immutable.
 */
export function checkUid({ kind, namespace, name }: Call, draft: Draft, live: KubeObject): void {
  const uid: string | undefined = draft.metadata.uid;
  if (uid && uid !== live.metadata.uid)
    throw conflict(kind.subject, name, uidMismatch(kind, namespace, name, uid, live.metadata.uid ?? ''));
}

function checkVersion(call: Call, draft: Draft, live: KubeObject): void {
  const { kind } = call;
  const version: string | undefined = draft.metadata.resourceVersion;
  if (version === live.metadata.resourceVersion) return;
  if (writeRevision(version) !== 0) throw conflict(kind.subject, call.name, STALE_WRITE);
  if (kind.definition.unconditionalUpdate === false) {
    const errors = new FieldErrors();
    errors.invalid('metadata.resourceVersion', 0, 'must be specified for an update');
    throw invalidStatus({ group: kind.definition.group, kind: kind.definition.plural }, call.name, errors.list);
  }
}

/**
 * The kinds whose etcd keys in upstream do not use the plural resource name. `uidMismatch` needs them, because its
 * error message quotes the key.
 */
const REGISTRY_NAMES: Readonly<Record<string, string>> = {
  ReplicationController: 'controllers',
  Node: 'minions',
  Service: 'services/specs',
};

export function uidMismatch(kind: ServedKind, namespace: string, name: string, wanted: string, actual: string): string {
  const path = `${REGISTRY_NAMES[kind.definition.kind] ?? kind.definition.plural}${namespace === '' ? '' : `/${namespace}`}/${name}`;
  return `StorageError: invalid object, Code: 4, Key: /registry/${path}, ResourceVersion: 0, AdditionalErrorMsg: Precondition failed: UID in precondition: ${wanted}, UID in object meta: ${actual}`;
}

/** A write to the scale subresource counts as a write to the main resource. */
const isMain = (call: Call): boolean => call.subresource === '' || call.subresource === 'scale';

function strategyOf(call: Call): UpdateStrategy | undefined {
  const { definition } = call.kind;
  if (isMain(call)) return definition.update ?? call.kind.stored.definition.update;
  if (call.subresource === 'status') return definition.status ?? call.kind.stored.definition.status;
  return definition.subresources?.[call.subresource]?.strategy;
}

function keepAllBut(stored: Draft, old: KubeObject, field: string): void {
  for (const key in stored) if (key !== field && key !== 'metadata' && !Object.hasOwn(old, key)) delete stored[key];
  for (const key in old) if (key !== field && key !== 'metadata') setOwn(stored, key, old[key]);
}

/**
 * Resets the fields that this endpoint is not allowed to change (k8s.io/apiserver pkg/registry/rest/update.go). Then
 * runs the kind's strategy.
 */
function prepare(core: Core, call: Call, stored: Draft, old: KubeObject): void {
  const { definition } = call.kind.stored;
  if (call.subresource === 'status') keepAllBut(stored, old, 'status');
  else if (isMain(call) && definition.status !== undefined) {
    if (old.status === undefined) delete stored.status;
    else stored.status = old.status;
  }
  if (definition.gatedFields !== undefined) dropGatedFields(definition.gatedFields, core.gates, stored, old);
  const strategy = strategyOf(call);
  strategy?.prepare?.(stored, old, strategyContext(core, call.user, call.dryRun));
  const counted = definition.generation === true && isMain(call) && strategy?.prepare === undefined;
  if (counted && contentDiffers(stored, old)) stored.metadata.generation = (old.metadata.generation ?? 0) + 1;
}

const NOT_CONTENT: ReadonlySet<string> = new Set(['metadata', 'status', 'kind', 'apiVersion']);

function contentDiffers(stored: Draft, old: KubeObject): boolean {
  for (const key of new Set([...Object.keys(stored), ...Object.keys(old)])) {
    if (!NOT_CONTENT.has(key) && !deepEqual(stored[key], old[key])) return true;
  }
  return false;
}

const AS_CHANGE = ['change'] as const;

function validate(core: Core, call: Call, stored: Draft, old: KubeObject): void {
  const object = stored as unknown as KubeObject;
  const strategy = strategyOf(call);
  const context = strategyContext(core, call.user, call.dryRun);
  validated(call.kind, call.name, (errors) => {
    const { definition } = call.kind;
    const metadataOnUpdate = strategy?.metadataOnUpdate ?? (call.subresource === 'status' ? AS_CHANGE : undefined);
    validateMetadataUpdate(object, old, definition, errors, metadataOnUpdate);
    if (strategy !== undefined && validateType(call.kind, object, errors))
      validateChange(call, strategy, object, old, errors, context);
  });
  for (const text of strategy?.warnings?.(object, old, context) ?? []) call.warn(text);
}

/**
 * Whether the objects differ at most in managedFields timestamps. Such a write is skipped (k8s.io/apiserver pkg/registry/rest/update.go).
 */
export function unchanged(next: KubeObject, old: KubeObject): boolean {
  for (const key of Object.keys(next)) if (key !== 'metadata' && !deepEqual(next[key], old[key])) return false;
  for (const key of Object.keys(old)) if (!Object.hasOwn(next, key)) return false;
  const { managedFields: nextFields = [], resourceVersion: _next, ...nextMeta } = next.metadata;
  const { managedFields: oldFields = [], resourceVersion: _old, ...oldMeta } = old.metadata;
  if (!deepEqual(nextMeta, oldMeta) || nextFields.length !== oldFields.length) return false;
  const timeless = ({ time: _time, ...rest }: ManagedFieldsEntry): object => rest;
  const isOld = (field: ManagedFieldsEntry): boolean =>
    oldFields.some((each) => deepEqual(timeless(field), timeless(each)));
  return nextFields.every((field, i) => field === oldFields[i] || isOld(field));
}

async function persist(
  core: Core,
  call: Call,
  entry: Entry<KubeObject>,
  stored: Draft,
  bookings: readonly Booking[],
): Promise<Answer> {
  const { kind } = call;
  const { key } = entry;
  const old = entry.value;
  const next = finished(kind.stored, stored, old.metadata.resourceVersion ?? '');
  const expectation = { kind: 'revision', revision: entry.revision } as const;
  if (releasedByUpdate(next, old)) {
    if (!call.dryRun) {
      const last = await core.store.delete<KubeObject>(key, expectation, encoder(kind.stored, old));
      core.allocations.release(kind.stored, last.value);
    }
    return { code: 200, object: toServed(kind, next), bytes: null };
  }
  if (unchanged(next, old)) {
    if (!call.dryRun) await core.store.settled(entry.revision);
    return { code: 200, object: toServed(kind, old), bytes: servedBytes(kind, entry) };
  }
  if (call.dryRun) return { code: 200, object: toServed(kind, next), bytes: null };
  const written = await storeObject(core, key, expectation, trusted(kind, finishedEncoder(next)), bookings);
  const converting = ready(core, kind, [written.value]);
  if (converting !== null) await converting;
  return { code: 200, object: toServed(kind, written.value), bytes: servedBytes(kind, written) };
}

/** Whether this update removes the last finalizer from a terminating object, and nothing else delays its removal. */
function releasedByUpdate(next: KubeObject, old: KubeObject): boolean {
  if (next.metadata.deletionTimestamp === undefined || (next.metadata.deletionGracePeriodSeconds ?? 0) > 0)
    return false;
  if ((next.metadata.finalizers ?? []).length > 0) return false;
  if (next.kind === 'Namespace') return (next.spec?.finalizers ?? []).length === 0;
  return (old.metadata.finalizers ?? []).length > 0 || old.metadata.deletionGracePeriodSeconds === 0;
}

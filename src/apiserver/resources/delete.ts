import { notOneOf } from '../../api/shared/checks.ts';
import { sleep } from '../../base/clock.ts';
import { isRecord } from '../../base/json.ts';
import { parseTime, rfc3339 } from '../../base/time.ts';
import { FieldErrors, invalidStatus } from '../../schema/field-errors.ts';
import type { Draft } from '../../schema/kind.ts';
import type { KubeObject } from '../../schema/object.ts';
import { conflict, forbidden, notFound, type Status } from '../../schema/status.ts';
import type { Entry } from '../../store/store.ts';
import { StoreConflict } from '../../store/store.ts';
import type { Answer, Call } from '../call.ts';
import type { Core } from '../core.ts';
import { objectKey, storePrefix } from '../registry.ts';
import { encoder, finished } from './encode.ts';
import { servedBytes, toServed } from './versions.ts';

type Propagation = 'Foreground' | 'Background' | 'Orphan';

/** The validated `DeleteOptions` of a request, as built by `deletionOf`. */
export interface Deletion {
  /**
   * True if the delete comes from an Eviction, which has already passed admission. As in upstream, admission does not
   * run again for the delete.
   */
  readonly isEviction?: boolean;
  readonly gracePeriodSeconds?: number | undefined;
  readonly propagationPolicy?: Propagation | undefined;
  readonly orphanDependents?: boolean | undefined;
  readonly preconditions?:
    | { readonly uid?: string | undefined; readonly resourceVersion?: string | undefined }
    | undefined;
}

/** The finalizer on a CRD while its custom resources are being deleted. */
export const CLEANUP_FINALIZER = 'customresourcecleanup.apiextensions.k8s.io';

/**
 * The delay between the update that ends a pod's grace period and the removal of the pod. In upstream, these two writes
 * are milliseconds apart, and operators depend on that gap in two ways:
 * - Some operators act on a terminating pod only while the pod still exists.
 * - Zalando's Postgres operator drops the second of two watch events that arrive together, so it would miss the
 *   removal.
 */
const SEEN_MS = 8;

const NAMESPACES = storePrefix('', 'namespaces');
const DEFINITIONS = storePrefix('apiextensions.k8s.io', 'customresourcedefinitions');
const POLICIES: readonly string[] = ['Foreground', 'Background', 'Orphan'];

export function checkDryRun(values: readonly unknown[], errors: FieldErrors): void {
  if (values.some((value) => value !== 'All')) errors.add('notSupported', 'dryRun', values, 'supported values: "All"');
}

/** Validates a decoded DeleteOptions body and converts it to a Deletion. Throws Invalid (422). */
export function deletionOf(json: unknown): Deletion {
  const options = isRecord(json) ? json : {};
  const errors = new FieldErrors();
  const policy = options.propagationPolicy;
  if (policy !== undefined && policy !== null) {
    if (typeof options.orphanDependents === 'boolean')
      errors.invalid('propagationPolicy', policy, 'orphanDependents and deletionPropagation cannot be both set');
    if (!POLICIES.includes(String(policy))) notOneOf('propagationPolicy', policy, [...POLICIES, 'nil'], errors);
  }
  if (Array.isArray(options.dryRun)) checkDryRun(options.dryRun, errors);
  if (errors.list.length > 0) throw invalidStatus({ group: 'meta.k8s.io', kind: 'DeleteOptions' }, '', errors.list);
  const preconditions = isRecord(options.preconditions) ? options.preconditions : undefined;
  return {
    gracePeriodSeconds: typeof options.gracePeriodSeconds === 'number' ? options.gracePeriodSeconds : undefined,
    propagationPolicy: (policy ?? undefined) as Propagation | undefined,
    orphanDependents: typeof options.orphanDependents === 'boolean' ? options.orphanDependents : undefined,
    preconditions:
      preconditions === undefined
        ? undefined
        : {
            uid: preconditions.uid as string | undefined,
            resourceVersion: preconditions.resourceVersion as string | undefined,
          },
  };
}

/** DELETE of one object (k8s.io/apiserver pkg/registry/rest/delete.go). */
export async function remove(core: Core, call: Call, deletion: Deletion): Promise<Answer> {
  const key = objectKey(call.kind, call.namespace, call.name);
  warnOfOrphans(call, deletion);
  let meant: string | undefined;
  for (;;) {
    const entry = core.store.getPending<KubeObject>(key);
    meant ??= entry?.value.metadata.uid;
    // The object may have been replaced while admission ran. Do not delete its replacement, which has another UID.
    if (entry === null || entry.value.metadata.uid !== meant) throw notFound(call.kind.subject, call.name);
    try {
      return await removeOnce(core, call, key, entry, deletion);
    } catch (error) {
      if (!(error instanceof StoreConflict)) throw error;
    }
  }
}

function checkPreconditions(call: Call, old: KubeObject, deletion: Deletion): void {
  const { uid, resourceVersion } = deletion.preconditions ?? {};
  const subject = { group: call.kind.subject.group, resource: call.kind.definition.kind };
  if (uid !== undefined && uid !== old.metadata.uid) {
    throw conflict(
      subject,
      call.name,
      `the UID in the precondition (${uid}) does not match the UID in record (${old.metadata.uid}). The object might have been deleted and then recreated`,
    );
  }
  if (resourceVersion !== undefined && resourceVersion !== old.metadata.resourceVersion) {
    throw conflict(
      subject,
      call.name,
      `the ResourceVersion in the precondition (${resourceVersion}) does not match the ResourceVersion in record (${old.metadata.resourceVersion}). The object might have been modified`,
    );
  }
}

/** The finalizers after applying the propagation policy. */
function finalizersFor(call: Call, old: KubeObject, deletion: Deletion): readonly string[] {
  const before = old.metadata.finalizers ?? [];
  const policy = policyOf(call, old, deletion);
  if (policy === null) return before;
  const rest = before.filter((name) => name !== 'orphan' && name !== 'foregroundDeletion');
  const after = policy === 'Background' ? rest : [...rest, policy === 'Orphan' ? 'orphan' : 'foregroundDeletion'];
  const same = after.every((name) => before.includes(name)) && before.every((name) => after.includes(name));
  return same ? before : after;
}

const ORPHANS_PODS =
  'child pods are preserved by default when jobs are deleted; set propagationPolicy=Background to remove them or set propagationPolicy=Orphan to suppress this warning';

function warnOfOrphans(call: Call, { propagationPolicy, orphanDependents }: Deletion): void {
  if (
    propagationPolicy === undefined &&
    orphanDependents === undefined &&
    call.kind.custom === null &&
    call.kind.definition.kind === 'Job'
  )
    call.warn(ORPHANS_PODS);
}

/**
 * Whether this request is the first DELETE of a CRD and is not part of a deletecollection. Upstream handles such a
 * request in a separate code path and ignores its propagation policy.
 */
const startsCleanup = (call: Call, old: KubeObject): boolean =>
  call.kind.prefix === DEFINITIONS && call.ofCollection !== true && old.metadata.deletionTimestamp === undefined;

function policyOf(call: Call, old: KubeObject, deletion: Deletion): Propagation | null {
  if (call.kind.stored.definition.kind === 'Event') return 'Background';
  if (startsCleanup(call, old)) return null;
  const finalizers = old.metadata.finalizers ?? [];
  if (deletion.propagationPolicy !== undefined) return deletion.propagationPolicy;
  if (deletion.orphanDependents !== undefined) return deletion.orphanDependents ? 'Orphan' : 'Background';
  if (finalizers.includes('orphan') || finalizers.includes('foregroundDeletion')) return null;
  return call.kind.definition.defaultPropagation ?? 'Background';
}

/** The cleanup finalizer to add to a CRD that still has custom resources. */
function cleanupOf(core: Core, call: Call, old: KubeObject): readonly string[] {
  if (call.kind.definition.kind !== 'CustomResourceDefinition') return [];
  if ((old.metadata.finalizers ?? []).includes(CLEANUP_FINALIZER)) return [];
  return core.store.count(storePrefix(old.spec.group, old.spec.names.plural)) === 0 ? [] : [CLEANUP_FINALIZER];
}

/**
 * Returns the grace period, in seconds, that applies after this request. A repeated delete can shorten the period but
 * not extend it. Returns null if the kind has no graceful deletion, or if the object is already terminating with a
 * grace period of 0.
 */
function graceOf(call: Call, old: KubeObject, deletion: Deletion): number | null {
  const grace = call.kind.stored.definition.graceSeconds;
  if (grace === undefined) return null;
  const requested =
    deletion.gracePeriodSeconds !== undefined && deletion.gracePeriodSeconds < 0 ? 1 : deletion.gracePeriodSeconds;
  if (old.metadata.deletionTimestamp === undefined) return Math.max(0, grace(old, requested));
  const running = old.metadata.deletionGracePeriodSeconds ?? 0;
  return running === 0 ? null : Math.min(running, requested ?? running);
}

async function removeOnce(
  core: Core,
  call: Call,
  key: string,
  entry: Entry<KubeObject>,
  deletion: Deletion,
): Promise<Answer> {
  const old = entry.value;
  checkPreconditions(call, old, deletion);
  const attributes = {
    core,
    operation: 'DELETE',
    kind: call.kind,
    namespace: call.namespace,
    name: call.name,
    subresource: '',
    object: null,
    old,
    user: call.user,
    dryRun: call.dryRun,
    deletion,
    warn: call.warn,
  } as const;
  if (deletion.isEviction !== true) {
    core.admission.admit(attributes);
    core.admission.validate(attributes);
    const admission = core.webhooks.mutate(attributes, () => {});
    if (admission !== null) await admission;
    const judged = core.webhooks.validate(attributes);
    if (judged !== null) await judged;
  }
  if (call.kind.prefix === NAMESPACES) {
    if (old.metadata.deletionTimestamp === undefined)
      return accepted(deletion, await terminate(core, call, key, entry, deletion));
    if (old.spec?.finalizers?.length > 0) return accepted(deletion, { code: 200, object: old, bytes: entry.bytes });
  }
  const grace = graceOf(call, old, deletion);
  // A repeated deletion that does not shorten the grace period changes nothing, whatever its propagation policy.
  const repeated =
    grace !== null && old.metadata.deletionTimestamp !== undefined && grace === old.metadata.deletionGracePeriodSeconds;
  const finalizers = repeated
    ? (old.metadata.finalizers ?? [])
    : [...finalizersFor(call, old, deletion), ...cleanupOf(core, call, old)];
  const waits = finalizers.length > 0 || (grace !== null && grace > 0);
  // A CRD without finalizers or custom resources is removed at once. Upstream removes it asynchronously, so respond
  // with the status code of a pending deletion.
  if (!waits && startsCleanup(call, old)) return accepted(deletion, await removeNow(core, call, key, entry, false));
  if (!waits) return removeNow(core, call, key, entry, grace !== null);
  return accepted(deletion, await markDeleted(core, call, key, entry, finalizers, grace));
}

/** Sets the status code for a pending deletion: 202 if the client sent `orphanDependents: false`, otherwise 200. */
const accepted = (deletion: Deletion, answer: Answer): Answer =>
  deletion.orphanDependents === false ? { ...answer, code: 202 } : answer;

const expectation = (entry: Entry) => ({ kind: 'revision', revision: entry.revision }) as const;

/** Sets the deletionTimestamp and finalizers, or shortens a grace period that is already running. */
async function markDeleted(
  core: Core,
  call: Call,
  key: string,
  entry: Entry<KubeObject>,
  finalizers: readonly string[],
  grace: number | null,
): Promise<Answer> {
  const { kind } = call;
  const old = entry.value;
  const now = core.clock.now();
  const metadata: Record<string, unknown> = { ...old.metadata };
  if (finalizers.length > 0) metadata.finalizers = finalizers;
  else delete metadata.finalizers;
  const before = old.metadata.deletionTimestamp;
  const oldGrace = old.metadata.deletionGracePeriodSeconds ?? 0;
  if (before === undefined) {
    metadata.deletionTimestamp = rfc3339(now + (grace ?? 0) * 1000);
    if (kind.prefix !== NAMESPACES && !startsCleanup(call, old)) {
      metadata.deletionGracePeriodSeconds = grace ?? 0;
      if ((old.metadata.generation ?? 0) > 0) metadata.generation = old.metadata.generation! + 1;
    }
  } else if (grace === null) {
    metadata.deletionGracePeriodSeconds = 0;
  } else if (grace < oldGrace) {
    const requested = parseTime(before) - oldGrace * 1000;
    const late = requested + grace * 1000 < now;
    const rest = late && grace > 0 ? 1 : grace;
    metadata.deletionTimestamp = rfc3339(late ? now + rest * 1000 : requested + grace * 1000);
    metadata.deletionGracePeriodSeconds = rest;
  }
  const next = finished(kind.stored, { ...old, metadata } as unknown as Draft, old.metadata.resourceVersion ?? '');
  if (call.dryRun) return { code: 200, object: toServed(kind, next), bytes: null };
  if (before !== undefined && sameDeletion(next, old)) {
    await core.store.settled(entry.revision);
    return { code: 200, object: toServed(kind, old), bytes: servedBytes(kind, entry) };
  }
  const written = await core.store.put<KubeObject>(key, expectation(entry), encoder(kind.stored, next));
  return { code: 200, object: toServed(kind, written.value), bytes: servedBytes(kind, written) };
}

function sameDeletion(next: KubeObject, old: KubeObject): boolean {
  const a = next.metadata;
  const b = old.metadata;
  return (
    a.deletionTimestamp === b.deletionTimestamp &&
    a.deletionGracePeriodSeconds === b.deletionGracePeriodSeconds &&
    (a.finalizers ?? []).join() === (b.finalizers ?? []).join()
  );
}

/**
 * Removes the object. Depending on the kind, the response is the deleted object or a Status (k8s.io/apiserver
 * pkg/registry/rest/delete.go).
 */
async function removeNow(
  core: Core,
  call: Call,
  key: string,
  entry: Entry<KubeObject>,
  graceful: boolean,
): Promise<Answer> {
  const { kind } = call;
  const old = entry.value;
  const marked =
    graceful && !(old.metadata.deletionTimestamp !== undefined && !old.metadata.deletionGracePeriodSeconds);
  const last = finished(kind.stored, marked ? endOfGrace(core, old) : old, old.metadata.resourceVersion ?? '');
  let gone = last;
  if (!call.dryRun) {
    if (marked) {
      // Write twice, so that watchers first see an update that ends the grace period, and see the deletion a moment
      // later.
      await core.store.put<KubeObject>(key, expectation(entry), encoder(kind.stored, last));
      await sleep(core.clock, SEEN_MS);
    }
    const current = marked ? core.store.getPending<KubeObject>(key) : entry;
    // During the pause above, another client may have removed the object, and even created a new one with the same
    // name. Delete only if the UID still matches.
    if (current?.value.metadata.uid === old.metadata.uid) {
      gone = (await core.store.delete<KubeObject>(key, expectation(current!), encoder(kind.stored, last))).value;
      core.allocations.release(kind.stored, gone);
    } else await core.store.settled(core.store.pendingRevision);
  }
  if (kind.definition.returnsDeleted === true) return { code: 200, object: toServed(kind, gone), bytes: null };
  return { code: 200, object: deletedStatus(call, old) as unknown as KubeObject, bytes: null, isStatus: true };
}

/** Returns a copy of the object whose deletion grace period ends now. */
function endOfGrace(core: Core, old: KubeObject): KubeObject {
  const generation = old.metadata.generation ?? 0;
  const started = old.metadata.deletionTimestamp !== undefined;
  const metadata = {
    ...old.metadata,
    ...(generation > 0 && !started ? { generation: generation + 1 } : {}),
    deletionTimestamp: rfc3339(core.clock.now()),
    deletionGracePeriodSeconds: 0,
  };
  return { ...old, metadata };
}

function deletedStatus(call: Call, old: KubeObject): Status {
  const { group, resource } = call.kind.subject;
  return {
    kind: 'Status',
    apiVersion: 'v1',
    metadata: {},
    status: 'Success',
    details: {
      name: call.name,
      ...(group === '' ? {} : { group }),
      kind: resource,
      ...(old.metadata.uid === undefined ? {} : { uid: old.metadata.uid }),
    },
  };
}

/**
 * Marks a namespace as Terminating, which is the first step of its deletion. The namespace is removed later, when its
 * last finalizer is gone.
 */
function terminate(core: Core, call: Call, key: string, entry: Entry<KubeObject>, deletion: Deletion): Promise<Answer> {
  const old = entry.value;
  // For a namespace, unlike any other kind, `orphanDependents: false` means foreground deletion.
  const requested: Deletion = deletion.orphanDependents === false ? { propagationPolicy: 'Foreground' } : deletion;
  const marked: KubeObject = { ...old, status: { ...old.status, phase: 'Terminating' } };
  return markDeleted(
    core,
    call,
    key,
    { ...entry, value: marked, bytes: entry.bytes },
    finalizersFor(call, old, requested),
    0,
  );
}

/** Throws Forbidden for the namespaces that may never be deleted. */
export function refuseSystemNamespace(name: string): void {
  if (name === 'default' || name === 'kube-system' || name === 'kube-public') {
    throw forbidden({ group: '', resource: 'namespaces' }, name, 'this namespace may not be deleted');
  }
}

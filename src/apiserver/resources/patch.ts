import { isRecord, type JsonRecord } from '../../base/json.ts';
import { rfc3339 } from '../../base/time.ts';
import { decodes } from '../../schema/decode.ts';
import type { Draft } from '../../schema/kind.ts';
import { serverSideApply } from '../../schema/managed-fields/server-side-apply.ts';
import type { KubeObject } from '../../schema/object.ts';
import { groupVersion } from '../../schema/object.ts';
import {
  applyJsonPatch,
  applyMergePatch,
  applyStrategicMerge,
  checkJsonPatch,
  conversionError,
  invalidPatch,
  invalidStrategicPatch,
} from '../../schema/patch/index.ts';
import { badRequest, conflict, notFound, StatusError } from '../../schema/status.ts';
import { OBJECT_META, structOf } from '../../schema/structure.ts';
import type { BodyKind } from '../body-kind.ts';
import type { Answer, Body, Call } from '../call.ts';
import type { Core } from '../core.ts';
import { objectKey } from '../registry.ts';
import { createDraft } from './create.ts';
import { decodeRaw, decodeSent, errorText, judgeStrict } from './decoding.ts';
import { resetPaths } from './managers.ts';
import { nameless, settleName, settleNamespace } from './metadata.ts';
import { change } from './update.ts';

export type PatchKind = 'json' | 'merge' | 'strategic' | 'apply';

/** A patch request. `force` is used only by apply. */
export interface Patch {
  readonly kind: PatchKind;
  readonly body: Body;
  readonly force: boolean;
}

function patched(target: BodyKind, live: KubeObject, patch: Patch): unknown {
  if (patch.kind === 'json') return applyJsonPatch(live, checkJsonPatch(patch.body.json));
  if (patch.kind === 'merge') return applyMergePatch(live, patch.body.json);
  return applyStrategicMerge(live, patch.body.json, target.struct);
}

/**
 * Serializes a patched document for error messages, with its top-level keys sorted. This approximates upstream, which
 * sorts the keys at every level that the patch touched.
 */
function shownText(json: unknown): string {
  if (!isRecord(json)) return JSON.stringify(json);
  return JSON.stringify(
    Object.fromEntries(
      Object.keys(json)
        .sort()
        .map((key) => [key, json[key]]),
    ),
  );
}

/** Patches the live object, or its Scale, and decodes the result. */
export function patchedDraft(call: Call, target: BodyKind, live: KubeObject, patch: Patch): Draft {
  const json = patched(target, live, patch);
  const refuse = (why: string): StatusError =>
    patch.kind === 'strategic' ? invalidStrategicPatch(patch.body.json, why) : invalidPatch(shownText(json), why);
  const strategic = patch.kind === 'strategic';
  if (!strategic && isRecord(json)) checkPatchedType(call, target, json, patch, refuse);
  let decoded: ReturnType<typeof decodeRaw>;
  try {
    decoded = decodeSent(json, target);
  } catch (error) {
    throw refuse((strategic && conversionError({ kind: 'struct', struct: target.struct }, json)) || errorText(error));
  }
  judgeStrict([...patch.body.strictErrors, ...decoded.unknown], call, refuse);
  return placed(call, decoded.draft);
}

/** Checks that the patched object still has the name and namespace given in the URL. */
function placed(call: Call, draft: Draft): Draft {
  settleNamespace(call, draft);
  settleName(call, draft);
  return draft;
}

function checkPatchedType(
  call: Call,
  target: BodyKind,
  json: Record<string, unknown>,
  patch: Patch,
  refuse: (why: string) => StatusError,
): void {
  const apiVersion = groupVersion(target.group, target.version);
  const kind = json.kind ?? '';
  const version = json.apiVersion ?? '';
  const isComplete = typeof kind === 'string' && kind !== '' && /^[^/]+(\/[^/]+)?$/.test(String(version));
  if (target.custom !== null && isComplete && typeof version === 'string') return;
  const isOwnKind = target.custom === null && (kind === '' || kind === target.kind);
  if (isOwnKind && version === apiVersion) return;
  // If the patch removes the apiVersion, upstream decodes the result into its internal type. Every field is then
  // unknown, and the object has no name. Report the same errors.
  if (isOwnKind && version === '') {
    const fields = Object.keys(json).filter((key) => key !== 'kind' && key !== 'apiVersion');
    judgeStrict([...patch.body.strictErrors, ...fields.map((key) => `unknown field "${key}"`)], call, refuse);
    throw nameless(call.name);
  }
  throw refuse(
    `no kind "${String(kind)}" is registered for version "${String(version)}" in scheme "pkg/runtime/scheme.go:111"`,
  );
}

/** Handles a PATCH of the main resource, or of a subresource such as `status` that updates the same object. */
export function patchObject(core: Core, call: Call, patch: Patch): Promise<Answer> {
  if (patch.kind === 'apply') return apply(core, call, patch);
  return change(core, call, (live) => {
    const draft = patchedDraft(call, call.kind.body, live, patch);
    call.kind.definition.defaults?.(draft);
    return draft;
  });
}

function applied(core: Core, call: Call, live: KubeObject | null, patch: Patch): Draft {
  const { object, managedFields } = serverSideApply({
    kind: call.kind.definition,
    struct: call.kind.definition.struct,
    live,
    patch: configurationOf(patch),
    manager: call.manager,
    apiVersion: call.kind.apiVersion,
    subresource: call.subresource,
    force: patch.force,
    now: rfc3339(core.clock.now()),
    reset: resetPaths(call),
  });
  const draft = appliedDraft(call, call.kind.body, object, patch, live === null);
  call.kind.definition.defaults?.(draft);
  if (managedFields.length > 0) draft.metadata.managedFields = managedFields;
  else delete draft.metadata.managedFields;
  return draft;
}

export function configurationOf({ body: { json } }: Patch): Record<string, unknown> {
  if (json === null || isRecord(json)) return json ?? {};
  throw badRequest('error decoding YAML: json: cannot unmarshal array into Go value of type map[string]interface {}');
}

const hasNull = (value: unknown): boolean =>
  value === null || (typeof value === 'object' && Object.values(value).some(hasNull));

/**
 * Drops metadata fields that cannot be decoded, such as a malformed timestamp. Server-side apply uses this function on
 * the merged result for a custom resource.
 */
function withSoundMetadata(merged: JsonRecord): JsonRecord {
  const fields = Object.entries(merged.metadata ?? {});
  const sound = fields.filter(([name, value]) => decodes(structOf(OBJECT_META), { [name]: value }));
  return { ...merged, metadata: Object.fromEntries(sound) };
}

/**
 * Decodes the merged result of a server-side apply. Decoding normally drops null values from a custom resource, but an
 * apply keeps the nulls so that validation sees them.
 */
export function appliedDraft(call: Call, target: BodyKind, merged: JsonRecord, patch: Patch, creates: boolean): Draft {
  let draft: Draft;
  try {
    if (target.custom === null) ({ draft } = decodeRaw(merged, target));
    else ({ draft } = decodeRaw(withSoundMetadata(merged), target, [], hasNull(patch.body.json)));
  } catch (error) {
    if (target.custom !== null) throw invalidPatch(shownText(merged), errorText(error));
    const type = `${target.group}/${target.version}, Kind=${target.kind}`;
    const why = `unable to convert unstructured object to ${type}: ${errorText(error)}`;
    throw new StatusError(
      500,
      '',
      `failed to convert new object (${(merged as Draft).metadata?.namespace ?? ''}/${call.name}; ${type}) to proper version: ${why}`,
    );
  }
  judgeStrict(patch.body.strictErrors, call, (text) => badRequest(`error strict decoding YAML: ${text}`));
  if (creates && draft.metadata.uid) {
    const why = `uid mismatch: the provided object specified uid ${draft.metadata.uid}, and no existing object was found`;
    throw conflict(call.kind.subject, call.name, why);
  }
  return placed(call, draft);
}

/** Server-side apply (KEP-555). Creates the object if it does not exist. */
async function apply(core: Core, call: Call, patch: Patch): Promise<Answer> {
  const { kind } = call;
  const known = core.store.getPending<KubeObject>(objectKey(kind, call.namespace, call.name)) !== null;
  if (known) {
    let managed: unknown;
    return change(
      core,
      call,
      (live) => {
        const draft = applied(core, call, live, patch);
        managed = draft.metadata.managedFields;
        return draft;
      },
      (draft) => {
        if (managed === undefined) delete draft.metadata.managedFields;
        else draft.metadata.managedFields = managed;
      },
    );
  }
  if (call.subresource !== '') throw notFound(kind.subject, call.name);

  call.authorize?.('create', {
    group: kind.subject.group,
    resource: kind.subject.resource,
    subresource: '',
    name: call.name,
  });
  const draft = applied(core, call, null, patch);
  return createDraft(core, call, draft, () => {});
}

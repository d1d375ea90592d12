import { clone, isRecord } from '../../base/json.ts';
import { decodeObject } from '../../schema/decode.ts';
import type { Draft } from '../../schema/kind.ts';
import { groupVersion } from '../../schema/object.ts';
import { unknownFieldErrors } from '../../schema/parse.ts';
import type { NumberForm } from '../../schema/parse-json-details.ts';
import { badRequest, StatusError } from '../../schema/status.ts';
import type { BodyKind } from '../body-kind.ts';
import type { Body, Call } from '../call.ts';
import type { KindRegistry } from '../registry.ts';

const MAX_STRICT_ERRORS = 100;

/** The Go package of upstream's internal type, which appears in conversion errors. */
function internalPackage(group: string): string {
  return group === '' ? 'core' : group.split('.')[0]!;
}

/**
 * Fills in the version if the body's `apiVersion` has none. For an apps/v1 request, both '' and `apps/` mean `apps/v1`.
 */
function versionMeant(apiVersion: unknown, expected: BodyKind): string {
  const text = typeof apiVersion === 'string' ? apiVersion : '';
  if (text === '' || text === '/' || text === `${expected.group}/`)
    return groupVersion(expected.group, expected.version);
  return text.startsWith('/') ? text.slice(1) : text;
}

function checkTypeMeta(json: Record<string, unknown>, expected: BodyKind, kinds: KindRegistry): void {
  const wanted = groupVersion(expected.group, expected.version);
  const apiVersion = expected.custom === null ? versionMeant(json.apiVersion, expected) : json.apiVersion || wanted;
  const kind = typeof json.kind === 'string' && json.kind !== '' ? json.kind : expected.kind;
  const otherVersion = (): StatusError =>
    badRequest(`the API version in the data (${apiVersion}) does not match the expected API version (${wanted})`);
  if (expected.custom !== null && apiVersion === wanted) return;
  if (expected.custom !== null || typeof apiVersion !== 'string') throw otherVersion();
  if ((apiVersion === wanted || expected.earlier.includes(apiVersion)) && kind === expected.kind) return;
  const version = apiVersion.slice(apiVersion.indexOf('/') + 1);
  const known = kinds.findByKind(apiVersion, kind);
  if (known !== null && kind === expected.kind && known.definition.group === expected.group) throw otherVersion();
  const why =
    known === null || kind === expected.kind
      ? `no kind "${kind}" is registered for version "${apiVersion}" in scheme "pkg/runtime/scheme.go:111"`
      : `converting (${version}.${kind}) to (${internalPackage(expected.group)}.${expected.kind}): unknown conversion`;
  throw badRequest(`${kind} in version ${JSON.stringify(version)} cannot be handled as a ${expected.kind}: ${why}`);
}

/** The message of any thrown value. */
export function errorText(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

function strictText(errors: readonly string[]): string {
  return `strict decoding error: ${errors.slice(0, MAX_STRICT_ERRORS).join(', ')}`;
}

/** Handles strict decoding errors according to fieldValidation: throws the error from `refuse`, adds warnings, or ignores them. */
export function judgeStrict(errors: readonly string[], call: Call, refuse: (text: string) => StatusError): void {
  if (errors.length === 0 || call.fieldValidation === 'Ignore') return;
  if (call.fieldValidation === 'Strict') throw refuse(strictText(errors));
  for (const error of errors.slice(0, MAX_STRICT_ERRORS)) call.warn(error);
}

/**
 * Decodes JSON into a type-checked and pruned draft of the kind, without defaults. Decoding errors are thrown as they
 * are, without conversion to a StatusError.
 */
export function decodeRaw(
  json: unknown,
  expected: BodyKind,
  forms: readonly NumberForm[] = [],
  keepNulls = false,
): { draft: Draft; unknown: readonly string[] } {
  const source = isRecord(json) ? json : {};
  const decoded =
    expected.custom === null ? decodeObject(expected.struct, source, forms) : expected.custom.decode(source, keepNulls);
  const draft = decoded.object as Draft;
  draft.kind = expected.kind;
  draft.apiVersion = groupVersion(expected.group, expected.version);
  draft.metadata ??= {};
  return { draft, unknown: unknownFieldErrors(decoded.unknown) };
}

/**
 * Like `decodeRaw`, for a body sent by a client. The two differ only for a custom resource:
 * - The draft keeps the apiVersion and kind that the client sent, so that `validateType` can check them.
 * - If the body has the wrong kind or group, no schema applies, so only unknown metadata fields are reported.
 */
export function decodeSent(
  json: unknown,
  expected: BodyKind,
  forms: readonly NumberForm[] = [],
): ReturnType<typeof decodeRaw> {
  if (expected.custom === null || !isRecord(json)) return decodeRaw(json, expected, forms);
  const apiVersion = String(json.apiVersion || groupVersion(expected.group, expected.version));
  const kind = String(json.kind || expected.kind);
  const hasSchema = kind === expected.kind && apiVersion.startsWith(`${expected.group}/`);
  const decoded = decodeRaw(
    hasSchema ? json : { metadata: json.metadata, ...('status' in json && { status: json.status }) },
    expected,
    forms,
  );
  if (hasSchema) return { ...decoded, draft: Object.assign(decoded.draft, { apiVersion }) };
  return {
    draft: { ...clone(json), ...decoded.draft, apiVersion, kind },
    unknown: decoded.unknown.filter((error) => error.startsWith('unknown field "metadata.')),
  };
}

/** Decodes a request body, with the errors and strictness of a create or update. */
export function decodeBody(body: Body, expected: BodyKind, call: Call, kinds: KindRegistry): Draft {
  const json = isRecord(body.json) ? body.json : {};
  checkTypeMeta(json, expected, kinds);
  const refuse = (text: string): StatusError =>
    badRequest(
      `${expected.kind} in version ${JSON.stringify(expected.version)} cannot be handled as a ${expected.kind}: ${text}`,
    );
  let decoded: { draft: Draft; unknown: readonly string[] };
  try {
    decoded = decodeSent(json, expected, body.forms);
  } catch (error) {
    throw error instanceof StatusError && error.code !== 400 ? error : refuse(errorText(error));
  }
  judgeStrict([...decoded.unknown, ...body.strictErrors], call, refuse);
  return decoded.draft;
}

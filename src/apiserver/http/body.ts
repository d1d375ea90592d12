import { isRecord } from '../../base/json.ts';
import {
  type BodyFormat,
  bodyFormat,
  ParseError,
  parseBody,
  parseJsonPatch,
  unknownFieldErrors,
  unrecognizedBody,
} from '../../schema/parse.ts';
import { badRequest, StatusError } from '../../schema/status.ts';
import type { StructInfo } from '../../schema/types.ts';
import type { Body } from '../call.ts';
import type { KindRegistry, ServedKind } from '../registry.ts';
import type { PatchKind } from '../resources/patch.ts';

const ACCEPTED = 'application/json, application/yaml, application/vnd.kubernetes.protobuf';
const ACCEPTED_CUSTOM = 'application/json, application/yaml';

function unsupported(accepted: string): StatusError {
  return new StatusError(
    415,
    'UnsupportedMediaType',
    `the body of the request was in an unknown format - accepted media types include: ${accepted}`,
  );
}

/** Returns the format of a request body. Throws 415 if the Content-Type is not supported. */
export function formatOfBody(contentType: string | undefined, custom = false): BodyFormat {
  const format = bodyFormat(contentType);
  if (format === null || (custom && format === 'protobuf')) throw unsupported(custom ? ACCEPTED_CUSTOM : ACCEPTED);
  return format;
}

/** Parses a create or update body of the `expected` kind. Throws BadRequest with upstream's messages. */
export async function parseRequest(
  bytes: Buffer,
  contentType: string | undefined,
  expected: { readonly kind: string; readonly struct: StructInfo | undefined; readonly custom: boolean },
  kinds: KindRegistry,
): Promise<Body> {
  const format = formatOfBody(contentType, expected.custom);
  try {
    const parsed = await parseBody(bytes, format, {
      ...(expected.struct === undefined ? {} : { struct: expected.struct }),
      // If the body names the expected kind in a version that is not served, parse it with the expected version's
      // structure. The apiVersion is checked later.
      structFor: (apiVersion, kind) =>
        kinds.findByKind(apiVersion, kind)?.definition.struct ?? (kind === expected.kind ? expected.struct : undefined),
    });
    if (expected.custom && parsed.kind === '')
      throw new ParseError(`Object 'Kind' is missing in '${bytes.toString()}'`);
    if (expected.custom && parsed.apiVersion === '')
      throw badRequest('the API version in the data () does not match the expected API version');
    return { json: parsed.value, strictErrors: parsed.strictErrors, forms: parsed.forms };
  } catch (error) {
    if (error instanceof ParseError) throw badRequest(unrecognizedBody(error, expected.kind, bytes));
    throw error;
  }
}

const PATCH_KINDS: Readonly<Record<string, PatchKind>> = {
  'application/json-patch+json': 'json',
  'application/merge-patch+json': 'merge',
  'application/strategic-merge-patch+json': 'strategic',
  'application/apply-patch+yaml': 'apply',
};

/** Returns the patch type for a Content-Type. Throws 415 if the type is not supported. */
export function patchKindOf(contentType: string | undefined, kind: ServedKind): PatchKind {
  const media = (contentType ?? '').split(';', 1)[0]!.trim().toLowerCase();
  const found = PATCH_KINDS[media];
  if (found === undefined) throw new StatusError(415, 'UnsupportedMediaType', '415: Unsupported Media Type', {});
  if (found === 'strategic' && kind.custom !== null) {
    throw unsupported('application/json-patch+json, application/merge-patch+json, application/apply-patch+yaml');
  }
  return found;
}

/** Parses a patch. Throws BadRequest for invalid JSON or, for apply, invalid YAML. */
export async function parsePatch(bytes: Buffer, patch: PatchKind): Promise<Body> {
  if (patch === 'apply') {
    try {
      const parsed = await parseBody(bytes, 'yaml');
      return { json: parsed.value, strictErrors: parsed.strictErrors };
    } catch (error) {
      throw badRequest(`error decoding YAML: ${error instanceof Error ? error.message : String(error)}`);
    }
  }
  try {
    const { value, strictErrors } = parseJsonPatch(bytes);
    if (patch !== 'json') return { json: value, strictErrors };
    const errors = [...strictErrors, ...unknownFieldErrors(unknownMembers(value))];
    return { json: value, strictErrors: errors.map((error) => `json patch ${error}`) };
  } catch (error) {
    if (!(error instanceof ParseError)) throw error;
    throw badRequest(
      `error decoding patch: ${error.message.replace("couldn't get version/kind; json parse error: ", '')}`,
    );
  }
}

const OPERATION_MEMBERS = ['op', 'path', 'from', 'value'];

/** The paths of unknown members in a JSON patch, such as `[0].vaule`. */
const unknownMembers = (patch: unknown): string[] =>
  (Array.isArray(patch) ? patch : []).flatMap((operation, i) =>
    Object.keys(isRecord(operation) ? operation : {})
      .filter((key) => !OPERATION_MEMBERS.includes(key))
      .map((key) => `[${i}].${key}`),
  );

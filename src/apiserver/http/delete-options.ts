import { isRecord } from '../../base/json.ts';
import { decodeObject } from '../../schema/decode.ts';
import { ParseError, parseBody } from '../../schema/parse.ts';
import { badRequest } from '../../schema/status.ts';
import { structOf } from '../../schema/structure.ts';
import { queryFlag } from '../request-info.ts';
import { type Deletion, deletionOf } from '../resources/delete.ts';
import { queryInt } from '../streaming/query.ts';
import { formatOfBody } from './body.ts';

const STRUCT = 'io.k8s.apimachinery.pkg.apis.meta.v1.DeleteOptions';

/**
 * Reads the DeleteOptions from the request body, or from the query if there is no body (apimachinery
 * pkg/apis/meta/v1/types.go).
 */
export async function deleteOptions(
  bytes: Buffer,
  contentType: string | undefined,
  query: URLSearchParams,
): Promise<{ readonly deletion: Deletion; readonly dryRun: boolean }> {
  const options = bytes.length === 0 ? fromQuery(query) : await bodyOptions(bytes, contentType);
  return { deletion: deletionOf(options), dryRun: Array.isArray(options.dryRun) && options.dryRun.length > 0 };
}

function fromQuery(query: URLSearchParams): Record<string, unknown> {
  const out: Record<string, unknown> = { dryRun: query.getAll('dryRun') };
  const grace = queryInt(query, 'gracePeriodSeconds');
  if (grace !== undefined) out.gracePeriodSeconds = grace;
  if (query.has('propagationPolicy')) out.propagationPolicy = query.get('propagationPolicy');
  if (query.has('orphanDependents')) out.orphanDependents = queryFlag(query.get('orphanDependents'));
  out.preconditions = {
    uid: query.get('uid') || undefined,
    resourceVersion: query.get('resourceVersion') || undefined,
  };
  return out;
}

async function bodyOptions(bytes: Buffer, contentType: string | undefined): Promise<Record<string, unknown>> {
  const struct = structOf(STRUCT);
  let parsed: Awaited<ReturnType<typeof parseBody>>;
  try {
    parsed = await parseBody(bytes, formatOfBody(contentType), { struct });
  } catch (error) {
    if (error instanceof ParseError) throw badRequest(error.message);
    throw error;
  }
  const { kind: name } = parsed;
  const apiVersion = parsed.apiVersion || 'meta.k8s.io/v1';
  if (name !== '' && name !== 'DeleteOptions') {
    throw badRequest(
      `no kind ${JSON.stringify(name)} is registered for version ${JSON.stringify(apiVersion)} in scheme "pkg/runtime/scheme.go:111"`,
    );
  }

  try {
    const { object } = decodeObject(struct, isRecord(parsed.value) ? parsed.value : {}, parsed.forms);
    return object as unknown as Record<string, unknown>;
  } catch (error) {
    throw badRequest(error instanceof Error ? error.message : String(error));
  }
}

import { parseGoDuration } from '../../base/time.ts';
import { FieldErrors, invalidStatus } from '../../schema/field-errors.ts';
import { MAX_MANAGER, validateManager } from '../../schema/metadata.ts';
import { badRequest } from '../../schema/status.ts';
import type { FieldValidation } from '../call.ts';
import { queryFlag } from '../request-info.ts';
import { errorText } from '../resources/decoding.ts';
import { checkDryRun } from '../resources/delete.ts';
import type { ListQuery } from '../resources/list-options.ts';
import { queryInt } from '../streaming/query.ts';

const VALIDATIONS = ['', 'Ignore', 'Strict', 'Warn'];

const flag = (query: URLSearchParams, name: string): boolean | undefined =>
  query.has(name) ? queryFlag(query.get(name)) : undefined;

export function listQuery(query: URLSearchParams): ListQuery {
  if (query.size === 0) return {};
  return {
    labelSelector: query.get('labelSelector') ?? undefined,
    fieldSelector: query.get('fieldSelector') ?? undefined,
    limit: queryInt(query, 'limit'),
    continue: query.get('continue') ?? undefined,
    resourceVersion: query.get('resourceVersion') ?? undefined,
    resourceVersionMatch: query.get('resourceVersionMatch') ?? undefined,
    sendInitialEvents: flag(query, 'sendInitialEvents'),
    allowWatchBookmarks: flag(query, 'allowWatchBookmarks'),
    timeoutSeconds: queryInt(query, 'timeoutSeconds'),
  };
}

export interface WriteQuery {
  readonly dryRun: boolean;
  readonly fieldValidation: FieldValidation;
  readonly fieldManager: string;
  readonly force: boolean | undefined;
}

type OptionsKind = 'CreateOptions' | 'UpdateOptions' | 'PatchOptions';

/** Parses dryRun, fieldValidation, fieldManager and force for a write (apimachinery pkg/apis/meta/v1/types.go). Throws Invalid. */
export function writeQuery(query: URLSearchParams, kind: OptionsKind, apply = false): WriteQuery {
  if (query.size === 0 && !apply) {
    return { dryRun: false, fieldValidation: 'Warn', fieldManager: '', force: undefined };
  }
  const errors = new FieldErrors();
  const dryRun = query.getAll('dryRun');
  const validation = query.get('fieldValidation') ?? '';
  const manager = query.get('fieldManager') ?? '';
  const force = flag(query, 'force');
  if (kind === 'PatchOptions') {
    if (apply && manager === '') errors.required('fieldManager', 'is required for apply patch');
    if (!apply && force !== undefined) errors.forbidden('force', 'may not be specified for non-apply patch');
  }
  validateManager(manager, 'fieldManager', errors);
  checkDryRun(dryRun, errors);
  if (!VALIDATIONS.includes(validation)) errors.notSupported('fieldValidation', validation, VALIDATIONS);
  if (errors.list.length > 0) throw invalidStatus({ group: 'meta.k8s.io', kind }, '', errors.list);
  return {
    dryRun: dryRun.length > 0,
    fieldValidation: (validation === '' ? 'Warn' : validation) as FieldValidation,
    fieldManager: manager,
    force,
  };
}

/** The default field manager: the product name from the User-Agent. */
export function managerOf(userAgent: string | undefined): string {
  const program = (userAgent ?? '').split('/', 1)[0]!.replace(/[^\p{L}\p{M}\p{N}\p{P}\p{S} ]/gu, '');
  return program.slice(0, MAX_MANAGER) || 'unknown';
}

/**
 * Rejects a `timeout` parameter that is not a valid duration. A valid timeout is ignored, because requests finish long
 * before it would expire.
 */
export function checkTimeout(query: URLSearchParams): void {
  const timeout = query.get('timeout');
  if (!timeout) return;
  try {
    parseGoDuration(timeout);
  } catch (error) {
    throw badRequest(`invalid timeout specified in the request URL - ${errorText(error)}`);
  }
}

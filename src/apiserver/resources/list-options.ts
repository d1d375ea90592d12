import { FieldErrors, invalidStatus } from '../../schema/field-errors.ts';
import { parseFieldSelector, parseLabelSelector } from '../../schema/selectors.ts';
import { badRequest, StatusError } from '../../schema/status.ts';

/**
 * The query parameters of list and watch requests. A parameter stays an unparsed string if lists and watches interpret
 * it differently.
 */
export interface ListQuery {
  readonly labelSelector?: string | undefined;
  readonly fieldSelector?: string | undefined;
  readonly limit?: number | undefined;
  readonly continue?: string | undefined;
  readonly resourceVersion?: string | undefined;
  readonly resourceVersionMatch?: string | undefined;
  readonly sendInitialEvents?: boolean | undefined;
  readonly allowWatchBookmarks?: boolean | undefined;
  readonly timeoutSeconds?: number | undefined;
  /**
   * True if the watch uses the deprecated `/watch/` path. The options of such a watch are validated like those of a
   * list.
   */
  readonly legacyPath?: boolean;
}

const MATCHES = ['Exact', 'NotOlderThan', ''];

function throwIfAny(query: ListQuery, errors: FieldErrors): void {
  if (errors.list.length === 0) return;
  // Parse the selector now, so that a syntax error is reported before any other error.
  parseLabelSelector(query.labelSelector ?? '');
  parseFieldSelector(query.fieldSelector ?? '');
  throw invalidStatus({ group: 'meta.k8s.io', kind: 'ListOptions' }, '', errors.list);
}

/** Returns the options for a watch that uses the deprecated `/watch/` path. That path may include an object name. */
export function legacyWatchQuery(query: ListQuery, name: string): ListQuery {
  if (name === '') return { ...query, legacyPath: true };
  checkListQuery(query);
  const fields = parseFieldSelector(query.fieldSelector ?? '');
  if (fields.requirements.length === 0) return { ...query, legacyPath: true, fieldSelector: `metadata.name=${name}` };
  if (fields.exact('metadata.name') !== name)
    throw badRequest("fieldSelector metadata.name doesn't match requested name");
  return { ...query, legacyPath: true };
}

/**
 * Validates the options of a list (apimachinery pkg/apis/meta/internalversion/validation); throws Invalid or
 * BadRequest.
 */
export function checkListQuery(query: ListQuery): void {
  const errors = new FieldErrors();
  const match = query.resourceVersionMatch ?? '';
  const version = query.resourceVersion ?? '';
  if (match !== '') {
    const field = 'resourceVersionMatch';
    if (version === '') errors.forbidden(field, 'resourceVersionMatch is forbidden unless resourceVersion is provided');
    if ((query.continue ?? '') !== '') {
      errors.forbidden(field, 'resourceVersionMatch is forbidden when continue is provided');
    }
    if (!MATCHES.includes(match)) errors.notSupported(field, match, MATCHES);
    if (match === 'Exact' && version === '0') {
      errors.forbidden(field, 'resourceVersionMatch "exact" is forbidden for resourceVersion "0"');
    }
  }
  if (query.sendInitialEvents !== undefined) {
    errors.forbidden('sendInitialEvents', 'sendInitialEvents is forbidden for list');
  }
  throwIfAny(query, errors);
}

/** Validates the options of a watch (apimachinery pkg/apis/meta/internalversion/validation). */
export function checkWatchQuery(query: ListQuery): void {
  if (query.legacyPath === true) {
    checkListQuery(query);
    return;
  }
  const errors = new FieldErrors();
  const { resourceVersionMatch: match = '', resourceVersion: version = '', sendInitialEvents } = query;
  const field = 'resourceVersionMatch';
  if (sendInitialEvents !== undefined && match !== 'NotOlderThan') {
    errors.forbidden(field, 'sendInitialEvents requires setting resourceVersionMatch to NotOlderThan');
  }
  if (match !== '' && sendInitialEvents === undefined) {
    errors.forbidden(field, 'resourceVersionMatch is forbidden for watch unless sendInitialEvents is provided');
  }
  if (match !== '' && match !== 'NotOlderThan') errors.notSupported(field, match, ['NotOlderThan']);
  // When a watch starts with the current state, resourceVersionMatch defaults to NotOlderThan. `continue` cannot be
  // combined with resourceVersionMatch, even if the value comes from that default.
  const defaulted = sendInitialEvents === undefined && (version === '' || version === '0');
  if (query.continue && (match !== '' || defaulted))
    errors.forbidden(field, 'resourceVersionMatch is forbidden when continue is provided');
  throwIfAny(query, errors);
}

const versionError = (text: string): string =>
  `resourceVersion: Invalid value: ${JSON.stringify(text)}: ${notAVersion(text)}`;

const notAVersion = (text: string): string =>
  `strconv.ParseUint: parsing ${JSON.stringify(text)}: ${/^\d+$/.test(text) ? 'value out of range' : 'invalid syntax'}`;

function parse(text: string): number | null {
  return /^\d+$/.test(text) && Number(text) < 2 ** 64 ? Number(text) : null;
}

/** Parses the resourceVersion parameter of a list or get; 0 if absent. Throws BadRequest. */
export function listRevision(text: string | undefined): number {
  if (text === undefined || text === '') return 0;
  const revision = parse(text);
  if (revision === null) throw badRequest(`invalid resource version: ${versionError(text)}`);
  return revision;
}

/**
 * Parses the resourceVersion parameter of a watch. Unlike `listRevision`, this function throws a 500 error for an
 * invalid value.
 */
export function watchRevision(text: string | undefined): number {
  if (text === undefined || text === '') return 0;
  const revision = parse(text);
  if (revision === null) throw new StatusError(500, '', versionError(text));
  return revision;
}

/**
 * Builds the 504 error for a client that requests a later revision than this server has (apimachinery pkg/api/errors).
 */
export function tooLargeRevision(requested: number, current: number): StatusError {
  return new StatusError(504, 'Timeout', `Timeout: Too large resource version: ${requested}, current: ${current}`, {
    causes: [{ reason: 'ResourceVersionTooLarge', message: 'Too large resource version' }],
    retryAfterSeconds: 1,
  });
}

/** Parses the `metadata.resourceVersion` of a write; 0 if absent. Like upstream, responds with 500 to an invalid value. */
export function writeRevision(text: string | undefined): number {
  if (text === undefined || text === '') return 0;
  const revision = parse(text);
  if (revision === null) throw new StatusError(500, '', notAVersion(text));
  return revision;
}

import { forbidden, StatusError } from '../../schema/status.ts';
import { withOverrideHint } from '../base/data-policy.ts';
import type { Reason } from '../base/reason.ts';
import { withOverrideWarning } from './data-gates.ts';
import { overrideCommand } from './decision.ts';
import type { GuardedWrite } from './guard.ts';
import type { ObjectSnapshot } from './snapshot.ts';

const POD = { group: '', resource: 'pods' };
const SET = { group: 'apps', resource: 'statefulsets' };
const CAUSE = 'DataPolicy';

/**
 * Builds the API error for a rejected write. An eviction gets 429, so `kubectl drain` retries until it is safe. The
 * response has no Retry-After header, because with that header clients would retry without printing the reason.
 */
function errorFor(kind: GuardedWrite['kind'], name: string, text: string): StatusError {
  if (kind === 'evict') return new StatusError(429, 'TooManyRequests', `Cannot evict pod ${name}: ${text}`);
  return forbidden(kind === 'delete' ? POD : SET, name, text);
}

/**
 * The guard's rejection of a write. Its status has these causes: `DataPolicy`, the reason's code, and the database's
 * own reason code if the database objected.
 */
export class Refusal extends StatusError {
  constructor({ kind, object }: GuardedWrite, why: Reason, snapshot: ObjectSnapshot) {
    const { name = '' } = object.metadata;
    const { reason, message, params } = withOverrideWarning(name, why, snapshot);
    const { status } = errorFor(kind, name, withOverrideHint(message, overrideCommand(snapshot, name)));
    const { reason: cause = [] } = (params.cause ?? {}) as { reason?: string };
    const causes = [CAUSE, reason, cause].flat().map((code) => ({ reason: code, message }));
    super(status.code ?? 403, status.reason ?? '', status.message ?? '', { ...status.details, causes });
  }
}

/** Why a DataPolicy rejected a request. Undefined for any other error. */
export function refusalReason(error: unknown): Pick<Reason, 'reason' | 'message'> | undefined {
  const [first, second] = (error instanceof StatusError && error.status.details?.causes) || [];
  return first?.reason === CAUSE ? { reason: second?.reason ?? CAUSE, message: first.message ?? '' } : undefined;
}

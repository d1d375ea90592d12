import { forbidden, StatusError } from '../../schema/status.ts';
import { withOverrideHint } from '../base/data-policy.ts';
import type { Reason } from '../base/reason.ts';
import { withOverrideWarning } from './data-gates.ts';
import { overrideCommand } from './decision.ts';
import type { GuardedWrite } from './guard.ts';
import type { ObjectSnapshot } from './snapshot.ts';

const POD = { group: '', resource: 'pods' };
const SET = { group: 'apps', resource: 'statefulsets' };
const DEPLOYMENT = { group: 'apps', resource: 'deployments' };
const CAUSE = 'DataPolicy';

type Refused = Pick<GuardedWrite, 'kind' | 'object'>;

/**
 * Builds the API error for a rejected write. An eviction gets 429, so `kubectl drain` retries until it is safe. The
 * response has no Retry-After header, because with that header clients would retry without printing the reason.
 */
function errorFor({ kind, object }: Refused, text: string): StatusError {
  const { name = '' } = object.metadata;
  if (kind === 'evict') return new StatusError(429, 'TooManyRequests', `Cannot evict pod ${name}: ${text}`);
  return forbidden(kind === 'delete' ? POD : object.kind === 'Deployment' ? DEPLOYMENT : SET, name, text);
}

/**
 * The guard's rejection of a write. Its status has these causes: `DataPolicy`, the reason's code, and the database's
 * own reason code if the database objected.
 */
export class Refusal extends StatusError {
  constructor(write: Refused, { reason, message, params }: Reason, override: string) {
    const { status } = errorFor(write, withOverrideHint(message, override));
    const { reason: cause = [] } = (params.cause ?? {}) as { reason?: string };
    const causes = [CAUSE, reason, cause].flat().map((code) => ({ reason: code, message }));
    super(status.code ?? 403, status.reason ?? '', status.message ?? '', { ...status.details, causes });
  }
}

/** Rejects a write to a policy's StatefulSet or to one of its pods. */
export function refusalOf(write: Refused, why: Reason, snapshot: ObjectSnapshot): Refusal {
  const { name = '' } = write.object.metadata;
  return new Refusal(write, withOverrideWarning(name, why, snapshot), overrideCommand(snapshot, name));
}

/** Why a DataPolicy rejected a request. Undefined for any other error. */
export function refusalReason(error: unknown): Pick<Reason, 'reason' | 'message'> | undefined {
  const [first, second] = (error instanceof StatusError && error.status.details?.causes) || [];
  return first?.reason === CAUSE ? { reason: second?.reason ?? CAUSE, message: first.message ?? '' } : undefined;
}

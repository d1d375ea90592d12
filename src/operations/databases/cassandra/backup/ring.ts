import { OperationError } from '../../../base/context.ts';
import type { ClusterAccess } from '../../cluster-backup.ts';
import { survey } from '../client.ts';
import type { Member } from '../verdicts.ts';
import { whyNotWhole } from './decide.ts';

/**
 * The timeout for nodetool queries. A node that has just flushed or started answers slowly, and a backup can afford to
 * wait, so the timeout is longer than for the health checks during a rollout.
 */
const QUERY_SECONDS = 120;

/**
 * Returns the members, and a `version` string that changes whenever the ring or the schema changes.
 * @throws OperationError unless the members form one complete ring
 */
export async function wholeRing(access: ClusterAccess): Promise<{ members: readonly Member[]; version: string }> {
  const session = await access.session();
  if (session.members.some(({ leaving }) => leaving)) throw new OperationError('a scale-down is in progress');
  const found = await survey({ ...session, connection: { timeoutSeconds: QUERY_SECONDS, ...session.connection } });
  const refusal = whyNotWhole(found, session.absent);
  if (refusal !== null) throw new OperationError(refusal);
  const { members, description } = found;
  const schemas = description instanceof Error ? [] : description.schemas.values();
  return { members, version: [...schemas, ...members[0]!.ring.map(({ id }) => id).sort()].join() };
}

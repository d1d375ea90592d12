import type { Reason } from '../../base/reason.ts';
import type { Node } from './node.ts';
import { galera } from './reasons.ts';

/**
 * Advises which member should bootstrap a new primary component. The other members discard every transaction that the
 * bootstrapped member lacks, so the advice names a member only if the positions of all `pods` are known and comparable.
 */
export function bootstrapAdvice(nodes: readonly Node[], pods: readonly string[]): Reason {
  const members = pods.filter((pod) => !nodes.some(({ name, seqno }) => name === pod && seqno !== undefined));
  const seqno = Math.max(...nodes.flatMap((node) => node.seqno ?? []));
  const latest = nodes.filter((node) => node.seqno === seqno);
  const best = latest.find((node) => node.safeToBootstrap) ?? latest.find((node) => node.server) ?? latest[0];
  if (members.length > 0 || best === undefined) return galera.GaleraPositionsUnknown({ members });
  // Name no member if the histories may differ. A member that ran alone may have given the same sequence numbers to
  // different transactions.
  if (nodes.some((node) => node.history !== best.history || (node.safeToBootstrap && node !== best)))
    return galera.GaleraHistoriesDiffer({});
  return galera.GaleraBootstrap({ member: best.name, seqno, isRunning: best.server !== undefined });
}

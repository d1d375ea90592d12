// The operator's promotion of a standby, in place of a leader that is lost.

import { commandLine } from '../../base/commands.ts';
import type { Context } from '../../base/context.ts';
import { listed } from '../../base/text.ts';
import { announceOn } from '../../custody/announce.ts';
import { memberNamed } from '../../failover/database.ts';
import { updateStatus } from '../../failover/record.ts';
import { about, progress } from '../../policy/reasons.ts';
import { withEvents } from '../../policy/status.ts';
import { nameOf } from '../../workload/objects.ts';
import { newChangeState } from '../change-record.ts';
import { runOf, whileLocked } from '../lock.ts';
import { type Order, promote } from './begin.ts';

/** It limits each wait. The journal stays if one times out, and the operator then goes on from it. */
const TIMEOUT_MS = 60_000;

/** `cause` follows the leader's name, as in "cannot write its log". */
export async function failOver(context: Context, order: Omit<Order, 'reason'>, cause: string): Promise<void> {
  const { database, record, isPlanned } = order;
  const { leader: from } = record;
  const options = {
    namespace: database.namespace,
    name: nameOf(memberNamed(database, from)!.set),
    timeoutMs: TIMEOUT_MS,
  };
  // If the operator dies, this command finishes the promotion and does nothing else.
  const command = commandLine(`switchover sts/${options.name}`, options, {});
  const run = runOf(context, options, newChangeState(context, command, { operation: 'failover' }));
  const to = await whileLocked(run, () => promote(run, { ...order, reason: `${from} ${cause}` }));
  const event = progress.Failover({ from, to, trouble: cause });
  const { keptVolumes } = run.journal.state;
  const kept = keptVolumes.length === 0 ? [] : [`Its old volume is kept as ${listed(keptVolumes)}`];
  const message = [event.message, ...kept, ...context.warnings].join('. ');
  await announceOn(context, options, { reason: 'FailedOver', message, isWarning: !isPlanned });
  await updateStatus(context, database.policy, (status) => ({
    ...status,
    timeline: withEvents(status, [about(from, event)], context.clock.now()),
  }));
}

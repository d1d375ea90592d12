import { type Reason, reason, reasons } from '../../../operations/base/reason.ts';
import { counted } from '../../../operations/base/text.ts';

/** Events of a simulated database. */
export const databaseEvent = reasons({
  LeaderChanged: (p: { leader: string }) => `${p.leader} is the leader`,
  FailedOver: (p: { from: string; to: string; cause: string }) =>
    `${p.from} ${p.cause}, so the operator restarts it on the volume of ${p.to}`,
  FormatUpgraded: (p: { format: string }) => `the data is now in format ${p.format}`,
  FormatUnreadable: (p: { member: string; image: string; format: string }) =>
    `${p.member} crashes: ${p.image} cannot read data in format ${p.format}`,
  WritesLost: (p: { count: number }) => `${counted(p.count, 'acknowledged write')} lost`,
  SecondLeader: (p: { isolated: string; leader: string }) =>
    `${p.leader} takes over from the partitioned ${p.isolated}, which may have gone on acknowledging writes; those would be lost`,
  WritesResumed: (_: Record<string, never>) => 'writes resume',
});

/** Builds an event to report that the database accepts no writes. The event reuses the given reason code. */
export const writesStopped = (why: Reason, isNew: boolean): Reason =>
  reason(why.reason, why.params, () => `writes ${isNew ? 'stop' : 'remain stopped'}: ${why.message}`);

export type Request = 'evict' | 'delete' | 'update';

/** Builds an event to report that a DataPolicy refused a request. The event reuses the given reason code. */
export const requestRefused = (request: Request, name: string, why: Pick<Reason, 'reason' | 'message'>): Reason =>
  reason(why.reason, { request }, (p) => `refused to ${p.request} ${name}: ${why.message}`);

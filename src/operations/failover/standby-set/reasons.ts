import { type Reason, reasons } from '../../base/reason.ts';
import { counted } from '../../base/text.ts';

/** The state of the standbys that the operator runs. */
export const standbys = reasons({
  StandbysRun: (p: { count: number }) =>
    `${counted(p.count, 'standby')} of the operator ${p.count === 1 ? 'runs' : 'run'}`,
  StandbyStarting: (p: { member: string; state: string }) => `${p.member} is starting: ${p.state}`,
  StandbyBlocked: (p: { member: string; state: string }) => `${p.member} does not start: ${p.state}`,
  StandbyUnschedulable: (p: { member: string; state: string }) =>
    `${p.member} needs a node that has no other member of this database: ${p.state}`,
  StandbyLacksSettings: (p: { member: string; error: string }) =>
    `${p.member} may lack the leader's settings and access rules: ${p.error}`,
  StandbysAwaitLeader: (p: { cause: string }) => `the standbys are left as they are, because ${p.cause}`,
  StandbysRefused: (p: { member: string; cause: Pick<Reason, keyof Reason> }) => `${p.member}: ${p.cause.message}`,
  StandbysFailed: (p: { error: string }) => `the operator cannot run the standbys: ${p.error}`,
  NameTaken: (p: { object: string }) => `${p.object} exists, and does not belong to the standbys. Rename or delete it`,
  NotSingleServer: () => 'Perdure runs standbys only for a single server. Omit --standbys, and use its own replicas',
});

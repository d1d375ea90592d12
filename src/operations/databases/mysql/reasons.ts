import { reasons } from '../../base/reason.ts';
import { counted, listed } from '../../base/text.ts';

type None = Record<string, never>;

const KEEP = 'The primary may have lost data, so back this member up before you rebuild either';

const withError = (errno: number): string => (errno === 0 ? '' : ` with error ${errno}`);

/** MariaDB uses these reasons too. */
export const mysql = reasons({
  MysqlReplicationFiltered: (p: { member: string; filters: readonly string[] }) =>
    `${p.member} has ${listed(p.filters)} set, so it may not be a complete copy, whatever its lag`,
  MysqlReceiverStopped: (p: { source: string; errno: number }) =>
    `it is disconnected from its source ${p.source}${withError(p.errno)}; see SHOW REPLICA STATUS`,
  MysqlApplierStopped: (p: { errno: number }) =>
    `its replication SQL thread has stopped${withError(p.errno)}; see SHOW REPLICA STATUS`,
  MysqlErrantTransactions: (p: { count: number; gtids: string; source: string }) =>
    `it has ${counted(p.count, 'transaction')} that ${p.source} lacks (${p.gtids}). ${KEEP}`,
  MysqlAheadOfSource: (p: { file: string; offset: number; source: string }) =>
    `it has read up to ${p.file}:${p.offset}, which is not in the binary log of ${p.source}. ${KEEP}`,
  MysqlOtherSource: (p: { host: string; source: string }) =>
    `it replicates from ${p.host}, which is not the primary ${p.source}`,
  MysqlLastReplica: (p: { broken: readonly string[] }) =>
    `it is the last replica that receives the primary's writes (not replicating: ${listed(p.broken)})`,
  MysqlReadOnly: (p: { setting: string }) => `${p.setting} is on`,
  MysqlNoSource: (_: None) => 'it is read-only and has no replication source',
  MysqlNoQuorum: (_: None) => 'no member is ONLINE in a group that has a majority',
  MysqlSeparateGroups: (_: None) => 'the members have formed separate groups, which may hold different writes',
  MysqlMemberState: (p: { state: string }) => `its Group Replication state is ${p.state}`,
  MysqlLagging: (p: { lag: number; maxLag: number }) =>
    `it has not applied ${counted(p.lag, 'transaction')}, and rollout.maxLag is ${p.maxLag}`,
  MysqlGroupMajority: (p: { remaining: number; members: number; majority: number }) =>
    `without it ${p.remaining} of ${counted(p.members, 'group member')} would be ONLINE, and writes need ${p.majority}`,
  MysqlStillInGroup: (_: None) => 'it is still a member of the group',
  MysqlLeavingGroup: (_: None) => 'it is leaving the group',
  MysqlMemberUnidentified: (_: None) => 'it does not respond, and may still be a member of the group',
  MysqlNoSuccessor: (_: None) => 'it is the primary, and no other member is ONLINE and staying',
  MysqlSwitchingPrimary: (p: { successor: string }) => `${p.successor} is becoming the primary`,
});

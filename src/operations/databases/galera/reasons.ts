import { reasons } from '../../base/reason.ts';
import { counted, listed } from '../../base/text.ts';

type None = Record<string, never>;

const DOWN = 'no member reports a primary component';

export const galera = reasons({
  GaleraMemberState: (p: { state: string }) => `its Galera state is ${p.state}`,
  GaleraViewsDiffer: (_: None) => 'the members report different clusters. If that lasts, they hold different writes',
  GaleraMajority: (p: { remaining: number; members: number }) =>
    `without it ${p.remaining} of ${counted(p.members, 'member')} would be Synced, which is no majority`,
  GaleraLeftOut: (_: None) =>
    'the primary component is no majority, as after a forced bootstrap, so this member may have writes that it lacks. Back up its volume before it rejoins',
  GaleraPeerDesynced: (p: { member: string }) =>
    `${p.member} is a donor or desynced, and can block all writes if another member leaves now`,
  GaleraLastCopy: (_: None) => 'no member that stays is Synced',
  GaleraLocalTables: (p: { count: number }) =>
    `it may have the only copy of rows in ${counted(p.count, 'table')}, because Galera replicates only InnoDB tables`,
  GaleraBootstrap: (p: { member: string; seqno: number; isRunning: boolean }) =>
    `${DOWN}. Unless the cluster has members elsewhere, bootstrap only ${p.member}, which has the latest transaction (seqno ${p.seqno}): ${
      p.isRunning
        ? "run SET GLOBAL wsrep_provider_options = 'pc.bootstrap=YES' there"
        : 'set safe_to_bootstrap: 1 in its grastate.dat, and start it with --wsrep-new-cluster'
    }`,
  GaleraPositionsUnknown: (p: { members: readonly string[] }) =>
    `${DOWN}, and the position of ${listed(p.members)} is unknown. Before you bootstrap any member, run mariadbd --wsrep-recover there, and compare the positions`,
  GaleraHistoriesDiffer: (_: None) =>
    `${DOWN}, and the members have run as separate clusters. Back up their volumes before you bootstrap any member`,
});

import { reasons } from '../../base/reason.ts';
import { counted, listed } from '../../base/text.ts';

type None = Record<string, never>;

const DOWN = 'there is no primary component';

export const galera = reasons({
  GaleraMemberState: (p: { state: string }) => `its Galera state is ${p.state}`,
  GaleraViewsDiffer: (_: None) => 'the members report different clusters. If that lasts, they hold different writes',
  GaleraMajority: (p: { remaining: number; members: number }) =>
    `without it ${p.remaining} of ${counted(p.members, 'member')} would be Synced, which is no majority`,
  GaleraLastCopy: (_: None) => 'no member that stays is Synced',
  GaleraBootstrap: (p: { member: string; seqno: number; isRunning: boolean }) =>
    `${DOWN}. Bootstrap only ${p.member}, which has the latest transaction (seqno ${p.seqno}): ${
      p.isRunning
        ? "run SET GLOBAL wsrep_provider_options = 'pc.bootstrap=YES' there"
        : 'set safe_to_bootstrap: 1 in its grastate.dat, and start it with --wsrep-new-cluster'
    }`,
  GaleraPositionsUnknown: (p: { members: readonly string[] }) =>
    `no member reports a primary component, and the position of ${listed(p.members)} is unknown. Before you bootstrap any member, run mariadbd --wsrep-recover there, and compare the positions`,
  GaleraHistoriesDiffer: (_: None) =>
    `${DOWN}, and the members have different cluster UUIDs. Back up their volumes before you bootstrap one`,
});

import { reasons } from '../base/reason.ts';
import { counted } from '../base/text.ts';

type Leader = { leader: string };

/** Why no other member would take over if the leader failed. */
export const noFailover = reasons({
  FailoverManagerDown: (p: Leader & { name: string }) =>
    `no member can take over from ${p.leader}: its failover manager sts/${p.name} is down, or does not reach it`,
  FailoverManagerUnknown: (p: Leader & { name: string; error: string }) =>
    `it is unknown whether a member can take over from ${p.leader}: its failover manager sts/${p.name} does not answer (${p.error})`,
  FailoverQuorumLost: (p: Leader & { responding: number; needed?: number; gone?: number }) =>
    [
      `there is no automatic failover of ${p.leader}: with ${counted(p.responding, 'Sentinel')} in reach, there is no quorum`,
      ...(p.needed === undefined ? [] : [`A failover needs ${counted(p.needed, 'vote')}`]),
      ...(p.gone
        ? [`The Sentinels still count ${counted(p.gone, 'peer that is', 'peers that are')} down or gone`]
        : []),
    ].join('. '),
  NoPromotableReplica: (p: Leader & { setting: string }) =>
    `no member can take over from ${p.leader}: ${p.setting} is 0 on all its replicas`,
});

export const isNoFailover = ({ reason }: { readonly reason: string }): boolean => Object.hasOwn(noFailover, reason);

export const FORGET_PEERS = "if those peers are gone for good, run SENTINEL RESET '*' on each Sentinel, 30 s apart";

/** A reset also forgets the replicas, and only a master that is up can name them again. */
export const FORCE_FAILOVER: string = `run SENTINEL FAILOVER with the master's name, which needs no votes. Once a master is up, and ${FORGET_PEERS}`;

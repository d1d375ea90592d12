// etcd's membership API, over plain HTTP and through etcdctl.
import type { Peer, Session } from '../driver.ts';
import { type Entry, entriesIn, etcdctl, hex, membersAt, statusOf } from './client.ts';

export interface Progress {
  readonly id: string;
  readonly leads: boolean;
  readonly received: number;
  readonly applied: number;
}

export interface Membership {
  progress(session: Session, member: Peer): Promise<Progress>;
  list(session: Session, leader: Peer): Promise<readonly Entry[]>;
  addLearner(session: Session, leader: Peer, peerUrls: readonly string[]): Promise<unknown>;
  promote(session: Session, leader: Peer, id: string): Promise<unknown>;
  remove(session: Session, leader: Peer, id: string): Promise<unknown>;
}

interface GatewayStatus {
  readonly header: { readonly member_id: string };
  readonly leader?: string;
  readonly raftIndex?: string;
  readonly raftAppliedIndex?: string;
}

const post = (session: Session, member: Peer, path: string, body: object = {}): Promise<unknown> =>
  session.http(member, session.connection.port ?? 2379, `v3/${path}`, body);

export const OVER_HTTP: Membership = {
  async progress(session, member) {
    const status = (await post(session, member, 'maintenance/status')) as GatewayStatus;
    const { header, leader, raftIndex = 0, raftAppliedIndex = 0 } = status;
    const id = header.member_id;
    return { id, leads: leader === id, received: Number(raftIndex), applied: Number(raftAppliedIndex) };
  },
  list: async (session, leader) => entriesIn(await post(session, leader, 'cluster/member/list')),
  addLearner: (session, leader, peerURLs) => post(session, leader, 'cluster/member/add', { peerURLs, isLearner: true }),
  promote: (session, leader, ID) => post(session, leader, 'cluster/member/promote', { ID }),
  remove: (session, leader, ID) => post(session, leader, 'cluster/member/remove', { ID }),
};

export const BY_ETCDCTL: Membership = {
  async progress(session, member) {
    const { id, leader, received, applied } = await statusOf(session, member);
    return { id, leads: leader === id, received, applied };
  },
  list: membersAt,
  // The name appears only in etcdctl's output.
  addLearner: (session, leader, urls) =>
    etcdctl(session, leader, 'member', 'add', 'learner', '--learner', `--peer-urls=${urls.join()}`),
  promote: (session, leader, id) => etcdctl(session, leader, 'member', 'promote', hex(id)),
  remove: (session, leader, id) => etcdctl(session, leader, 'member', 'remove', hex(id)),
};

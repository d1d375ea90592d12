import type { Database } from './database.ts';

/**
 * Describes how a simulated database imitates a real product, such as etcd: which features it has, and how its members
 * respond to the requests of that product's DataProfile.
 */
export interface Dialect {
  /** The image name, which selects the profile. */
  readonly image: string;
  /**
   * Whether members vote. With voting, data is safe once a majority of the members have it. Without voting, every
   * member must have it.
   */
  readonly votes: boolean;
  /** Whether the database supports a requested switchover. */
  readonly handsOver: boolean;
  /** Whether the database reports its data format, which determines the software versions that can read the data. */
  readonly reportsFormat: boolean;
  /** Whether a member must be added as a learner and promoted. Otherwise it becomes a voter when it starts. */
  readonly admits?: true;
  /** Responds to a request. Throws for an unknown path. */
  answer(database: Database, member: string, path: string, post: unknown): unknown;
}

/**
 * The `path` that `Dialect.answer` receives when a profile runs a command in the pod instead of sending an HTTP
 * request.
 */
export const EXEC = 'exec';
/** The cluster ID that members report. It is constant, because all simulated members hold the same data. */
const IDENTITY = '1';

const unknown = (path: string): Error => new Error(`404 for ${path}`);

const LEDGER_STORE: Dialect = {
  image: 'ledger-store',
  votes: false,
  handsOver: false,
  reportsFormat: true,
  answer(database, member, path) {
    if (path !== 'status') throw unknown(path);
    const { role, position, version, format } = database.facts(member);
    return { role, lastIndex: position, version: `${version}`, format };
  },
};

const PATRONI: Dialect = {
  image: 'patroni',
  votes: false,
  handsOver: true,
  reportsFormat: false,
  answer(database, member, path, post) {
    if (path === 'switchover') {
      const { leader, candidate } = post as { readonly leader: string; readonly candidate: string };
      return database.handOver(leader, candidate);
    }
    if (path === 'config') return {};
    // The simulated database has no unlogged tables.
    if (path === EXEC && String(post).includes('relpersistence')) return '';
    if (path === EXEC) return JSON.stringify({ databases: [], slots: [] });
    if (path !== 'patroni') throw unknown(path);
    const { role, term, position, version } = database.facts(member);
    const status = { timeline: term, server_version: version, database_system_identifier: IDENTITY };
    if (role !== 'leader') {
      const xlog = { received_location: position, replayed_location: position, paused: false };
      return { ...status, role: 'replica', xlog };
    }
    const replication = database.followers().map((name) => ({ application_name: name, state: 'streaming' }));
    return { ...status, role: 'primary', xlog: { location: position }, replication };
  },
};

const ETCD: Dialect = {
  image: 'etcd',
  votes: true,
  handsOver: true,
  reportsFormat: false,
  answer(database, member, path, post) {
    const { role, term, position, version, id } = database.facts(member);
    switch (path) {
      case 'v3/maintenance/status':
        return {
          leader: role === 'leader' ? id : 'another',
          header: { cluster_id: IDENTITY, member_id: id },
          raftTerm: term,
          raftIndex: position,
          raftAppliedIndex: position,
          version: `${version}`,
        };
      case 'v3/maintenance/transfer-leadership':
        return database.handOver(member, database.memberOf((post as { readonly targetID: string }).targetID));
      case 'version':
        return {};
      case 'v3/cluster/member/list':
        return { members: [...database.voters] };
      case 'v3/cluster/member/remove':
        return database.removeVoter((post as { readonly ID: string }).ID);
      default:
        throw unknown(path);
    }
  },
};

const peerUrlOf = (member: string): string => `http://${member}.database:2380`;

/** An etcd whose DataPolicy adds the members that a scale-up brings. */
export const GROWING_ETCD: Dialect = {
  ...ETCD,
  admits: true,
  answer(database, member, path, post) {
    const { voters, learners } = database;
    const { ID = '', peerURLs = [] } = (post ?? {}) as { readonly ID?: string; readonly peerURLs?: readonly string[] };
    const isLearner = learners.has(database.idOf(member));
    if (!isLearner && !voters.has(database.idOf(member))) throw new Error('connection refused');
    switch (path) {
      case 'v3/maintenance/status':
        return { ...(ETCD.answer(database, member, path, post) as object), ...(isLearner && { isLearner }) };
      case 'v3/cluster/member/list': {
        const entry = (id: string): object => {
          const name = database.memberOf(id);
          return { ID: id, name, peerURLs: [peerUrlOf(name)], isLearner: learners.has(id) };
        };
        return { members: [...voters, ...learners].map(entry) };
      }
      case 'v3/cluster/member/add':
        return database.addLearner(new URL(peerURLs[0] ?? '').hostname.split('.')[0]!);
      case 'v3/cluster/member/promote':
        return database.giveVote(ID);
      default:
        return ETCD.answer(database, member, path, post);
    }
  },
};

export const DIALECTS: readonly Dialect[] = [LEDGER_STORE, PATRONI, ETCD];

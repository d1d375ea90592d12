import type { Database } from './database.ts';

/** How a database speaks: what its members answer to what its profile asks, and what else sets it apart. */
export interface Dialect {
  /** Name of its image, by which its profile is found. */
  readonly image: string;
  /** Whether members vote: then data are safe with a majority, else with every copy. */
  readonly votes: boolean;
  /** Whether it can be asked to hand over. */
  readonly handsOver: boolean;
  /** Whether it says which format its data have: without that nobody can know what may read them. */
  readonly tellsFormat: boolean;
  /** Throws an Error for what it does not know. */
  answer(database: Database, member: string, path: string, post: unknown): unknown;
}

const unknown = (path: string): Error => new Error(`404 for ${path}`);

const LEDGER_STORE: Dialect = {
  image: 'ledger-store',
  votes: false,
  handsOver: false,
  tellsFormat: true,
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
  tellsFormat: false,
  answer(database, member, path, post) {
    if (path === 'switchover') {
      const { leader, candidate } = post as { readonly leader: string; readonly candidate: string };
      return database.handOver(leader, candidate);
    }
    if (path !== 'patroni') throw unknown(path);
    const { role, term, position, version } = database.facts(member);
    const leads = role === 'leader';
    const xlog = leads ? { location: position } : { received_location: position, replayed_location: position };
    return { role: leads ? 'primary' : 'replica', timeline: term, xlog, server_version: version };
  },
};

const ETCD: Dialect = {
  image: 'etcd',
  votes: true,
  handsOver: true,
  tellsFormat: false,
  answer(database, member, path, post) {
    const { role, term, position, version, id } = database.facts(member);
    switch (path) {
      case 'v3/maintenance/status':
        return {
          leader: role === 'leader' ? id : 'another',
          header: { member_id: id },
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
        return database.strikeOff((post as { readonly ID: string }).ID);
      default:
        throw unknown(path);
    }
  },
};

export const DIALECTS: readonly Dialect[] = [LEDGER_STORE, PATRONI, ETCD];

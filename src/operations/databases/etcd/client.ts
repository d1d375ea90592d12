import type { Writes } from '../../base/member-facts.ts';
import type { Peer, Session } from '../driver.ts';
import { CREDENTIALS, NO_SHELL, shell } from '../shell/script.ts';
import { isCorrupt, writesOf } from './alarms.ts';
import { flagsFor, hasRootPassword } from './connection.ts';
import login from './login.sh?raw' with { type: 'text' };

/** What etcd answers to a request without a login. */
export const NEEDS_LOGIN = /user name is empty|user name not found/;

/** Rethrows an etcdctl failure with only its error message, dropping the JSON lines that it logs for each retry. */
function rethrow(error: Error): never {
  throw new Error(/^(?:Error:|Failed to) .*/m.exec(error.message)?.[0] ?? error.message);
}

/**
 * Runs etcdctl against one member. A shell is avoided where possible, because the image may have none. A password login
 * needs one: Perdure sends the password on stdin, and a script must read it and pass it to etcdctl.
 */
export async function etcdctl(session: Session, member: Peer, ...args: readonly string[]): Promise<string> {
  const { connection } = session;
  const words = [...flagsFor(member, connection), ...args];
  const withLogin = (): Promise<string> =>
    session.exec(member, shell([CREDENTIALS, login, 'etcdctl "$@"'], ...words)).catch((error: Error) => {
      if (!NO_SHELL.test(error.message)) rethrow(error);
      throw new Error(
        `etcd needs a login, but ${error.message}. To log in without a shell, set ETCDCTL_USER and ETCDCTL_PASSWORD in the container, or name a client certificate in connection.tls`,
      );
    });
  const hasPassword = (connection.secret ?? connection.passwordFile ?? connection.passwordVariable) !== undefined;
  if (hasPassword || hasRootPassword(member.container)) return withLogin();
  return session
    .exec(member, ['etcdctl', ...words], { bare: true })
    .catch((error: Error) => (NEEDS_LOGIN.test(error.message) ? withLogin() : rethrow(error)));
}

/**
 * Parses etcdctl's JSON output. IDs are read as strings, because they have 64 bits and would lose precision as
 * JavaScript numbers.
 */
const parse = (text: string) => JSON.parse(text.replace(/("(?:ID|cluster_id|member_id|leader)":)(\d+)/g, '$1"$2"'));

/** From `etcdctl endpoint status`. */
export interface Status {
  readonly id: string;
  /** Null if the member knows of no leader. */
  readonly leader: string | null;
  readonly term: number;
  readonly received: number;
  readonly applied: number;
  readonly version: string;
  /** Reported since 3.6. */
  readonly storageVersion: string | null;
  readonly isCorrupt: boolean;
  readonly cluster: string;
  readonly writes: Writes;
}

export function parseStatus(text: string): Status {
  const endpoints = parse(text);
  if (endpoints?.length !== 1) throw new Error('etcdctl did not query exactly one member; unset ETCDCTL_ENDPOINTS');
  const { header, leader, raftTerm, raftIndex, raftAppliedIndex, version, storageVersion, errors } =
    endpoints[0].Status;
  return {
    ...{ id: header.member_id, leader: leader ?? null, term: raftTerm, version },
    ...{ received: raftIndex, applied: raftAppliedIndex, storageVersion: storageVersion || null },
    isCorrupt: isCorrupt(header.member_id, errors ?? []),
    ...{ cluster: header.cluster_id, writes: writesOf(errors ?? []) },
  };
}

/** From `etcdctl member list`. */
export interface Entry {
  readonly id: string;
  /** Empty until the member has started. */
  readonly name: string;
  readonly isLearner: boolean;
  readonly peerUrls: readonly string[];
}

interface MemberList {
  readonly members: readonly { ID: string; name?: string; isLearner?: boolean; peerURLs?: readonly string[] }[];
}

export const entriesIn = (list: unknown): readonly Entry[] =>
  (list as MemberList).members.map(({ ID, name = '', isLearner = false, peerURLs = [] }) => ({
    id: ID,
    name,
    isLearner,
    peerUrls: peerURLs,
  }));

export const parseMembers = (text: string): readonly Entry[] => entriesIn(parse(text));

export const statusOf = async (session: Session, member: Peer): Promise<Status> =>
  parseStatus(await etcdctl(session, member, 'endpoint', 'status', '--write-out=json'));

export const membersAt = async (session: Session, member: Peer): Promise<readonly Entry[]> =>
  parseMembers(await etcdctl(session, member, 'member', 'list', '--write-out=json'));

/** Converts a member ID to hexadecimal. etcdctl prints IDs in decimal, but expects hexadecimal IDs as arguments. */
export const hex = (id: string): string => BigInt(id).toString(16);

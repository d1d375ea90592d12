// What one ZooKeeper server reports.
import { isRecord } from '../../../base/json.ts';
import type { Peer, Session } from '../driver.ts';
import { JAVA, shell } from '../shell/script.ts';
import OBSERVE from './observe.sh?raw' with { type: 'text' };
import { CONNECT, REQUESTS, repliesIn } from './protocol.ts';
import SETTINGS from './settings.sh?raw' with { type: 'text' };

/** A line of the ensemble's configuration. */
interface Entry {
  readonly host: string;
  readonly votes: boolean;
}

export interface Server {
  /** `leader`, `follower`, `observer`, `standalone`, or another word while the server is in no quorum. */
  readonly mode: string;
  /** False if the server did not complete a client session. */
  readonly serves: boolean;
  readonly version?: string | undefined;
  readonly id?: string | undefined;
  readonly zxid?: bigint | undefined;
  readonly znodes?: string | undefined;
  readonly directory?: string | undefined;
  readonly voters?: number | undefined;
  readonly ensemble?: readonly Entry[];
  readonly hasGroups?: boolean;
}

const ADMIN_PORT = 8080;

export const epochOf = (zxid: bigint): number => Number(zxid >> 32n);
export const counterOf = (zxid: bigint): number => Number(BigInt.asUintN(32, zxid));
export const leads = ({ mode }: Server): boolean => mode === 'leader' || mode === 'standalone';

/** Builds a command that runs in the server's container, with the variables of settings.sh. */
export const inServer = (script: string, ...args: readonly string[]): readonly string[] =>
  shell([JAVA, SETTINGS, script], ...args);

export const entriesIn = (config: string): readonly Entry[] =>
  [...config.matchAll(/^\s*server\.\d+ *= *(.+?):\d+:\d+.*/gm)].map(([line, host = '']) => ({
    host,
    votes: !line.includes(':observer'),
  }));

const votersIn = (config: string): number => entriesIn(config).filter(({ votes }) => votes).length;

/**
 * Reads the membership from the configuration file and the /zookeeper/config znode. The larger of their voter counts is
 * used, because either may be wrong:
 * - The file may have changed since the server started.
 * - The znode may be stale. A server that has led ever since it started may still have the value from its snapshot.
 */
const membershipIn = (file: string, znode = ''): Partial<Server> => ({
  ensemble: entriesIn(file),
  hasGroups: /^\s*group\./m.test(`${file}\n${znode}`),
  voters: votersIn(znode) === 0 ? undefined : Math.max(votersIn(file), votersIn(znode)),
});

/** Parses the output of observe.sh. */
function serverOf(text: string): Server {
  if (text.includes('not currently serving requests')) return { mode: 'looking', serves: false };
  const field = (name: string, value = '.+'): string | undefined =>
    new RegExp(`^${name}: (${value})`, 'm').exec(text)?.[1];
  const [mode, zxid] = [field('Mode'), field('Zxid', '0x[0-9a-f]+')];
  if (mode === undefined || zxid === undefined) throw new Error('its answer to srvr has no mode or zxid');
  const { serves, config } = repliesIn(Buffer.from(field('Replies') ?? '', 'base64'));
  return {
    ...{ mode, serves, zxid: BigInt(zxid), id: field('Id'), version: field('Zookeeper version', '[\\d.]+') },
    ...{ znodes: field('Node count'), directory: field('Log directory') },
    ...(mode === 'standalone' ? { voters: 1 } : membershipIn(text, config)),
  };
}

export const askClientPort = async (session: Session, member: Peer): Promise<Server> =>
  serverOf(await session.exec(member, inServer(OBSERVE, CONNECT, REQUESTS)));

async function askAdminServer(session: Session, member: Peer): Promise<Server> {
  const answer = await session.http(member, ADMIN_PORT, 'commands/monitor');
  if (!isRecord(answer) || typeof answer.server_state !== 'string') throw new Error('it reports no server_state');
  const { server_state: mode, quorum_size: size, version } = answer;
  const voters = mode === 'standalone' ? 1 : Number(size) || undefined;
  return { mode, serves: true, voters, version: /^[\d.]+/.exec(String(version))?.[0] };
}

/**
 * Queries the client port, and falls back to the AdminServer. The fallback is needed if the client port requires TLS or
 * a login. It is also needed if exec into the pod is forbidden.
 */
export async function ask(session: Session, member: Peer): Promise<Server> {
  const server = await askClientPort(session, member).catch((error: Error) =>
    askAdminServer(session, member).catch(() => Promise.reject(error)),
  );
  if (!server.serves || server.voters !== undefined) return server;
  return { ...server, voters: (await askAdminServer(session, member).catch(() => undefined))?.voters };
}

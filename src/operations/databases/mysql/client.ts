import type { Peer, Report, Session } from '../driver.ts';
import type { DataProfile } from '../profile.ts';
import { budgeted } from '../shell/budget.ts';
import { shell } from '../shell/script.ts';
import login from './login.sh?raw' with { type: 'text' };
import { parseServer, type Server } from './server.ts';
import { SERVICE } from './service.ts';
import status from './status.sh?raw' with { type: 'text' };

/** The name of the client program. */
export type Flavor = 'mysql' | 'mariadb';

/** Returns shell code that logs in to the server, and defines `connect`, `sql`, `$version` and `$log_bin`. */
export const loginTo = (flavor: Flavor): readonly string[] => [`flavor=${flavor}`, ...budgeted(login)];

/**
 * A member's first answer (`before`) and latest answer (`now`). Members are not queried at the same instant, so ongoing
 * writes could make one appear to lag. A member therefore counts as lagging only if its latest answer still lacks
 * writes that another member had in its first answer.
 */
export interface Sample {
  readonly peer: Peer;
  readonly before: Server;
  readonly now: Server;
}

const GALERA = 'this profile does not support Galera, where every member accepts writes';

export const execute = (session: Session, member: Peer, statement: string): Promise<string> =>
  session.exec(member, shell([...loginTo('mysql'), 'sql -e "$1"'], statement), { timeoutMs: 90_000 });

const BEFORE_STOP = `SELECT @@pid_file;
  SELECT 'its latest commits, because innodb_flush_log_at_trx_commit is 0' FROM DUAL WHERE @@innodb_flush_log_at_trx_commit = 0`;

export const shutdownOf = (flavor: Flavor): NonNullable<DataProfile['shutdown']> => ({
  ask: shell([...loginTo(flavor), 'sql -e "$1"'], BEFORE_STOP),
  signal: 'TERM',
});

async function query(session: Session, flavor: Flavor, peer: Peer): Promise<Server> {
  const server = parseServer(await session.exec(peer, shell([...loginTo(flavor), SERVICE, status])));
  if (server.galera && flavor === 'mysql') throw new Error(GALERA);
  return server;
}

/**
 * Queries all members, and repeats the query up to `retries` times until `isLevel` holds. The retries distinguish a
 * real difference between members from writes that are still being replicated.
 */
export async function sampleAll(
  session: Session,
  flavor: Flavor,
  retries: number,
  isLevel: (samples: readonly Sample[]) => boolean,
): Promise<{ readonly samples: readonly Sample[]; readonly silent: Readonly<Record<string, Report>> }> {
  const silent: Record<string, Report> = {};
  const round = async (members: readonly { peer: Peer; before?: Server }[]): Promise<readonly Sample[]> => {
    const answers = members.map(({ peer, before }) =>
      query(session, flavor, peer).then(
        (now) => [{ peer, before: before ?? now, now }],
        (error: Error) => {
          silent[peer.name] = { silent: error.message };
          return [];
        },
      ),
    );
    return (await Promise.all(answers)).flat();
  };
  let samples = await round(session.members.map((peer) => ({ peer })));
  for (let retry = 0; retry < retries && !isLevel(samples); retry++) {
    await session.pause();
    samples = await round(samples);
  }
  return { samples, silent };
}

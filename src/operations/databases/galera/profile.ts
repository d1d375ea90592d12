import { commandLine } from '../../base/facts/settings.ts';
import type { Peer, Report, Session } from '../driver.ts';
import { dumpBackup } from '../mysql/backup/index.ts';
import { loginTo } from '../mysql/client.ts';
import { SERVICE } from '../mysql/service.ts';
import type { DataProfile } from '../profile.ts';
import { shell } from '../shell/script.ts';
import { type Node, parseNode, STATUS } from './node.ts';
import status from './status.sh?raw' with { type: 'text' };
import { disagree, galeraReports } from './verdicts.ts';

async function query(session: Session, peer: Peer): Promise<Node> {
  const [, directory = ''] = /--datadir[= ](\S+)/.exec(commandLine(peer.container)) ?? [];
  const command = shell(['query() {', ...loginTo('mariadb'), SERVICE, `sql -e "${STATUS}"`, '}', status], directory);
  return parseNode(peer.name, await session.exec(peer, command));
}

async function observe(session: Session, retries = 2): Promise<Record<string, Report>> {
  const { members, absent } = session;
  const silent: Record<string, Report> = {};
  const answers = members.map((peer) =>
    query(session, peer).catch((error: Error) => {
      silent[peer.name] = { silent: error.message };
      return [];
    }),
  );
  const nodes = (await Promise.all(answers)).flat();
  if (disagree(nodes) && retries > 0) {
    await session.pause();
    return observe(session, retries - 1);
  }
  const leaving = members.flatMap((each) => (each.leaving ? each.name : []));
  return { ...silent, ...galeraReports(nodes, [...members.map(({ name }) => name), ...absent], leaving) };
}

// Leave out log archiving. The members of a Galera cluster may give the same transaction different GTIDs, so their
// binary logs cannot be joined into one archive.
const { log: _, ...backup } = dumpBackup('mariadb');

export const mariadbGalera: DataProfile = {
  name: 'mariadb-galera',
  images: ['mariadb'],
  unit: 'transactions',
  votes: true,
  verdicts: true,
  hasUnloggedWrites: true,
  reports: ['identity', 'writes'],
  observe: [],
  // This matches only Galera settings on the command line. If the settings are in a configuration file, the `mariadb`
  // profile detects Galera and redirects to this profile.
  matches: (container) =>
    /wsrep[-_]cluster[-_]address/.test(commandLine(container)) && !/wsrep[-_]on=(off|0)/i.test(commandLine(container)),
  driver: { observe: (session) => observe(session) },
  backup,
};

import type { Peer, Session } from '../../operations/databases/driver.ts';
import { shell } from '../../operations/databases/shell/script.ts';
import { ACKNOWLEDGED, clientScript, isOneOf, numbersIn, runClient, SLOW, unknown, variablesIn } from './shared.ts';
import type { Exchange, Login, Workload } from './workload.ts';

const ROOT = '/perdure-drill';

/**
 * Runs zkCli without the JVM options that are meant for the server. With those options, the client would reserve as
 * much heap as the server, and would try to open the ports of the server's Java agents.
 */
const CLI = `JVMFLAGS='' CLIENT_JVMFLAGS='-Xmx64m -XX:+UseSerialGC -XX:TieredStopAtLevel=1' ZOO_LOG_DIR=/tmp zkCli.sh -server "$PERDURE_HOST:$PERDURE_PORT" "$@" 2>&1`;

const SETTINGS = `cat /proc/[0-9]*/cmdline "\${ZOO_CONF_DIR:-/conf}/zoo.cfg" 2>/dev/null | tr '\\0' '\\n' |
sed -n 's/^\\(-Dzookeeper\\.\\)\\{0,1\\}\\(forceSync\\|clientPort\\)=/@\\2=/p'`;

const command = (line: string, done: RegExp): Exchange => ({
  send: `${line}\n`,
  reply(lines) {
    const last = lines.at(-1) ?? '';
    if (done.test(last)) return ACKNOWLEDGED;
    return /KeeperErrorCode|Node does not exist|Not connected/.test(last) ? unknown(last) : undefined;
  },
});

const settings = async (session: Session, member: Peer) =>
  variablesIn(await session.exec(member, shell([SETTINGS]), SLOW));

/**
 * Runs zkCli and returns its output, even if it fails. The exit status is the same for a missing znode and a lost
 * connection, so the caller has to tell them apart by the output.
 */
const run = (session: Session, member: Peer, login: Login, ...words: readonly string[]): Promise<string> =>
  runClient(session, member, login, `${CLI} || :`, ...words);

const lastLine = (output: string): string => output.trim().split('\n').at(-1) ?? '';

export const zookeeper: Workload = {
  // Any member can acknowledge a write, because followers forward writes to the leader.
  singleLeader: false,
  writesPerSecond: 30,
  startMs: 15_000,
  rules: [{ setting: 'forceSync', risk: 'crash', isUnsafe: isOneOf('no'), fix: 'remove forceSync=no' }],
  settings,
  async prepare(session, member) {
    const login = { port: Number((await settings(session, member)).clientPort ?? 2181), env: {} };
    const output = await run(session, member, login, 'create', ROOT);
    if (!/Created |Node already exists/.test(output)) throw new Error(lastLine(output));
    return login;
  },
  client: (endpoint) => ({
    kind: 'dialog',
    command: clientScript(CLI, endpoint),
    hello: command(`stat ${ROOT}`, /^numChildren = /),
    write: (value) => command(`create ${ROOT}/${value}`, new RegExp(`Created ${ROOT}/${value}$`)),
  }),
  async read(session, member, login) {
    const output = await run(session, member, login, 'ls', ROOT);
    if (output.includes('Node does not exist')) return [];
    const children = /^\[([\d, ]*)\]$/m.exec(output)?.[1];
    if (children === undefined) throw new Error(lastLine(output));
    return numbersIn(children.replaceAll(',', '\n'));
  },
};

import { commandLine } from '../../operations/base/facts/settings.ts';
import type { Peer, Session } from '../../operations/databases/driver.ts';
import { etcdctl } from '../../operations/databases/etcd/client.ts';
import { flagsFor } from '../../operations/databases/etcd/connection.ts';
import { ETCD } from '../../operations/databases/etcd/index.ts';
import LOGIN from '../../operations/databases/etcd/login.sh?raw' with { type: 'text' };
import { CREDENTIALS, NO_SHELL, shell } from '../../operations/databases/shell/script.ts';
import { clientScript, isOneOf, numbersIn, printVariables, SLOW, variablesIn } from './shared.ts';
import type { Workload } from './workload.ts';

const PREFIX = 'perdure-drill/';
/**
 * A variable in `login.env` that holds etcdctl's endpoint and TLS flags as JSON. It is set by `prepare` and read by
 * `client` below, not by etcdctl.
 */
const FLAGS = 'PERDURE_ETCDCTL_FLAGS';

/**
 * Reads the etcd user name and password by running a shell script in a member. If the image has no shell, this returns
 * no credentials instead of failing, because the drill can still run etcdctl directly.
 */
const loginOf = (session: Session, member: Peer) =>
  session
    .exec(
      member,
      shell([CREDENTIALS, LOGIN, '[ -n "$secret" ] || exit 0', printVariables('ETCDCTL_USER', 'ETCDCTL_PASSWORD')]),
      SLOW,
    )
    .then(variablesIn, (error: Error) => (NO_SHELL.test(error.message) ? {} : Promise.reject(error)));

export const etcd: Workload = {
  // Any member can acknowledge a write, because followers forward writes to the leader.
  singleLeader: false,
  // etcdctl cannot read a series of writes from its input, so each write starts a process.
  writesPerSecond: 6,
  idle: ['etcd', 'gateway', 'start', '--listen-addr=127.0.0.1:0', '--endpoints=127.0.0.1:1'],
  rules: [{ setting: 'unsafe-no-fsync', risk: 'crash', isUnsafe: isOneOf('true'), fix: 'remove --unsafe-no-fsync' }],
  async prepare(session, member) {
    await etcdctl(session, member, 'get', PREFIX);
    const flags = flagsFor(member, session.connection);
    const port = /^--endpoints=.*:(\d+)$/m.exec(flags.join('\n'))?.[1] ?? 2379;
    return { port: Number(port), env: { ...(await loginOf(session, member)), [FLAGS]: JSON.stringify(flags) } };
  },
  client({ host, port, isBeside, login: { env } }) {
    const own: readonly string[] = JSON.parse(env[FLAGS] ?? '[]');
    const endpoint = own.find((flag) => flag.startsWith('--endpoints='));
    const scheme =
      endpoint?.includes('https:') || own.some((flag) => /^--(ca)?cert=|^--insecure/.test(flag)) ? 'https' : 'http';
    // etcdctl rejects a flag that is also set as a variable. So omit --endpoints inside a member whose environment
    // already sets the endpoint.
    const flags = [
      ...own.filter((flag) => flag !== endpoint),
      ...(isBeside && endpoint === undefined ? [] : [`--endpoints=${scheme}://${host}:${port}`]),
    ];
    const put = (value: number) => [...flags, 'put', `${PREFIX}${value}`, '1'];
    return {
      kind: 'command',
      command: (value) =>
        'ETCDCTL_PASSWORD' in env
          ? clientScript('etcdctl "$@"', { host, port }, ...put(value))
          : ['etcdctl', ...put(value)],
    };
  },
  async read(session, member) {
    // A serializable read is answered from this member's own data.
    const output = await etcdctl(session, member, 'get', '--prefix', '--keys-only', '--consistency=s', PREFIX);
    return numbersIn(output, PREFIX);
  },
  // etcd does not report its flags, so they are read from the container spec.
  async settings(_, { container }) {
    const variables = (container.env ?? []).map(({ name, value }) => `${name}=${value}`);
    const isSet = ETCD.unsafeSettings?.test([commandLine(container), ...variables].join('\n')) === true;
    return { 'unsafe-no-fsync': String(isSet) };
  },
};

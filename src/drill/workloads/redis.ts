import { LOGIN } from '../../operations/databases/redis/login.ts';
import { shell } from '../../operations/databases/shell/script.ts';
import {
  ACKNOWLEDGED,
  clientScript,
  isNot,
  NOT_LEADER,
  numbersIn,
  OTHER_SHARD,
  printVariables,
  refused,
  SLOW,
  unknown,
  variablesIn,
} from './shared.ts';
import type { Exchange, SettingRule, Workload } from './workload.ts';

/**
 * The prefix of the drill's keys. Each value is stored under a separate key, which spreads the writes over all shards.
 * Separate keys also make it harmless if an old redis-cli sends a write twice.
 */
const PREFIX = 'perdure-drill:';

const VARIABLES = [
  'port',
  'client',
  'login',
  'tls',
  'tls_ca',
  'tls_cert',
  'tls_key',
  'REDISCLI_AUTH',
  'PERDURE_TLS_INSECURE',
];

const CLIENT = `unset VALKEYCLI_AUTH
[ -z "\${tls:-}" ] || set -- "$@" --tls \${tls_ca:+--cacert "$tls_ca"} \${tls_cert:+--cert "$tls_cert"} \${tls_key:+--key "$tls_key"} \${PERDURE_TLS_INSECURE:+--insecure}
"$client" -h "$PERDURE_HOST" -p "$PERDURE_PORT" \${login:+--user "$login"} "$@" 2>&1`;

/** These errors prove that a write was refused, because the server returns them without running the command. */
const REFUSAL = /^(READONLY|NOREPLICAS|MISCONF|OOM|LOADING|MASTERDOWN|CLUSTERDOWN|NOAUTH|NOPERM)\b/;
const DISCONNECTED = /^(Error:|Could not connect)/;

const hello: Exchange = {
  send: 'ROLE\nECHO @done\n',
  reply(lines) {
    const last = lines.at(-1) ?? '';
    if (DISCONNECTED.test(last) || REFUSAL.test(last)) return unknown(last);
    if (last !== '@done') return undefined;
    if (lines.includes('master')) return ACKNOWLEDGED;
    return lines.includes('slave') ? NOT_LEADER : unknown(lines.join(' '));
  },
};

const write = (value: number): Exchange => ({
  send: `SET ${PREFIX}${value} 1\n`,
  reply(lines) {
    const last = lines.at(-1) ?? '';
    if (last.startsWith('-> Redirected')) return undefined;
    if (last === 'OK') return ACKNOWLEDGED;
    return REFUSAL.test(last) ? refused(last) : unknown(last);
  },
});

const rules: readonly SettingRule[] = [
  { setting: 'appendonly', risk: 'crash', isUnsafe: isNot('yes'), fix: 'set appendonly yes and appendfsync always' },
  {
    setting: 'appendfsync',
    risk: 'crash',
    isUnsafe: (value, { appendonly }) => appendonly === 'yes' && value !== 'always',
    fix: 'set appendfsync always',
  },
  {
    setting: 'no-appendfsync-on-rewrite',
    risk: 'crash',
    isUnsafe: isNot('no'),
    fix: 'set no-appendfsync-on-rewrite no',
  },
  {
    setting: 'min-replicas-to-write',
    risk: 'failover',
    isUnsafe: (value) => value === '0',
    fix: 'set min-replicas-to-write 1 to limit the loss; only WAIT after each write prevents most of it',
  },
  {
    setting: 'min-replicas-max-lag',
    risk: 'failover',
    isUnsafe: (_, settings) => settings['min-replicas-to-write'] !== '0',
    fix: 'an isolated leader accepts writes for this many seconds, and for longer if it still reaches a replica; send WAIT for a majority after each write',
  },
];

const workload = (isCluster: boolean): Workload => ({
  singleLeader: !isCluster,
  writesPerSecond: 60,
  rules,
  async prepare(session, member) {
    const { port, ...env } = variablesIn(
      await session.exec(member, shell([...LOGIN, printVariables(...VARIABLES)]), SLOW),
    );
    return { port: Number(port), env };
  },
  client: (endpoint) => ({
    kind: 'dialog',
    // `-c` makes redis-cli follow redirects to other members. Omit it if the client runs in a member's pod
    // (`isBeside`), because that client must write only to its own member.
    command: clientScript(CLIENT, endpoint, ...(isCluster && !endpoint.isBeside ? ['-c'] : [])),
    ...(!isCluster || endpoint.isBeside ? { hello } : { hello: ping }),
    write: (value) => (isCluster && endpoint.isBeside ? withoutRedirection(write(value)) : write(value)),
  }),
  read: async (session, member) =>
    numbersIn(await session.exec(member, shell([...LOGIN, 'cli KEYS "$1"'], `${PREFIX}*`), SLOW), PREFIX),
  async settings(session, member) {
    const script = `for name; do cli CONFIG GET "$name" | { read -r key; read -r value; [ "$key" != "$name" ] || echo "@$name=$value"; }; done`;
    const names = rules.map(({ setting }) => setting);
    return variablesIn(await session.exec(member, shell([...LOGIN, script], ...names), SLOW));
  },
});

const ping: Exchange = {
  send: 'PING\n',
  reply: (lines) => (lines.at(-1) === 'PONG' ? ACKNOWLEDGED : unknown(lines.join(' '))),
};

const withoutRedirection = ({ send, reply }: Exchange): Exchange => ({
  send,
  reply: (lines) => (/^(MOVED|ASK) /.test(lines.at(-1) ?? '') ? OTHER_SHARD : reply(lines)),
});

export const redis = workload(false);
export const redisCluster = workload(true);

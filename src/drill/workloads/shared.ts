import { shortened } from '../../operations/base/text.ts';
import type { Peer, Session } from '../../operations/databases/driver.ts';
import { shell } from '../../operations/databases/shell/script.ts';
import type { Reply } from '../history.ts';
import type { Endpoint, Exchange, Login, Settings } from './workload.ts';

/** `Session.exec` limits for slow commands with large output. */
export const SLOW = { timeoutMs: 60_000, maxBytes: 64 * 2 ** 20 } as const;

export const ACKNOWLEDGED: Reply = { outcome: 'acknowledged' };
export const refused = (error: string): Reply => ({ outcome: 'refused', error });
export const unknown = (error: string): Reply => ({ outcome: 'unknown', error });
export const NOT_LEADER: Reply = refused('the server is not the leader');
export const OTHER_SHARD: Reply = refused('the key belongs to another shard');

/** Exports the NAME=VALUE lines on standard input, up to an empty line. */
export const READ_ENV = 'while IFS= read -r line && [ -n "$line" ]; do export "$line"; done';

/**
 * Builds a command that runs `script` with PERDURE_HOST, PERDURE_PORT and the login's environment variables set. The
 * login's variables are read from stdin, so the command's input must begin with the result of `envInput`.
 */
export const clientScript = (
  script: string,
  { host, port }: Pick<Endpoint, 'host' | 'port'>,
  ...args: readonly string[]
) => shell([READ_ENV, 'export PERDURE_HOST="$1" PERDURE_PORT="$2"; shift 2', script], host, String(port), ...args);

export const envInput = (env: Settings): string =>
  `${Object.entries(env)
    .map(([name, value]) => `${name}=${value}\n`)
    .join('')}\n`;

/** Runs a client script in a member's pod, connected to that pod's own server. Returns the script's output. */
export const runClient = (
  session: Session,
  member: Peer,
  { port, env }: Login,
  script: string,
  ...args: readonly string[]
): Promise<string> =>
  session.exec(member, clientScript(script, { host: member.pod.status.podIP ?? '', port }, ...args), {
    ...SLOW,
    input: envInput(env),
  });

/**
 * Returns a shell command that prints variables in the format that `variablesIn` parses. Empty variables are left out.
 */
export const printVariables = (...names: readonly string[]): string =>
  `for name in ${names.join(' ')}; do eval "value=\\\${$name:-}"; [ -z "$value" ] || printf '@%s=%s\\n' "$name" "$value"; done`;

export const variablesIn = (output: string): Settings =>
  Object.fromEntries([...output.matchAll(/^@([\w.-]+)=(.*)$/gm)].map(([, name = '', value = '']) => [name, value]));

const linesOf = (output: string): readonly string[] => output.split('\n').flatMap((line) => line.trim() || []);

/**
 * Parses output that has one number per line, after an optional prefix. Throws on any other line, so that a client's
 * error message is not mistaken for an empty database.
 */
export function numbersIn(output: string, prefix = ''): readonly number[] {
  return linesOf(output).map((line) => {
    const digits = line.slice(prefix.length);
    if (line.startsWith(prefix) && /^\d{1,15}$/.test(digits)) return Number(digits);
    throw new Error(`expected a number, got "${shortened(line)}"`);
  });
}

/**
 * Builds one request for a client script, and the parser for its reply. The request is a line with one word, such as
 * `42`. The reply is `ok 42`, `refused 42 …` or `unknown 42 …`. Custom workloads use the same protocol.
 */
export const lineExchange = (word: string | number): Exchange => ({
  send: `${word}\n`,
  reply(lines) {
    const [verdict, echoed, ...rest] = (lines.at(-1) ?? '').split(/\s+/);
    if (echoed !== String(word)) return undefined;
    const error = rest.join(' ') || lines.slice(0, -1).join(' ');
    if (verdict === 'ok') return ACKNOWLEDGED;
    if (verdict === 'refused') return refused(error);
    return verdict === 'unknown' ? unknown(error) : undefined;
  },
});

export const isOneOf =
  (...values: readonly string[]) =>
  (value: string): boolean =>
    values.includes(value.toLowerCase());

export const isNot =
  (...values: readonly string[]) =>
  (value: string): boolean =>
    !values.includes(value.toLowerCase());

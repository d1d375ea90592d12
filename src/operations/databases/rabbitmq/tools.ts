// Runs RabbitMQ's command-line tools.
import { askAny, type Peer, type Session } from '../driver.ts';
import { shell } from '../shell/script.ts';
import { type Cluster, clusterOf } from './cluster.ts';
import SURVEY from './survey.erl?raw' with { type: 'text' };

export const ACTION_TIMEOUT_MS = 120_000;

/** If a tool cannot connect, it prints general advice before its diagnosis. This sed script drops the advice. */
const DIAGNOSIS =
  's/ Please see diagnostics.*//; /^Most common reasons/,/^[^ ]*@.*:$/d; /\\* connected to epmd/d; / uses port /d';

/**
 * Shell code that runs the RabbitMQ tool given in its arguments. There is no login step, because the tools authenticate
 * with the Erlang cookie. The Erlang flags save CPU: they select a single scheduler and turn off busy waiting.
 */
export const TOOL = `export RABBITMQ_CTL_ERL_ARGS="+S 1:1 +SDcpu 1:1 +sbwt none +sbwtdcpu none +sbwtdio none \${RABBITMQ_CTL_ERL_ARGS:-}"
reply=$("$@" 2>&1) || { printf '%s\\n' "$reply" | sed '${DIAGNOSIS}' | grep . | head -n 3 | cut -c 1-300 >&2; exit 1; }
printf '%s\\n' "$reply"`;

export const tool = (session: Session, member: Peer, ...words: readonly string[]): Promise<string> =>
  session.exec(member, shell([TOOL], ...words), { timeoutMs: ACTION_TIMEOUT_MS });

export async function surveyFrom(
  session: Session,
  via: Peer,
  limits: { readonly timeoutMs?: number } = {},
): Promise<Cluster> {
  const options = { input: SURVEY, maxBytes: 64 * 2 ** 20, ...limits };
  return clusterOf(await session.exec(via, shell([TOOL], 'rabbitmqctl', 'eval'), options), session.maxLag);
}

/** Each start of a tool costs most of a second of CPU, so one node is queried about the whole cluster. */
export const survey = (session: Session): Promise<{ cluster: Cluster; via: Peer }> =>
  askAny(session.members, async (via) => ({ cluster: await surveyFrom(session, via), via }));

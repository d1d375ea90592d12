import { askAny, type Peer, type Session } from '../driver.ts';
import { budgeted, FREE_MEMORY } from '../shell/budget.ts';
import { assign, shell } from '../shell/script.ts';
import { NO_ROOM } from '../stand-in.ts';
import type { Answer } from './answer.ts';
import login from './login.sh?raw' with { type: 'text' };
import { SCRIPTS, type ScriptName, withConnect } from './scripts.ts';
import request from './stand-in/request.sh?raw' with { type: 'text' };

/** Defines `mongo_shell`, `stand_in_below`, `$port` and the credentials. */
export const LOGIN: readonly string[] = budgeted(FREE_MEMORY, assign('NO_ROOM', NO_ROOM), request, login);

/** mongosh takes about 220 MiB, and more while it reads large documents. */
export const ROOM_MIB = 340;

/** Shell code that runs connect.js and then `script` in mongosh. */
export const mongosh = (script: string): string => `${assign('script', withConnect(script))}\nmongo_shell "$script"`;

/** Shell code that runs a script in mongosh, or leaves it to Perdure's own process if there is no room for that. */
export const task = (name: ScriptName): string => `stand_in_below ${ROOM_MIB} ${name}\n${mongosh(SCRIPTS[name])}`;

export const withRequest = (name: ScriptName, input: unknown): readonly string[] =>
  shell([...LOGIN, 'export PERDURE_REQUEST="$1"', task(name)], JSON.stringify(input));

/** An admin command for one member. `host` is the member's name in the replica set configuration. */
export interface Command {
  readonly host: string;
  readonly command: object;
  readonly thenWaitMs?: number;
}

/** Runs commands from the pod of a member that has just answered. */
export async function run(session: Session, answers: readonly Answer[], list: readonly Command[]): Promise<void> {
  const responding = session.members.filter(({ name }) => answers.some(({ pod, state }) => pod === name && state));
  const from =
    responding.find(({ name }) => answers.some(({ pod, config }) => pod === name && config)) ?? responding[0];
  if (from === undefined) throw new Error('no member responds');
  await session.exec(from, withRequest('commands', list));
}

async function askFrom(session: Session, from: Peer, others: readonly Peer[]): Promise<readonly Answer[]> {
  const remote = others.flatMap(({ name, pod: { status } }) => {
    const { podIP: ip } = status;
    return ip === undefined ? [] : { pod: name, ip: ip.includes(':') ? `[${ip}]` : ip };
  });
  return JSON.parse(await session.exec(from, withRequest('observe', [{ pod: from.name }, ...remote])));
}

/**
 * Queries every member. Starting mongosh is costly, so a single mongosh in one pod tries them all first. Any member
 * that cannot be queried from there is then queried in its own pod.
 */
export async function askAll(session: Session): Promise<readonly Answer[]> {
  const failed = new Map<string, string>();
  const [asked, first] = await askAny(session.members, async (from) => {
    const others = session.members.filter((each) => each !== from);
    const answers = await askFrom(session, from, others).catch((error: Error) => {
      failed.set(from.name, error.message);
      throw error;
    });
    return [from, answers] as const;
  });
  const all = await Promise.all(
    session.members.map(async (member): Promise<readonly Answer[]> => {
      const { name: pod } = member;
      const answer = first.find((each) => each.pod === pod);
      if (answer !== undefined && (answer.error === undefined || member === asked)) return [answer];
      const error = failed.get(pod);
      if (error !== undefined) return [{ pod, error }];
      return askFrom(session, member, []).catch(({ message }: Error) => [{ pod, error: message }]);
    }),
  );
  return [...all.flat(), ...first.filter(({ pod }) => pod === undefined)];
}

import { StatusError } from '../../schema/status.ts';
import type { MemberFacts, SetDataFacts } from '../base/member-facts.ts';
import type { Container, Pod, StatefulSet } from '../base/observed.ts';
import { databaseOf } from '../databases/identify.ts';
import { imageName } from '../databases/image-name.ts';
import { psql } from '../databases/postgresql/login.ts';
import { type DataProfile, type FactName, PROFILE_ANNOTATION, type Request } from '../databases/profile.ts';
import { extract } from './extract.ts';

/** How a member is reached: over the API of the cluster alone. Both throw an Error that says why there is no answer. */
export interface MemberTransport {
  http(pod: Pod, port: number, path: string, post?: object, withinMs?: number): Promise<unknown>;
  exec(pod: Pod, container: string, command: readonly string[], withinMs?: number): Promise<string>;
  /** Lets a moment pass, for what is on its way to arrive. */
  pause?(): Promise<void>;
}

/** What a MemberTransport throws when the time is over. */
export class NoAnswer extends Error {}

/** Which of the containers of a set, or of one of its pods, keeps the data. */
export function containerFor(
  set: StatefulSet,
  profile: DataProfile | undefined,
  containers: readonly Container[] = set.spec.template.spec.containers,
): Container | undefined {
  const database = databaseOf(set)?.container.name;
  return (
    containers.find(({ image }) => profile?.images.includes(imageName(image).name)) ??
    containers.find(({ name }) => name === database) ??
    containers[0]
  );
}

/** The profile that a set names, else the one for its images. */
export function profileFor(set: StatefulSet, profiles: readonly DataProfile[]): DataProfile | undefined {
  const named = set.metadata.annotations?.[PROFILE_ANNOTATION];
  if (named !== undefined) return profiles.find(({ name }) => name === named);
  const images = new Set(set.spec.template.spec.containers.map(({ image }) => imageName(image).name));
  return profiles.find((profile) => profile.images.some((image) => images.has(image)));
}

/** A command of a profile, with the variables that the profile discovers in the container's command line. */
export function commandIn(
  container: Container | undefined,
  { discover = {} }: DataProfile,
  command: readonly string[],
): readonly string[] {
  const line = [...(container?.command ?? []), ...(container?.args ?? [])].join(' ');
  const variables = Object.entries(discover).flatMap(([name, match]) => {
    const value = new RegExp(match).exec(line)?.[1];
    return value === undefined ? [] : `${name}=${value}`;
  });
  return variables.length === 0 ? command : ['env', ...variables, ...command];
}

async function answerTo(
  { http, sql, exec }: Request,
  pod: Pod,
  container: Container | undefined,
  profile: DataProfile,
  door: MemberTransport,
  withinMs?: number,
): Promise<unknown> {
  if (http !== undefined) return door.http(pod, http.port, http.path, http.post, withinMs);
  const command = commandIn(container, profile, sql === undefined ? (exec?.command ?? []) : psql(sql));
  const answer = await door.exec(pod, container?.name ?? '', command, withinMs);
  return sql === undefined ? answer : JSON.parse(answer);
}

/** What a database gets for an act, which may wait for its members. */
const ACT_WITHIN_MS = 30_000;

/**
 * Asks a member for an act of its profile, in whose texts `{leader}` and the like stand for names. Whether it was done is for the
 * facts to say.
 */
export async function queryMember(
  act: Request,
  names: Readonly<Record<string, string>>,
  set: StatefulSet,
  pod: Pod,
  profile: DataProfile,
  door: MemberTransport,
): Promise<void> {
  const text = JSON.stringify(act).replace(/\{(\w+)\}/g, (whole, key: string) => {
    if (!Object.hasOwn(names, key)) return whole;
    // An id is the word of a member: it must mean nothing to JSON, a shell, SQL or a path.
    if (/^\w[\w.:@-]*$/.test(names[key]!)) return names[key]!;
    throw new Error(`${JSON.stringify(names[key])} is no name that could stand for ${whole}`);
  });
  await answerTo(JSON.parse(text) as Request, pod, containerFor(set, profile), profile, door, ACT_WITHIN_MS).catch(
    (error: unknown) => {
      // After any other failure the act may be under way.
      if (act.otherwise !== undefined && error instanceof StatusError && error.code >= 400 && error.code < 500)
        return queryMember(act.otherwise, names, set, pod, profile, door);
      // Its answer is not read, so it need not be JSON.
      if (error instanceof SyntaxError) return undefined;
      throw error;
    },
  );
}

const numberOf = (text: string | null | undefined): number | null =>
  text === null || text === undefined || !/^\d+(\.\d+)?$/.test(text) ? null : Number(text);

const booleanOf = (text: string | null): boolean | null =>
  text === 'true' || text === 'false' ? text === 'true' : null;

async function factsOf(
  pod: Pod,
  container: Container | undefined,
  profile: DataProfile,
  door: MemberTransport,
  now: () => number,
): Promise<MemberFacts> {
  // If the query for it fails, it is unknown rather than unreported.
  const found: Partial<Record<FactName, string | null>> = profile.observe.some(({ facts }) => 'persistent' in facts)
    ? { persistent: null }
    : {};
  let silent: string | undefined;
  for (const ask of profile.observe) {
    try {
      const answer = await answerTo(ask, pod, container, profile, door);
      for (const [name, extraction] of Object.entries(ask.facts)) found[name as FactName] = extract(answer, extraction);
    } catch (error) {
      silent ??= (error as Error).message;
      // Each further question would take as long to fail.
      if (error instanceof NoAnswer) break;
    }
  }
  const role = found.role === 'leader' || found.role === 'follower' ? found.role : null;
  return {
    name: pod.metadata.name ?? '',
    role,
    term: numberOf(found.term),
    received: numberOf(found.received),
    applied: numberOf(found.applied),
    version: found.version ?? null,
    format: found.format ?? null,
    voters: numberOf(found.voters),
    ...(found.id === undefined ? {} : { id: found.id }),
    ...(found.learner === 'true' && { learner: true }),
    ...(found.persistent !== undefined && { persistent: booleanOf(found.persistent) }),
    ...(typeof found.directory === 'string' && { directory: found.directory }),
    at: now(),
    ...(silent === undefined ? {} : { silent }),
  };
}

/** Who has not got by then what the leader had at first lags. */
const MOST_REPEATS = 8;

/**
 * Asks all members of a set at once, and followers that are behind again: what one has by then that the leader had before is a copy,
 * however much is written meanwhile. The leader is asked once: what it has by then would be another measure.
 */
export async function queryMembers(
  set: StatefulSet,
  pods: readonly Pod[],
  profile: DataProfile,
  door: MemberTransport,
  now: () => number,
): Promise<SetDataFacts> {
  const container = containerFor(set, profile);
  const ask = (pod: Pod): Promise<MemberFacts> => factsOf(pod, container, profile, door, now);
  const first = await Promise.all(pods.map(ask));
  const leaders = first.filter(({ role }) => role === 'leader');
  const most = Math.max(0, ...(leaders.length > 0 ? leaders : first).map(({ received }) => received ?? 0));
  const isBehind = ({ received, applied }: MemberFacts): boolean =>
    received !== null && Math.min(received, applied ?? received) < most;
  const members = await Promise.all(
    first.map(async (facts, index) => {
      if (facts.role === 'leader') return facts;
      let latest = facts;
      for (let repeat = 0; repeat < MOST_REPEATS && isBehind(latest); repeat++) {
        await door.pause?.();
        const again = await ask(pods[index]!);
        if (again.received === null) break;
        latest = again;
      }
      return latest;
    }),
  );
  const { name, unit, votes } = profile;
  return { set: set.metadata.name ?? '', namespace: set.metadata.namespace ?? '', profile: name, unit, votes, members };
}

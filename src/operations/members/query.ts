import { StatusError } from '../../schema/status.ts';
import type { MemberFacts, SetDataFacts } from '../base/member-facts.ts';
import type { Container, Pod, StatefulSet } from '../base/observed.ts';
import { databaseOf } from '../databases/identify.ts';
import { imageName } from '../databases/image-name.ts';
import { psql } from '../databases/postgresql/login.ts';
import { type DataProfile, type FactName, PROFILE_ANNOTATION, type Request } from '../databases/profile.ts';
import { extract } from './extract.ts';

/** Reaches a member through the Kubernetes API alone. A failure is an Error whose message gives the cause. */
export interface MemberTransport {
  http(pod: Pod, port: number, path: string, post?: object, timeoutMs?: number): Promise<unknown>;
  exec(pod: Pod, container: string, command: readonly string[], timeoutMs?: number): Promise<string>;
  /** Waits briefly for replication to catch up. */
  pause?(): Promise<void>;
}

/** Thrown by a MemberTransport on a timeout. */
export class MemberTimeout extends Error {}

/** The database container of a StatefulSet, or of one of its pods. */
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

/** The profile named in the StatefulSet's annotation, or else the one that matches its images. */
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

async function send(
  { http, sql, exec }: Request,
  pod: Pod,
  container: Container | undefined,
  profile: DataProfile,
  transport: MemberTransport,
  timeoutMs?: number,
): Promise<unknown> {
  if (http !== undefined) return transport.http(pod, http.port, http.path, http.post, timeoutMs);
  const command = commandIn(container, profile, sql === undefined ? (exec?.command ?? []) : psql(sql));
  const answer = await transport.exec(pod, container?.name ?? '', command, timeoutMs);
  return sql === undefined ? answer : JSON.parse(answer);
}

/** An action may have to wait for other members. */
const ACTION_TIMEOUT_MS = 30_000;

/**
 * Runs one of the profile's actions on a member, with `{leader}` and the other placeholders filled in. Only the members' next
 * reports prove that it took effect.
 */
export async function runAction(
  action: Request,
  names: Readonly<Record<string, string>>,
  set: StatefulSet,
  pod: Pod,
  profile: DataProfile,
  transport: MemberTransport,
): Promise<void> {
  const text = JSON.stringify(action).replace(/\{(\w+)\}/g, (whole, key: string) => {
    if (!Object.hasOwn(names, key)) return whole;
    // An ID comes from a member, so it must contain nothing special to JSON, a shell, SQL or a path.
    if (/^\w[\w.:@-]*$/.test(names[key]!)) return names[key]!;
    throw new Error(`${JSON.stringify(names[key])} is not a valid value for ${whole}`);
  });
  await send(JSON.parse(text) as Request, pod, containerFor(set, profile), profile, transport, ACTION_TIMEOUT_MS).catch(
    (error: unknown) => {
      // After any other failure the action may already be running.
      if (action.otherwise !== undefined && error instanceof StatusError && error.code >= 400 && error.code < 500)
        return runAction(action.otherwise, names, set, pod, profile, transport);
      // The response is not read, so it need not be JSON.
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
  transport: MemberTransport,
  now: () => number,
): Promise<MemberFacts> {
  // If the query for it fails, it is unknown rather than unreported.
  const found: Partial<Record<FactName, string | null>> = profile.observe.some(({ facts }) => 'persistent' in facts)
    ? { persistent: null }
    : {};
  let silent: string | undefined;
  for (const query of profile.observe) {
    try {
      const answer = await send(query, pod, container, profile, transport);
      for (const [name, extraction] of Object.entries(query.facts))
        found[name as FactName] = extract(answer, extraction);
    } catch (error) {
      silent ??= (error as Error).message;
      // Each further query would time out as well.
      if (error instanceof MemberTimeout) break;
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

/** A follower that has not reached the leader's position after this many queries is lagging. */
const MAX_REQUERIES = 8;

/**
 * Queries all members at once, then queries lagging followers again. The leader is queried only once, so its position is a fixed
 * target that a healthy follower reaches even under constant writes.
 */
export async function queryMembers(
  set: StatefulSet,
  pods: readonly Pod[],
  profile: DataProfile,
  transport: MemberTransport,
  now: () => number,
): Promise<SetDataFacts> {
  const container = containerFor(set, profile);
  const query = (pod: Pod): Promise<MemberFacts> => factsOf(pod, container, profile, transport, now);
  const first = await Promise.all(pods.map(query));
  const leaders = first.filter(({ role }) => role === 'leader');
  const most = Math.max(0, ...(leaders.length > 0 ? leaders : first).map(({ received }) => received ?? 0));
  const isBehind = ({ received, applied }: MemberFacts): boolean =>
    received !== null && Math.min(received, applied ?? received) < most;
  const members = await Promise.all(
    first.map(async (facts, index) => {
      if (facts.role === 'leader') return facts;
      let latest = facts;
      for (let repeat = 0; repeat < MAX_REQUERIES && isBehind(latest); repeat++) {
        await transport.pause?.();
        const again = await query(pods[index]!);
        if (again.received === null) break;
        latest = again;
      }
      return latest;
    }),
  );
  const { name, unit, votes } = profile;
  return { set: set.metadata.name ?? '', namespace: set.metadata.namespace ?? '', profile: name, unit, votes, members };
}

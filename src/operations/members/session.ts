import { isReady, isTerminating, revisionLabel } from '../base/facts/pod-facts.ts';
import { setFacts } from '../base/facts/set-facts.ts';
import { NOTHING_OBSERVED, type Pod, type StatefulSet } from '../base/observed.ts';
import { World } from '../base/world.ts';
import type { Peer, Session } from '../databases/driver.ts';
import type { DataProfile } from '../databases/profile.ts';
import { commandIn, withCredentials } from './command.ts';
import { containerFor } from './select.ts';
import type { MemberTransport } from './transport.ts';

/** A StatefulSet with its running pods. */
export interface RunningSet {
  readonly set: StatefulSet;
  readonly pods: readonly Pod[];
  /** True if the set was included because of its labels, and is not yet known to belong to this database. */
  readonly discovered?: boolean;
}

/** A database and the means to reach it. */
export interface DatabaseAccess {
  /** The database's StatefulSets, starting with the set that the caller asked about. */
  readonly sets: readonly [RunningSet, ...RunningSet[]];
  readonly profile: DataProfile;
  readonly transport: MemberTransport;
  /** Reads `connection.secret`. */
  readonly credentials?: (() => Promise<Session['credentials']>) | undefined;
  readonly maxLag?: number;
}

/** An action gets a longer timeout than a query, because it may have to wait for other members. */
const ACTION_TIMEOUT_SECONDS = 30;

/**
 * Derives the members and the update revision of a StatefulSet. During a backup, `set` may be a Deployment instead. A
 * Deployment has neither an `updateStrategy` nor ordinals, and gets an empty result.
 */
const factsOfSet = ({ set, pods }: RunningSet) =>
  set.spec.updateStrategy !== undefined
    ? setFacts(set, new World({ ...NOTHING_OBSERVED, statefulSets: [set], pods }, 0))
    : { members: [], condemned: [] as readonly Pod[], updateRevision: '' };

/** The names of the members that should exist but have no running pod. */
export const absentFrom = (running: RunningSet): readonly string[] =>
  factsOfSet(running)
    .members.filter(({ pod }) => pod === null)
    .map(({ name }) => name);

function peersOf(running: RunningSet, profile: DataProfile): readonly Peer[] {
  const { set, pods } = running;
  const facts = factsOfSet(running);
  const members = pods.map((pod): Peer => {
    const container = containerFor(set, profile);
    if (container === undefined)
      throw new Error(`${set.metadata.name} has no container ${profile.connection?.container}`);
    return {
      name: pod.metadata.name ?? '',
      pod,
      // Prefer the pod's own container spec, because the pod may have been created from an earlier template.
      container: pod.spec?.containers?.find(({ name }) => name === container.name) ?? container,
      ready: isReady(pod) && !isTerminating(pod),
      leaving: facts.condemned.includes(pod),
      outdated: facts.updateRevision !== '' && revisionLabel(pod) !== facts.updateRevision,
    };
  });
  return members.toSorted((a, b) => a.name.length - b.name.length || (a.name < b.name ? -1 : 1));
}

/** Masks the password in errors, because a database may quote what it was sent. */
const masked =
  (password: string | undefined) =>
  (error: Error): never => {
    if (password) error.message = error.message.replaceAll(password, '***');
    throw error;
  };

export async function openSession(access: DatabaseAccess, purpose: 'query' | 'action'): Promise<Session> {
  const { sets, profile, transport, maxLag = 0 } = access;
  const { connection = {} } = profile;
  const credentials = (await access.credentials?.()) ?? {};
  const seconds = connection.timeoutSeconds ?? profile.timeoutSeconds;
  const limit = purpose === 'action' ? Math.max(seconds ?? 0, ACTION_TIMEOUT_SECONDS) : seconds;
  const timeoutMs = limit === undefined ? undefined : limit * 1000;
  return {
    members: sets.flatMap((set) => peersOf(set, profile)),
    absent: sets.flatMap(absentFrom),
    connection,
    credentials,
    maxLag,
    exec({ pod, container }, words, { bare = false, input: text, ...options } = {}) {
      const { command, input } = bare
        ? { command: words, input: text }
        : withCredentials(commandIn(container, profile, words), text, credentials);
      // A driver's timeout must not be shorter than the timeout that the user configured.
      const asked = options.timeoutMs && Math.max(options.timeoutMs, (connection.timeoutSeconds ?? 0) * 1000);
      return transport
        .exec(pod, container.name, command, asked ?? timeoutMs, { input, maxBytes: options.maxBytes })
        .catch(masked(credentials.password));
    },
    http: ({ pod }, port, path, post) => transport.http(pod, port, path, post, timeoutMs),
    pause: async () => transport.pause?.(),
  };
}

/**
 * Runs `work` in a session, and then waits for every command that it started. Otherwise, if one command failed early,
 * each retry would start more clients beside those that are still running, until the member ran out of memory.
 */
export async function withSession<T>(
  access: DatabaseAccess,
  purpose: 'query' | 'action',
  work: (session: Session) => Promise<T>,
): Promise<T> {
  const session = await openSession(access, purpose);
  const started: Promise<string>[] = [];
  const exec: Session['exec'] = (...args) => {
    const running = session.exec(...args);
    started.push(running);
    return running;
  };
  try {
    return await work({ ...session, exec });
  } finally {
    while (started.length > 0) await Promise.allSettled(started.splice(0));
  }
}

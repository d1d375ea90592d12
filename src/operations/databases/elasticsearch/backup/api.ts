import type { ClusterAccess } from '../../cluster-backup.ts';
import type { Peer, Session } from '../../driver.ts';
import { type Send, sender } from '../client.ts';
import type { ClusterState } from '../state.ts';
import { identify, idOf, readState } from '../survey.ts';
import { type NodeSettings, type Repository, repositoryRoot, type Snapshot } from './decide.ts';

/**
 * The maximum number of request paths in one command. The limit is needed because the paths become part of the exec
 * request's URL.
 */
const PATHS_PER_COMMAND = 25;
const SILENCE_MS = 5 * 60_000;
const POLLS_PER_ROUND = 20;

/**
 * A client for the REST API of one member that can reach the elected master. `state` is that member's view of the
 * cluster.
 */
export class Api {
  readonly state: ClusterState;
  readonly via: Peer;
  /** The names of the cluster's nodes that are not members of its StatefulSets. */
  readonly outsiders: readonly string[];
  readonly #send: Send;

  private constructor(send: Send, via: Peer, state: ClusterState, outsiders: readonly string[]) {
    this.#send = send;
    this.via = via;
    this.state = state;
    this.outsiders = outsiders;
  }

  static async of(access: ClusterAccess, user: string): Promise<Api> {
    const session: Session = await access.session();
    const send = sender(session, user);
    const locals = await identify(session, send);
    const responding = session.members.filter(({ name }) => locals[name]?.id != null);
    const { state, via } = await readState(responding.length > 0 ? responding : session.members, send);
    const ids = session.members.map((member) => idOf(member, locals[member.name], state));
    return new Api(
      send,
      via,
      state,
      state.nodes.flatMap(({ id, name }) => (ids.includes(id) ? [] : name)),
    );
  }

  async call<T>(method: string, path: string, body?: object): Promise<T> {
    return (await this.#send(this.via, method, [path], body))[0] as T;
  }

  async getAll<T>(paths: readonly string[]): Promise<readonly T[]> {
    const responses: unknown[] = [];
    for (let first = 0; first < paths.length; first += PATHS_PER_COMMAND)
      responses.push(...(await this.#send(this.via, 'GET', paths.slice(first, first + PATHS_PER_COMMAND))));
    return responses as T[];
  }

  /** The cluster UUID that a member reports. Undefined if the member does not respond. */
  async clusterOf(member: Peer): Promise<string | undefined> {
    const [root] = await this.#send(member, 'GET', ['?filter_path=cluster_uuid']).catch(() => []);
    return (root as { cluster_uuid?: string } | undefined)?.cluster_uuid;
  }

  repositories(): Promise<Readonly<Record<string, Repository>>> {
    return this.call('GET', '_snapshot');
  }

  /** Returns a directory that every node lists in its `path.repo` setting, if there is such a directory. */
  async root(): Promise<string | undefined> {
    const path = '_nodes/settings?filter_path=nodes.*.name,nodes.*.settings.path';
    return repositoryRoot(Object.values((await this.call<{ nodes: Record<string, NodeSettings> }>('GET', path)).nodes));
  }

  async snapshot(repository: string, name: string): Promise<Snapshot | undefined> {
    const path = `_snapshot/${encodeURIComponent(repository)}/${name}?ignore_unavailable=true`;
    return (await this.call<{ snapshots: Snapshot[] }>('GET', path)).snapshots[0];
  }

  /** The creation time of every index, by name. A restore preserves these times. */
  async indices(): Promise<Readonly<Record<string, string>>> {
    type Settings = Record<string, { settings: { index: { creation_date: string } } }>;
    const found = await this.call<Settings>('GET', '_all/_settings/index.creation_date?expand_wildcards=all');
    return Object.fromEntries(
      Object.entries(found).map(([name, { settings }]) => [name, settings.index.creation_date]),
    );
  }
}

/** Polls until `read` returns a value. There is no time limit while the cluster responds. */
export async function poll<T>(access: ClusterAccess, what: string, read: () => Promise<T | undefined>): Promise<T> {
  let value: T | undefined;
  let polls = 0;
  const endsRound = async (): Promise<boolean> => {
    value = await read();
    return value !== undefined || ++polls % POLLS_PER_ROUND === 0;
  };
  access.progress(`waiting until ${what}`);
  while (value === undefined) await access.until(what, endsRound, SILENCE_MS);
  return value;
}

import { describe, expect, it } from 'vitest';
import type { Peer, Session, Step } from '../driver.ts';
import { actionsWith } from './actions.ts';
import type { Send } from './client.ts';
import { LOCAL_PATH, STATE_PATHS } from './state.ts';
import { started } from './testing/cluster-state.ts';

const ENABLE = 'cluster.routing.allocation.enable';
const EXCLUDE = 'cluster.routing.allocation.exclude._id';
type Settings = Record<string, Record<string, string>>;

/** A cluster that keeps settings and voting exclusions, and moves its one shard off excluded nodes. A node's ID is its name. */
function fake(settings: Settings, { nodes = ['a', 'b', 'c', 'd'], leaving = ['d'], exclusions = [] as string[] } = {}) {
  const cluster = { settings, exclusions, joined: nodes, isFailing: false, state: undefined as string | undefined };
  const each = (value: (id: string) => object) => Object.fromEntries(cluster.joined.map((id) => [id, value(id)]));
  function answer({ name }: Peer, method: string, path: string, body: Settings = {}): object {
    const excluded = settings.transient?.[EXCLUDE] ?? settings.persistent?.[EXCLUDE] ?? '';
    const copies = nodes.filter((id) => !excluded.split(',').includes(id)).map(started);
    const cluster_coordination = {
      last_committed_config: nodes.filter((id) => !cluster.exclusions.includes(id)).slice(nodes.length > 2 ? -3 : -1),
      voting_config_exclusions: cluster.exclusions.map((node_id) => ({ node_id })),
    };
    if (method === 'PUT')
      for (const [level, changes] of Object.entries(body))
        settings[level] = Object.fromEntries(
          Object.entries({ ...settings[level], ...changes }).filter(([, value]) => value !== null),
        );
    if (path.includes('node_ids=') && cluster.isFailing) throw new Error('no master');
    if (path.startsWith('_cluster/voting'))
      cluster.exclusions =
        method === 'DELETE' ? [] : [...cluster.exclusions, ...path.split('node_ids=')[1]!.split(',')];
    const routing = {
      nodes: each((id) => ({ name: id, transport_address: '' })),
      routing_table: { indices: { i: { shards: { 0: copies } } } },
    };
    const answers = [
      routing,
      { metadata: { cluster_coordination } },
      settings,
      { nodes: each(() => ({ roles: ['master', 'data'] })) },
    ];
    return path === LOCAL_PATH ? { nodes: { [name]: { version: '1' } } } : (answers[STATE_PATHS.indexOf(path)] ?? {});
  }
  const send: Send = async (member, method, paths, body) =>
    paths.map((path) => structuredClone(answer(member, method, path, body as Settings)));
  const members = nodes.map((name) => ({ name, ready: true, leaving: leaving.includes(name), pod: {}, container: {} }));
  const snapshot = () => JSON.stringify([settings, cluster.exclusions]);

  async function step(name: string, member: string): Promise<Step> {
    const before = snapshot();
    const task = { member, id: member, ...(cluster.state !== undefined && { state: cluster.state }) };
    const result = await actionsWith(() => send)[name]!({ members } as unknown as Session, task);
    // A crash before the state is stored must leave nothing to undo.
    if (result.state !== undefined) expect(snapshot()).toBe(before);
    cluster.state = result.state ?? cluster.state;
    return result;
  }
  async function run(name: string, member: string, limit = 10): Promise<Step> {
    const result = await step(name, member);
    return result.done || limit === 0 ? result : run(name, member, limit - 1);
  }
  return { cluster, step, run };
}

describe('a restart', () => {
  it.each<Settings>([
    { persistent: {} },
    { persistent: { [ENABLE]: 'all' } },
    { persistent: { [ENABLE]: 'none' }, transient: { [ENABLE]: 'all' } },
  ])('restricts allocation and restores %j', async (own) => {
    const settings = structuredClone(own);
    const { run } = fake(settings);
    expect((await run('beforeStop', 'b')).done).toBe(true);
    expect((settings.transient ?? settings.persistent)![ENABLE]).toBe('primaries');
    expect((await run('afterStart', 'b')).done).toBe(true);
    expect(settings).toEqual(own);
  });

  it("leaves the user's own restriction alone", async () => {
    const settings = { persistent: { [ENABLE]: 'primaries' } };
    const { run } = fake(settings);
    await run('beforeStop', 'b');
    await run('afterStart', 'b');
    expect(settings.persistent[ENABLE]).toBe('primaries');
  });

  it('keeps the restriction until the node has joined', async () => {
    const { cluster, run } = fake({});
    await run('beforeStop', 'b');
    cluster.joined = ['a', 'c', 'd'];
    expect((await run('afterStart', 'b')).why?.reason).toBe('NodeNotJoined');
  });

  it('moves the only vote of two nodes', async () => {
    const { cluster, run } = fake({}, { nodes: ['a', 'b'], leaving: [] });
    await run('beforeStop', 'b');
    expect(cluster.exclusions).toEqual(['b']);
    await run('afterStart', 'b');
    expect(cluster.exclusions).toEqual([]);
  });
});

describe('a scale-down', () => {
  it("excludes all that leave from shards and one from voting, and keeps the user's exclusions", async () => {
    const settings = { persistent: { [EXCLUDE]: 'x' } };
    const { cluster, run } = fake(settings, { leaving: ['c', 'd'], exclusions: ['y'] });
    expect((await run('drain', 'd')).done).toBe(true);
    expect([settings.persistent[EXCLUDE], cluster.exclusions]).toEqual(['x,c,d', ['y', 'd']]);
    expect((await run('afterLeave', 'd')).why?.reason).toBe('NodeStillListed');
    cluster.joined = ['a', 'b', 'c'];
    expect((await run('afterLeave', 'd')).done).toBe(true);
    expect([settings.persistent[EXCLUDE], cluster.exclusions]).toEqual(['x', ['y']]);
  });

  it("keeps the user's voting exclusions if a request fails after they were cleared", async () => {
    const { cluster, run } = fake({ persistent: {} }, { exclusions: ['y'] });
    await run('drain', 'd');
    cluster.isFailing = true;
    await expect(run('cancelDrain', 'd')).rejects.toThrow('no master');
    cluster.isFailing = false;
    expect([(await run('cancelDrain', 'd')).done, cluster.exclusions]).toEqual([true, ['y']]);
  });

  it.each([0, 1, 2, 3, 4, 5])('leaves nothing behind if it is taken back after %i steps', async (steps) => {
    const settings = { persistent: {} };
    const { cluster, step, run } = fake(settings);
    for (let done = 0; done < steps; done++) await step('drain', 'd');
    expect((await run('cancelDrain', 'd')).done).toBe(true);
    expect([settings, cluster.exclusions]).toEqual([{ persistent: {} }, []]);
  });
});

// What the fault trials of Elasticsearch and OpenSearch share. Without replicas, each moving shard is the only copy.
import { expect } from 'vitest';
import type { FaultTrial, Move } from '../trials/fault-trial.ts';
import type { TrialSet } from '../trials/trial-set.ts';
import { until } from '../waiting.ts';
import { searchTrial } from './search.ts';

const DOCUMENTS = 2000;
const SHARDS = 12;

interface Layout {
  /** The StatefulSet that is scaled. */
  readonly set: string;
  /** A member that gets no shards, so that no fault of a move hits it. */
  readonly manager: string;
  /** The start of a command that reaches the local node. */
  readonly curl: string;
  /** Replaces or adds variables of the containers. */
  readonly env: Readonly<Record<string, string>>;
  readonly sizes: FaultTrial['sizes'];
}

export function searchFaults({ set, manager, curl, env, sizes }: Layout) {
  const { api } = searchTrial(set, curl, manager);
  const last = `${set}-${sizes[0]}`;
  const variables = { ...env, 'cluster.fault_detection.follower_check.timeout': '2s' };
  const fill = `head -c ${DOCUMENTS * 6000} /dev/urandom | base64 -w 8000 | sed 's/.*/{"index":{}}\\n{"text":"&"}/' |
    ${curl}/numbers/_bulk?refresh -sS --fail -o /dev/null -H Content-Type:application/json --data-binary @-`;

  /** From the cluster's state, because `_cat/shards` would wait for a node that is gone. */
  async function shards(t: TrialSet) {
    const { nodes, routing_table } = await api(t, 'GET', '_cluster/state/nodes,routing_table/numbers?local=true');
    return Object.values<object[]>(routing_table.indices.numbers.shards)
      .flat()
      .map(({ shard, state, node, relocating_node }) => ({
        what: `${shard}`,
        state,
        from: nodes[node]?.name,
        to: nodes[relocating_node]?.name,
      }));
  }
  const hasLanded = async (t: TrialSet, move: Move): Promise<boolean> =>
    (await shards(t)).some(({ what, from }) => what === move.what && from === move.to);
  const nodeCount = async (t: TrialSet): Promise<number> => (await api(t, 'GET', '_cluster/health')).number_of_nodes;
  const throttle = (t: TrialSet, rate: string | null) =>
    api(t, 'PUT', '_cluster/settings', { persistent: { 'indices.recovery.max_bytes_per_sec': rate } });

  return {
    set,
    sizes,
    members: 3,
    directions: ['up', 'down'],
    adapt({ kind, spec }) {
      if (kind === 'DataPolicy') spec.observeSeconds = 5;
      if (kind !== 'StatefulSet') return;
      spec.replicas = sizes[0];
      const [container] = spec.template.spec.containers;
      const added = Object.entries(variables).map(([name, value]) => ({ name, value }));
      container.env = [...container.env.filter(({ name }) => !(name in variables)), ...added];
    },
    async prepare(t) {
      await until('both nodes have joined', async () => (await nodeCount(t)) === 2);
      const persistent = { 'cluster.routing.allocation.node_concurrent_recoveries': 1 };
      await api(t, 'PUT', '_cluster/settings', { persistent });
      const settings = { number_of_shards: SHARDS, number_of_replicas: 0, 'routing.allocation.exclude._name': manager };
      await api(t, 'PUT', 'numbers', { settings, mappings: { enabled: false } });
      await t.sh(manager, fill);
      await api(t, 'POST', '_flush');
    },
    async before(t, direction) {
      const hasShare = async () => (await shards(t)).filter(({ from }) => from === last).length >= 4;
      if (direction === 'down') await until('the new node has its shards', hasShare);
      await throttle(t, '50kb');
    },
    hurry: (t) => throttle(t, null),
    async moving(t) {
      const all = await shards(t);
      const isServed = all.every(({ state }) => state === 'STARTED' || state === 'RELOCATING');
      const copy = all.find(({ state }) => state === 'RELOCATING');
      return isServed && copy ? { from: copy.from, to: copy.to, what: copy.what } : undefined;
    },
    // The policy does not wait for the shards of a scale-up.
    async isAtRest(t) {
      const all = await shards(t);
      const isFilled = (await t.replicas()) === sizes[0] || all.some(({ from }) => from === last);
      return isFilled && all.every(({ state }) => state === 'STARTED');
    },
    hasLanded,
    isUnfinished: async (t, move) => !(await hasLanded(t, move)),
    hasNoticed: async (t) => (await nodeCount(t)) < 3,
    async expectData(t) {
      expect(await api(t, 'GET', 'numbers/_count')).toMatchObject({
        count: DOCUMENTS,
        _shards: { successful: SHARDS },
      });
    },
  } satisfies Partial<FaultTrial>;
}

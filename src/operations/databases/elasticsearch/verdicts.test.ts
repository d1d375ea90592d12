import { describe, expect, it } from 'vitest';
import { responsesIn } from './client.ts';
import { settingIn, stateOf } from './state.ts';
import { clusterState, started, UNASSIGNED } from './testing/cluster-state.ts';
import RECORDED from './testing/opensearch-3.txt?raw' with { type: 'text' };
import { mayStop, whyNotLeave, whyStuck, whyUnhealthy } from './verdicts.ts';

describe('the responses of OpenSearch 3', () => {
  const state = stateOf(responsesIn(RECORDED));

  it('give the voters, the data nodes and the shards', () => {
    expect(
      state.nodes
        .filter(({ canVote }) => canVote)
        .map(({ id }) => id)
        .sort(),
    ).toEqual(state.voters.toSorted());
    expect(state.nodes.filter(({ holdsData }) => holdsData)).toHaveLength(3);
    expect(state.nodes[0]!.address).toMatch(/^[\d.]+$/);
    expect(state.shards.filter(({ index }) => index === 'numbers')).toHaveLength(6);
    expect(settingIn(state, 'cluster.routing.allocation.exclude._id')).toEqual({
      level: 'persistent',
      value: 'another-node',
    });
  });

  it('are errors if their status is', () => {
    expect(() => responsesIn('{}\n200\n{"error":{"type":"master_not_discovered_exception"}}\n503\n')).toThrow(
      /503.*master_not_discovered/,
    );
    expect(() => responsesIn('Unauthorized\n401\n')).toThrow('401');
  });
});

describe('a restart', () => {
  const verdict = (...args: Parameters<typeof clusterState>) => {
    const { value, why, downtimeOnly = false } = mayStop('a', clusterState(...args));
    return value || [why?.reason, downtimeOnly];
  };
  const initializing = { ...started('c'), state: 'INITIALIZING' } as const;

  it('needs another started copy of each shard', () => {
    expect(verdict([[started('a'), started('b')]])).toBe(true);
    expect(verdict([[started('a'), UNASSIGNED]])).toEqual(['OnlyStartedCopy', false]);
    expect(verdict([[started('a'), initializing]])).toEqual(['OnlyStartedCopy', false]);
    expect(verdict([[started('a')]])).toEqual(['IndexWithoutReplica', true]);
    expect(verdict([[UNASSIGNED, UNASSIGNED]])).toEqual(['PrimaryUnassigned', false]);
  });

  it('waits for a copy that is recovering, but not for one that no node may take', () => {
    const delayed = { ...UNASSIGNED, unassigned_info: { delayed: true } };
    for (const third of [initializing, delayed])
      expect(verdict([[started('a'), started('b'), third]])).toEqual(['CopyRecovering', false]);
    expect(verdict([[started('a'), started('b'), UNASSIGNED]])).toBe(true);
    expect(verdict([[started('b'), UNASSIGNED]])).toBe(true);
  });

  it('needs a majority of the voters, or a node to move the vote to', () => {
    expect(verdict([], { nodes: ['a', 'b'], voters: ['a', 'b', 'c'] })).toEqual(['VotingQuorumAtRisk', false]);
    expect(verdict([], { nodes: ['a', 'b'], voters: ['a'] })).toBe(true);
    expect(verdict([[started('a'), UNASSIGNED]], { nodes: ['a'], voters: ['a'] })).toEqual([
      'VotingQuorumAtRisk',
      true,
    ]);
  });
});

it('a node is healthy once it has joined and its shards have started', () => {
  const relocating = { ...started('b'), state: 'RELOCATING', relocating_node: 'a' } as const;
  expect(whyUnhealthy('a', clusterState([[relocating]]))).toBeUndefined();
  expect(whyUnhealthy('a', clusterState([[{ ...started('a'), state: 'INITIALIZING' }]]))?.reason).toBe(
    'ShardsInitializing',
  );
  expect(whyUnhealthy('z', clusterState([]))?.reason).toBe('NodeNotJoined');
});

describe('a node may leave', () => {
  const objection = (id: string | undefined, ...args: Parameters<typeof clusterState>) =>
    whyNotLeave(id, clusterState(...args))?.reason;

  it('without shards and without a vote', () => {
    expect(objection('c', [[started('a'), started('b')]], { voters: ['a'] })).toBeUndefined();
    expect(objection('c', [[started('a'), started('c')]], { voters: ['a'] })).toBe('HoldsShards');
    expect(objection('c', [[{ ...started('a'), state: 'RELOCATING', relocating_node: 'c' }]], { voters: ['a'] })).toBe(
      'HoldsShards',
    );
    expect(objection('c', [])).toBe('InVotingConfiguration');
  });

  it('outside the cluster only once its shards are rebuilt and its vote is gone', () => {
    const nodes = ['a', 'b'];
    expect(objection(undefined, [[UNASSIGNED]], { nodes, voters: ['a'] })).toBe('PrimaryUnassigned');
    expect(objection(undefined, [[started('a'), UNASSIGNED]], { nodes, voters: ['a'] })).toBe('ReplicaUnassigned');
    expect(objection(undefined, [], { nodes, voters: ['a', 'b', 'c'] })).toBe('InVotingConfiguration');
    expect(objection(undefined, [[started('a'), started('b')]], { nodes, voters: ['a'] })).toBeUndefined();
  });
});

it('a shard is stuck only if the cluster says that it cannot move', () => {
  const shard = { index: 'i', shard: 0, copies: [] };
  const no = (decider: string) => ({ deciders: [{ decider, decision: 'NO', explanation: '' }] });
  const node_allocation_decisions = [no('same_shard'), no('disk_threshold')];
  expect(whyStuck(shard, { can_move_to_other_node: 'throttled', node_allocation_decisions })).toBeUndefined();
  expect(whyStuck(shard, { can_move_to_other_node: 'no', node_allocation_decisions })?.params.decider).toBe(
    'disk_threshold',
  );
});

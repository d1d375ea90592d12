import { describe, expect, it } from 'vitest';
import { countsOf, foreignHosts, hiddenTopics, indexOf, whyNotWhole, whyRolesUnfit } from './decide.ts';

const report = (...lines: readonly string[]): string => lines.join('\n').replaceAll(' ', '\t');
const node = (id: number, isBroker = true, isController = true) => ({
  id,
  isBroker,
  isController,
  cluster: 'a',
  usesZooKeeper: false,
});
const oneDown = { replicas: 3, nodes: [node(0), node(1)], facts: [{ voters: 3 }] };

describe('a backup of Kafka', () => {
  it('is taken while a member is down, unless a partition is offline', () => {
    const brokers = ['broker 0', 'broker 1', 'holder 2'];
    expect(whyNotWhole(report(...brokers), oneDown)).toBeNull();
    expect(whyNotWhole(report(...brokers, 'offline orders-1'), oneDown)).toContain('orders-1');
    expect(whyNotWhole(report(...brokers, 'holder 100'), oneDown)).toContain('100');
  });

  it('needs brokers and all controllers of one cluster', () => {
    expect(whyRolesUnfit(oneDown)).toBeNull();
    for (const change of [
      { replicas: 1, nodes: [node(0, false)], facts: [] },
      { nodes: [node(0), node(1, true, false)] },
      { nodes: [node(0), { ...node(1), cluster: 'b' }] },
      { nodes: [{ ...node(0), usesZooKeeper: true }] },
      { nodes: [node(0, true, false)] },
      { facts: [{ voters: 5 }] },
    ])
      expect(whyRolesUnfit({ ...oneDown, ...change })).not.toBeNull();
  });

  it('finds the topics that an authorizer hides', () => {
    const directories = ['__cluster_metadata-0', 'a-1-0', 'gone-0.1f-delete', 'secret-3'];
    expect(hiddenTopics(report('topic a-1 id'), directories)).toEqual(['secret']);
  });

  it('is not restored through addresses of another cluster', () => {
    const brokers = report(
      'broker 0 k-0.k 10.0.0.1',
      'broker 1 k.copy.svc 10.9.0.1',
      'broker 2 k-2.k.shop.svc 10.0.0.7',
      'broker 3 10.0.0.8 10.0.0.8',
    );
    expect(foreignHosts(brokers, ['10.0.0.1'], 'copy')).toEqual(['k-2.k.shop.svc', '10.0.0.8']);
  });

  it('excuses missing records only where retention is on', () => {
    const partitions = report('partition whole-0 5 ab 5', 'partition short-0 2 cd 5');
    expect(indexOf(partitions).renumbered).toEqual(['short-0']);
    expect(countsOf(partitions, false)[1]).toEqual(['short-0', '2', '2', 'exact', 'cd']);
    expect(countsOf(partitions, true)).toEqual([
      ['whole-0', '5', '5', 'exact', 'ab'],
      ['short-0', '5'],
    ]);
  });
});

import { describe, expect, it } from 'vitest';
import {
  countsOf,
  foreignHosts,
  hiddenTopics,
  indexOf,
  isSource,
  whyNotWhole,
  whyRolesUnfit,
  whyZooKeeperUnfit,
  zooKeeperHosts,
} from './decide.ts';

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
      { nodes: [{ ...node(0), usesZooKeeper: true }, node(1)] },
      { nodes: [node(0, true, false)] },
      { facts: [{ voters: 5 }] },
    ])
      expect(whyRolesUnfit({ ...oneDown, ...change })).not.toBeNull();
  });

  it('needs the StatefulSet of ZooKeeper, and Kafka 3.1 or later', () => {
    const brokers = (version: string) => ({
      ...oneDown,
      nodes: [{ ...node(0, true, false), usesZooKeeper: true, version }],
    });
    expect(whyRolesUnfit(brokers('3.1.0'))).toBeNull();
    expect(whyZooKeeperUnfit(oneDown, undefined)).toBeNull();
    expect(whyZooKeeperUnfit(brokers('3.1.0'), undefined)).toContain('zookeeper.connect');
    const versions = ['2.8.2', '3.0.2', '3.1.0', '6.1.0', '7.0.1', '7.1.0'];
    expect(versions.filter((each) => whyZooKeeperUnfit(brokers(each), 'zk') === null)).toEqual(['3.1.0', '7.1.0']);
    expect(['a:2181, b.c/kafka/x\n', '\n'].map(zooKeeperHosts)).toEqual([['a', 'b.c'], []]);
  });

  it("recognizes its source by a topic's ID, or by the cluster ID in ZooKeeper", () => {
    const [known, unknown] = [report('topic a id'), report(`topic b ${'A'.repeat(22)}`)];
    const index = indexOf(`${known}\n${unknown}`);
    expect(isSource(index, ['new'], known)).toBe(true);
    expect(isSource(index, ['new', null], unknown)).toBe(false);
    expect(isSource({ ...index, zooKeeperCluster: 'old' }, ['new', 'old'], '')).toBe(true);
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

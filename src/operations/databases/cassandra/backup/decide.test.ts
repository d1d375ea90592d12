import { describe, expect, it } from 'vitest';
import type { StatefulSet } from '../../../base/observed.ts';
import type { Survey } from '../client.ts';
import { servedBy, tablesIn, whyNotWhole, whySeedsUnsafe, whyUnfit, whyUnrestorable } from './decide.ts';

const setOf = (name = 'db', namespace = 'shop', replicas = 1) =>
  ({ metadata: { name, namespace }, spec: { serviceName: 'peers', replicas } }) as StatefulSet;
const node = { id: 'a', tokens: ['1'], files: [], tables: ['system.local', 'shop.full', 'shop.empty', 'shop.gone'] };

function surveyOf(states: Record<string, string>, schema = 'one'): Survey {
  const ring = Object.entries(states).map(([address, state]) => ({ address, state }));
  const members = ['a', 'b'].map((address) => ({ name: address, address, ring }));
  return {
    members,
    silent: new Map(),
    description: { schemas: new Map(Object.entries({ a: 'one', b: schema })) },
  } as unknown as Survey;
}

describe('a backup of Cassandra', () => {
  it('needs the whole ring, at rest and with one schema', () => {
    const normal = { a: 'UN', b: 'UN' };
    expect(whyNotWhole(surveyOf(normal), [])).toBeNull();
    expect(whyNotWhole(surveyOf(normal), ['db-2'])).toContain('db-2');
    expect(whyNotWhole(surveyOf({ a: 'UN', b: 'UJ' }), [])).toContain('UJ');
    expect(whyNotWhole(surveyOf({ ...normal, '10.0.0.9': 'UN' }), [])).toContain('10.0.0.9');
    expect(whyNotWhole(surveyOf(normal, 'two'), [])).toContain('schema');
  });

  it.each([
    ['db-0.peers.shop.svc.cluster.local:7000, db-1.peers,peers', true],
    ['rack-0.peers', true],
    ['other-0.peers', false],
    ['10.0.0.1', true],
    ['10.0.0.2', false],
    ['db-0.peers,db-0.peers.other.svc', false],
    ['seeds.example.com', false],
    ['', false],
  ])('with the seeds "%s" is safe to restore: %s', (seeds, isSafe) => {
    expect(
      whySeedsUnsafe(`provider=a.SimpleSeedProvider\nseeds=${seeds}`, '10.0.0.1', [setOf(), setOf('rack')]) === null,
    ).toBe(isSafe);
  });

  it('needs as many nodes, apart from its source', () => {
    const index = { namespace: 'shop', set: 'db', nodes: [node] };
    const sets = [setOf(), setOf('copy', 'other'), setOf('copy'), setOf('db', 'shop', 2)];
    expect(sets.map((set) => whyUnfit(index, set, Array(set.spec.replicas).fill('')) === null)).toEqual([
      true,
      true,
      false,
      false,
    ]);
  });

  it('needs the tables with the tokens and the schema', () => {
    const listing = 'system/local-1f/snapshots/t/manifest.json\nsystem_schema/tables-2e/snapshots/t/nb-1-big-Data.db\n';
    expect(whyUnrestorable(tablesIn(listing))).toMatch(/of system\.local$/);
  });

  it('is not verified by a node that has not loaded a table', () => {
    const stats = 'Keyspace: shop\n\t\tTable: full\n\t\tSSTable count: 2\n\t\tTable: empty\n\t\tSSTable count: 0\n';
    expect(servedBy(node, 0, stats)).toEqual([['shop.full on node 0'], ['shop.empty on node 0', '-', '0', 'unread']]);
  });
});

import { describe, expect, it } from 'vitest';
import { set } from '../../base/testing/objects.ts';
import { compareContents, compareCounts, compareReadings, contentsOf, countedIn } from './contents.ts';
import { evidenceOf, verifies } from './evidence.ts';
import { inventoryOf, unrestorable } from './inventory.ts';

const counts = (...lines: string[]) => countedIn(lines.map((line) => line.split(' ')));

describe('counts', () => {
  const source = counts('shop', 'shop.orders', 'shop.orders 1000 990', 'shop.locked', 'cache 7 -');

  it.for([
    [['shop', 'shop.orders 1000', 'shop.locked 0'], 'passed'],
    [['shop', 'shop.orders 990', 'shop.locked', 'newer 5'], 'passed'],
    [['shop', 'shop.orders 989', 'shop.locked 0'], 'failed'],
    [['shop', 'shop.orders', 'shop.locked 0'], 'failed'],
    [['shop', 'shop.orders 1000'], 'failed'],
    [[], 'failed'],
  ] as const)('%j have %s', ([restored, result]) => {
    expect(compareCounts(source, counts(...restored)).result).toBe(result);
  });

  it('may exceed those of an idle source only if clients could have written', () => {
    const results = [true, false].map(
      (hasClients) => compareCounts(counts('t 1 1 exact'), counts('t 2'), hasClients).result,
    );
    expect([...results, compareCounts(counts('t 1 1'), counts('t 2'), false).result]).toEqual([
      'passed',
      'failed',
      'passed',
    ]);
  });

  it('prove nothing if writes during the copy could explain any loss', () => {
    expect(compareCounts(counts('cache 7 -'), []).result).toBe('unknown');
  });

  it('are kept for the largest objects', () => {
    const { objectCount, total, objects } = contentsOf(counts(...Array.from({ length: 6000 }, (_, n) => `t${n} ${n}`)));
    expect([objectCount, total, objects!.length, objects![0]!.name]).toEqual([6000, 17_997_000, 5000, 't1000']);
  });
});

it.for([
  ['the same', ['a 100', 'a 100'], 'a 100', 'passed'],
  ['less than an idle source', ['a 100', 'a 100'], 'b 99', 'failed'],
  ['other data than an idle source', ['a 100', 'a 100'], 'b 100', 'unknown'],
  ['as much as a busy source', ['a 100', 'b 120'], 'c 110', 'passed'],
  ['a little less than a busy source', ['a 100', 'b 120'], 'c 90', 'unknown'],
  ['nothing', ['a 100', 'b 120'], 'c 0', 'failed'],
] as const)('a profile without counts that reads %s', ([, source, restored, result]) => {
  const reading = (text: string) => ({ sha256: text[0]!, bytes: Number(text.slice(2)), lines: 1 });
  expect(compareReadings(source.map(reading), reading(restored)).result).toBe(result);
});

it.for([
  [['db', 't 2 2 exact x'], ['db', 't 2 2 exact x'], 'values'],
  [['t 2 2 exact x'], ['t 2 2 exact y'], 'failed'],
  [['t 2 2 exact'], ['t 2 2 exact y'], 'counted'],
  [['t 2 2 exact x'], ['t 2'], 'counted'],
  [['t 2 2 exact x', 'busy 5 3'], ['t 2 2 exact x', 'busy 4'], 'counted'],
  [['t 2 2 exact x', 'locked'], ['t 2 2 exact x', 'locked 4'], 'counted'],
  [['t 5 3  x'], ['t 4 4  y'], 'counted'],
  [['t 5 3  x'], ['t 3 3  y'], 'failed'],
] as const)('a source with %j and a copy with %j: %s', ([source, copy, expected]) => {
  const { result, compared } = compareContents(contentsOf(counts(...source)), [], counts(...copy), false);
  expect(compared ?? result).toBe(expected);
});

it.for([
  [['checksum bytes', 'check-table bytes'], true, 'none', false],
  [['checksum bytes', 'structure contents'], false, 'none', false],
  [['checksum bytes', 'contents contents counted'], false, 'counted', false],
  [['contents contents counted'], true, 'counted', false],
  [['checksum bytes', 'contents contents counted'], true, 'bytes', true],
  [['contents contents counted', 'query contents'], false, 'query', true],
  [['table-checksums contents values', 'contents contents counted'], false, 'values', true],
] as const)('the checks %j (verbatim: %s) are evidence of kind %s', ([passed, isVerbatim, ...expected]) => {
  const checks = passed
    .map((line) => line.split(' '))
    .map(([name, proves, compared]) => ({ name, proves, compared, result: 'passed' }));
  const evidence = evidenceOf(checks, isVerbatim);
  expect([evidence, verifies(evidence)]).toEqual(expected);
});

it('does not verify a restore whose values changed after they were loaded', () => {
  const loaded = { name: 'table-checksums', proves: 'contents', result: 'passed', compared: 'values' };
  const running = compareContents(contentsOf(counts('t 2 2 exact x')), [], counts('t 2 2 exact y'), true);
  expect(evidenceOf([loaded, { name: 'contents', proves: 'contents', ...running }], false)).toBe('none');
});

describe('the inventory', () => {
  const data = { name: 'data', path: '/data/pg', volume: 'data' };
  const survey = { data: [data], uses: [], others: [], missing: [] };
  function inventory({ volumes = [], mounts = [{ name: 'data', mountPath: '/data' }], sidecar = [], ...rest } = {}) {
    const container = { name: 'db', volumeMounts: mounts };
    const spec = { containers: [container, { name: 'sidecar', volumeMounts: sidecar }], volumes };
    const pod = { spec: { ...spec, volumes: [{ name: 'data', persistentVolumeClaim: {} }, ...volumes] } };
    return inventoryOf({
      set: set({ spec: { template: { spec } } }),
      pod,
      container,
      survey,
      manifests: [],
      unread: [],
      ...rest,
    });
  }

  it("is complete if the only volume holds nothing but the database's files", () => {
    expect(inventory({ volumes: [{ name: 'token', projected: { sources: [] } }] })).toMatchObject({
      complete: true,
      notSaved: [],
    });
  });

  it.for([
    [
      { volumes: [{ name: 'up', persistentVolumeClaim: { claimName: 'c' } }], sidecar: [{ name: 'up' }] },
      'only in sidecar',
    ],
    [{ volumes: [{ name: 'host', hostPath: {} }] }, 'volume host (hostPath)'],
    [{ volumes: [{ name: 'key', secret: { secretName: 'tls' } }] }, 'Secret tls'],
    [{ mounts: [{ name: 'data', mountPath: '/data', subPath: 'db' }] }, 'nothing outside its subPath'],
    [{ survey: { ...survey, others: [{ path: '/data/uploads', volume: 'data' }] } }, '/data/uploads'],
    [{ survey: { ...survey, uses: [{ name: 'hba_file', path: '/etc/pg_hba.conf' }] } }, 'hba_file /etc/pg_hba.conf'],
    [{ survey: { ...survey, missing: [{ name: 'unlogged table u', reason: 'emptied' }] } }, 'unlogged table u'],
    [{ survey: null }, 'unknown'],
    [{ unread: ['rolebindings'] }, 'rolebindings'],
  ] as const)('names what is missing: %#', ([source, text]) => {
    const { complete, notSaved } = inventory(source);
    expect([complete, JSON.stringify(notSaved)]).toEqual([false, expect.stringContaining(text)]);
  });

  it('refuses data that a restore could not put back', () => {
    const db = set({ spec: { template: { spec: { containers: [], volumes: [{ name: 'host', hostPath: {} }] } } } });
    const on = (volume?: string) => unrestorable(db, { data: [{ ...data, volume }] });
    expect([on('data'), on(), on('host')]).toEqual([
      null,
      expect.stringContaining('not on a volume'),
      expect.stringContaining('hostPath'),
    ]);
  });
});

it('says how many objects it did not compare', () => {
  const expected = [
    { name: 'db0', count: 9, atLeast: 9 },
    { name: 'db3', count: 1, atLeast: null },
  ];
  expect(compareCounts(expected, expected.slice(0, 1)).detail).toContain('1 more not compared');
});

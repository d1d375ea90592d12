import { existsSync, mkdirSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { SeededRandom } from '../../simulator/time/seeded-random.ts';
import type { Backup } from './format.ts';
import { pieceName } from './log-pieces.ts';
import { prune as applyRetention } from './retention/prune.ts';
import { nameOf } from './select.ts';
import { openStore } from './stores/index.ts';

let folder: string;
beforeEach(() => {
  folder = mkdtempSync(join(tmpdir(), 'perdure-kept-'));
});
afterEach(() => rmSync(folder, { recursive: true }));

it("follows a migration from the old name to its successor's later backups", async () => {
  const store = await openStore(folder);
  const old = put(1, { status: { inventory: { claimUids: { 'data-db-0': 'c1' } } } }).metadata.name;
  const next = put(3, { name: 'new-20260103t020000z', uid: 'u2', spec: { statefulSet: 'new' } });
  const name = 'new-20260103t020000z';
  writeFileSync(join(folder, name, 'backup.yaml'), JSON.stringify({ ...next, metadata: { ...next.metadata, name } }));
  expect(await nameOf(store, 'db')).toBe(old);
  await (await store.begin('successor.c1.new.name')).finish('#');
  expect(await nameOf(store, 'db')).toBe(name);
  expect([await nameOf(store, old), await nameOf(store, 'db', '2026-01-02T00:00:00Z')]).toEqual([old, old]);
  // Another database takes the old name.
  const other = put(2, { status: { inventory: { claimUids: { 'data-db-0': 'c9' } } } });
  expect(await nameOf(store, 'db')).toBe(other.metadata.name);
});

/** A backup of a day of January. */
function put(
  day: number,
  { uid = 'u1', namespace = 'shop', verified = false, name = '', spec = {}, endedAt = '', status = {} } = {},
): Backup {
  const holdsUntil = `2026-01-${String(day).padStart(2, '0')}T02:00:00Z`;
  const own = `db-${holdsUntil.replace(/[-:]/g, '').toLowerCase()}`;
  const backup = {
    apiVersion: 'perdure.dev/v1alpha1',
    kind: 'Backup',
    metadata: { name: name.startsWith('log.') ? name : own, namespace },
    spec: { statefulSet: 'db', uid, ...spec },
    status: {
      holdsUntil,
      bytes: 0,
      source: { bytes: 0 },
      readBack: true,
      ...(endedAt && { endedAt }),
      ...(verified ? { verifiedAt: holdsUntil } : {}),
      ...status,
    },
  };
  const path = join(folder, name || own);
  mkdirSync(path);
  for (const file of ['data', 'manifests.yaml']) writeFileSync(join(path, file), '');
  writeFileSync(join(path, 'backup.yaml'), JSON.stringify(backup));
  return backup as unknown as Backup;
}
const prune = (store, taken: Backup, keep: number, rules = {}) =>
  applyRetention(store, taken, { keep, ...rules }, Date.parse(taken.status.holdsUntil));
const days = () =>
  readdirSync(folder)
    .filter((name) => /^db-202601\d\dt020000z$/.test(name))
    .map((name) => Number(name.slice(9, 11)));

it('keeps the newest, and the last one that was proved', async () => {
  const store = await openStore(folder);
  for (const day of [1, 2, 4, 5, 6]) put(day, { verified: day <= 2 });
  const { deleted, left } = await prune(store, put(7), 2);
  expect(days()).toEqual([2, 6, 7]);
  expect([deleted.length, left]).toEqual([3, []]);
});

it.for([
  ['was written by a release that proved no bytes', { source: undefined, readBack: undefined }],
  ['could not be read back', { readBack: false }],
  ['failed its test', { testFailedAt: '2026-01-04T00:00:00Z' }],
  ['has lost its size', { bytes: 10 }],
] as const)('does not count a backup that %s', async ([, status]) => {
  put(1);
  put(2);
  put(3, { status });
  await prune(await openStore(folder), put(4), 2);
  expect(days()).toEqual([2, 3, 4]);
});

it('deletes only whole backups of the very set', async () => {
  const store = await openStore(folder);
  put(1, { uid: 'another set of this name' });
  put(2, { namespace: 'elsewhere' });
  put(3, { name: 'db-before-upgrade' });
  put(4, { name: 'db-20260109t020000z' });
  mkdirSync(join(folder, 'db-20260105t020000z'));
  writeFileSync(join(folder, 'db-20260105t020000z', 'data'), 'half');
  writeFileSync(join(folder, put(6).metadata.name, 'notes.txt'), 'mine');
  put(7);
  const before = readdirSync(folder);
  const { deleted, left } = await prune(store, put(8), 1);
  expect(readdirSync(folder)).toEqual(
    [...before, 'db-20260108t020000z'].filter((name) => !name.includes('0107t')).sort(),
  );
  expect([deleted, left]).toEqual(
    [['07'], ['06']].map((days) => days.map((day) => join(folder, `db-202601${day}t020000z`))),
  );
  expect(existsSync(join(left[0]!, 'backup.yaml'))).toBe(true);
});

it('finds the newest whole one, and does not choose between namespaces', async () => {
  const store = await openStore(folder);
  expect(await nameOf(store, 'db')).toBe('db');
  put(3);
  put(9);
  mkdirSync(join(folder, 'db-20260110t020000z'));
  expect(await nameOf(store, 'db')).toBe('db-20260109t020000z');
  put(1, { namespace: 'test' });
  await expect(nameOf(store, 'db')).rejects.toThrow('shop/db and test/db');
});

it('chooses among namesakes by their source', async () => {
  const store = await openStore(folder);
  const [shop, test, application] = [
    put(1),
    put(2, { namespace: 'test' }),
    put(3, { namespace: 'test', spec: { method: 'application' } }),
  ].map(({ metadata }) => metadata.name);
  const chosen = (choice, name = 'db') => nameOf(store, name, undefined, choice);
  expect(await chosen({ namespace: 'shop' })).toBe(shop);
  expect(await chosen({ namespace: 'test', sourceNamespace: 'shop' })).toBe(shop);
  expect(await chosen({ namespace: 'test', sourceKind: 'workload' })).toBe(test);
  expect(await chosen({ sourceKind: 'application' })).toBe(application);
  await expect(chosen({ namespace: 'copy' })).rejects.toThrow('--source-namespace');
  await expect(chosen({ namespace: 'test' })).rejects.toThrow('--source-kind');
  await expect(chosen({ namespace: 'shop', sourceNamespace: 'typo' })).rejects.toThrow('no backup of typo/db');
  await expect(chosen({ sourceNamespace: 'shop' }, test)).rejects.toThrow('no backup of shop/');
});

it('prefers an older backup whose log reaches the moment', async () => {
  const store = await openStore(folder);
  const span = (from: number, to: number) => ({
    database: 'a',
    term: 1,
    from,
    to,
    time: '2026-01-04T00:00:00Z',
    termEnds: {},
  });
  const base = put(1, { status: { log: span(0, 10) } });
  const withoutLog = put(2);
  put(4, { name: pieceName(base.spec, span(0, 20), new SeededRandom(1)), status: { log: span(0, 20) } });
  expect(await nameOf(store, 'db', '2026-01-03T00:00:00Z')).toBe(base.metadata.name);
  expect(await nameOf(store, 'db', '2026-01-05T00:00:00Z')).toBe(withoutLog.metadata.name);
});

it('finds the newest with nothing from after a moment', async () => {
  const store = await openStore(folder);
  put(3);
  // Its copy took until the afternoon.
  put(5, { endedAt: '2026-01-05T14:00:00Z' });
  put(9);
  const at = (moment: string) => nameOf(store, 'db', moment);
  expect(await at('2026-01-05T14:00:00Z')).toBe('db-20260105t020000z');
  expect(await at('2026-01-05T13:59:59Z')).toBe('db-20260103t020000z');
  expect(await at('2027-01-01T00:00:00Z')).toBe('db-20260109t020000z');
  await expect(at('2026-01-03T01:59:59Z')).rejects.toThrow(
    'no backup of db from before 2026-01-03T01:59:59Z: the oldest is db-20260103t020000z, with data until 2026-01-03T02:00:00Z',
  );
  expect(await nameOf(store, 'db-20260103t020000z', '2027-01-01T00:00:00Z')).toBe('db-20260103t020000z');
  await expect(nameOf(store, 'db-20260109t020000z', '2026-01-01T00:00:00Z')).rejects.toThrow('Omit the time');
});

it.each([
  ['those of the period and the one before', 1, 3, [10, 8, 5]],
  ['more if the count says so', 4, 3, [10, 8, 5, 3]],
  ['all if none is older than the period', 1, 30, [10, 8, 5, 3, 1]],
])('keeps by age %s', async (_, keep, days, kept) => {
  const [newest] = [10, 8, 5, 3, 1].map((day) => put(day));
  await prune(await openStore(folder), newest, keep, { keepForMs: days * 86_400_000 });
  expect(
    readdirSync(folder)
      .map((name) => Number(name.slice(9, 11)))
      .sort((a, b) => b - a),
  ).toEqual(kept);
});

const onClaim = (uid: string) => ({ inventory: { saved: [], notSaved: [], claimUids: { data: uid } } });

it.for([
  ['another database', { contents: { identity: 'a' } }, { contents: { identity: 'b' } }],
  ['a claim that was recreated', onClaim('a'), onClaim('b')],
  ['claims that it did not record', {}, onClaim('b')],
  ['a database that is empty now', { contents: { total: 5 } }, { contents: { total: 0 } }],
  ['a database that shrank sharply', { contents: { total: 100 } }, { contents: { total: 49 } }],
  ['a database that is no longer counted', { contents: { total: 5 } }, {}],
  ['a claim that newer ones lack', { volumes: [{ claim: 'uploads', entries: 5 }] }, {}],
] as const)('keeps the backups of %s until the change is accepted', async ([, before, after]) => {
  put(1, { status: before });
  const { metadata } = put(2, { status: before });
  put(3, { status: after });
  const store = await openStore(folder);
  const { unreplaced, retention } = await prune(store, put(4, { status: after }), 1);
  expect([days(), unreplaced.length]).toEqual([[1, 2, 4], 2]);
  const acceptChanges = retention.backups.filter(({ change }) => change).map(({ name }) => name);
  expect(acceptChanges).toEqual([metadata.name]);
  await prune(store, put(5, { status: after }), 3, { acceptChanges });
  expect(days()).toEqual([2, 4, 5]);
  await prune(store, put(6, { status: after }), 3);
  expect(days()).toEqual([4, 5, 6]);
});

it('keeps the backups of an application that was installed again', async () => {
  const all = ['first', 'first', 'second'].map((uid, index) => {
    put(index + 1, { uid, name: `part-${index}` });
    return put(index + 1, { status: { parts: [{ name: `part-${index}` }] } });
  });
  await prune(await openStore(folder), all[2], 1);
  expect(days()).toEqual([1, 2, 3]);
});

it('does not take a damaged backup for the last verified one', async () => {
  put(1, { verified: true });
  put(2, { verified: true, status: { bytes: 10 } });
  await prune(await openStore(folder), put(3), 1);
  expect(days()).toContain(1);
});

it('neither counts nor deletes backups from the future', async () => {
  for (const day of [1, 2, 29, 30]) put(day);
  await prune(await openStore(folder), put(3), 2);
  expect(days()).toEqual([2, 3, 29, 30]);
});

it('lets data shrink gradually', async () => {
  const all = [100, 70, 45, 30].map((total, index) => put(index + 1, { status: { contents: { total } } }));
  await prune(await openStore(folder), all[3], 3);
  expect(days()).toEqual([2, 3, 4]);
});

it('deletes nothing if a description cannot be read', async () => {
  put(1);
  writeFileSync(join(folder, put(2).metadata.name, 'backup.yaml'), '');
  const { retention } = await prune(await openStore(folder), put(3), 1);
  expect([days(), retention.suspended?.reason]).toEqual([[1, 2, 3], 'IncompleteListing']);
});

it('stops deleting when a restore starts', async () => {
  const store = await openStore(folder);
  const remove = store.remove.bind(store);
  store.remove = (name, files) => store.begin('restoring.db.until-9999999999-a').then(() => remove(name, files));
  const { retention } = await prune(store, [1, 2, 3].map((day) => put(day))[2], 1);
  expect([days(), retention.suspended?.reason]).toEqual([[2, 3], 'RestoreRunning']);
});

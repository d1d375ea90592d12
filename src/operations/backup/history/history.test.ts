import { describe, expect, it, vi } from 'vitest';
import { systemRandom } from '../../../base/random.ts';
import { MemoryBackupStore } from '../../../simulator/backup/memory-store.ts';
import { batchOf } from '../../databases/log/span.ts';
import { historyOf, listStore } from '../list.ts';
import { recall } from '../log-summary/recall.ts';
import { SummarySlots } from '../log-summary/slots.ts';
import { withPiece } from '../log-summary/summary.ts';
import { surveyLog } from '../log-summary/survey.ts';
import { doubtsAbout } from '../restore/find.ts';
import { prune } from '../retention/prune.ts';
import { nameOf } from '../select.ts';
import { leaderChangeIn, logAfter } from '../stored-log.ts';
import { historyIdOf } from './histories.ts';
import { lineageAfter, lineageOf } from './lineage.ts';
import { chainAfter } from './links.ts';
import { withManifestsAt } from './manifests.ts';
import { isSmall } from './measure.ts';
import { checkNotReplaced, takeOver } from './takeovers.ts';

const DAY = 1440;
/** The log advances by one position each minute. */
const time = (minute) => new Date(Date.UTC(2026, 0, 1, 0, minute)).toISOString().replace('.000', '');
const span = (from, to) => ({ database: 'd', term: 1, from, to, marked: to, time: time(to), termEnds: {} });
const window = (from, until) => ({ from: time(from), until: time(until) });

class Store extends MemoryBackupStore {
  put(name, status, spec = {}) {
    const backup = {
      kind: 'Backup',
      metadata: { name, namespace: 'shop' },
      spec: { statefulSet: 'db', uid: 'a', cluster: 'one', ...spec },
      status: { bytes: 1, source: { bytes: 1 }, readBack: true, ...status },
    };
    for (const [file, text] of Object.entries({
      [spec.encryption ? 'data.age' : 'data']: 'x',
      'manifests.yaml': '',
      'backup.yaml': JSON.stringify(backup),
    }))
      this.files.set(`${name}/${file}`, Buffer.from(text));
    return backup;
  }

  base(minute, status = {}, spec = {}) {
    const name = `db-${time(minute).replace(/[-:]/g, '').toLowerCase()}`;
    return this.put(name, { holdsUntil: time(minute), log: span(minute, minute), ...status }, spec);
  }

  log(from, to, { isChained = true, uid = 'a', ...spec } = {}) {
    for (let [end, chain] = [from + 1, undefined]; end <= to; end++) {
      const name = `log.db.${uid}.d.1-${end}-0000`;
      chain = isChained ? chainAfter(chain, name) : undefined;
      this.put(name, { holdsUntil: time(end), log: span(end - 1, end), chain }, { uid, ...spec });
    }
  }
}

const shortfallsOf = async (store, backup) =>
  (await doubtsAbout({ stored: { store, backup } }, {}, backup.status.holdsUntil)).shortfalls;

describe('recovery windows', () => {
  it.each([
    ['backup.yaml', 'Missing', true, 60],
    ['data', 'Damaged', true, 60],
    ['backup.yaml', 'Missing', false, 310],
  ])('end at an old piece without %s (%s; with digests: %s)', async (file, reason, isChained, mostReads) => {
    const store = new Store();
    const { spec } = store.base(0);
    store.base(200);
    store.log(0, 300, { isChained });
    expect(await historyOf(store, spec)).toMatchObject({ windows: [window(0, 300)], gaps: [] });
    store.files.delete(`log.db.a.d.1-77-0000/${file}`);
    const read = vi.spyOn(store, 'read');
    expect(await historyOf(store, spec)).toMatchObject({
      windows: [window(0, 76), window(200, 300)],
      gaps: [{ ...window(76, 200), reason }],
    });
    expect(read.mock.calls.length).toBeLessThan(mostReads);
  });

  it.each([
    ['replaced', ['old'], ['new'], 'OtherKey'],
    ['added', ['old'], ['new', 'old'], undefined],
    ['set for the first time', undefined, ['new'], 'OtherKey'],
  ])('need only one key, after a key was %s', async (_, before, after, reason) => {
    const store = new Store();
    const keys = (keyIds) => keyIds && { encryption: 'age', keyIds };
    const { spec } = store.base(0, {}, keys(before));
    store.base(80, {}, keys(after));
    store.log(0, 40, keys(before));
    store.log(40, 150, keys(after));
    expect((await historyOf(store, spec)).gaps).toEqual(reason ? [{ ...window(40, 80), reason }] : []);
  });

  it('exclude a backup that has only its description left, which is listed as damaged', async () => {
    const store = new Store();
    const [backup, { metadata }] = [store.base(0), store.base(5)];
    await store.remove(metadata.name, ['data', 'manifests.yaml']);
    expect((await listStore(store)).backups.map(({ state }) => state)).toEqual(['Damaged', 'Stored']);
    expect(await shortfallsOf(store, backup)).toEqual([expect.stringContaining(metadata.name)]);
  });

  it('end where a restore is refused, before it loads anything', async () => {
    const store = new Store();
    const backup = store.base(0);
    store.log(0, 3);
    store.files.delete('log.db.a.d.1-2-0000/data');
    await expect(logAfter({ store, backup })).rejects.toThrow(`--at ${time(1)}`);
  });

  it('exclude a backup whose description is unreadable, and a restore says so', async () => {
    const store = new Store();
    const [backup, { metadata }] = [store.base(0), store.base(5)];
    await store.replace(metadata.name, 'backup.yaml', 'junk');
    expect((await listStore(store)).unreadable).toEqual([expect.stringContaining(metadata.name)]);
    expect(await shortfallsOf(store, backup)).toEqual([expect.stringContaining(metadata.name)]);
  });

  it('leave out a log that failed its test, even if an older backup reaches it', async () => {
    const store = new Store();
    const { spec } = store.base(0);
    store.base(5, { logTestFailedAt: time(9), logVerifiedUntil: time(6) });
    store.base(10);
    store.log(0, 12);
    expect((await historyOf(store, spec)).gaps).toEqual([{ ...window(6, 10), reason: 'TestFailed' }]);
  });

  it('are restored from an older backup if the newest has failed its test, but a test tries the newest again', async () => {
    const store = new Store();
    const [older, newest] = [store.base(0), store.base(5, { testFailedAt: time(6) })];
    store.log(0, 8);
    for (const at of [undefined, time(7)]) expect(await nameOf(store, 'db', at)).toBe(older.metadata.name);
    expect(await nameOf(store, 'db', undefined, { test: true })).toBe(newest.metadata.name);
  });
});

describe('the summary of a log', () => {
  async function summarized(pieces) {
    const store = new Store();
    const [{ spec }, now] = [store.base(0), Date.parse(time(pieces))];
    store.log(0, pieces);
    const slots = () => SummarySlots.of(store, spec, systemRandom);
    const begin = async () => {
      const run = await slots();
      await run.open();
      return run;
    };
    const { summary } = await surveyLog(store, spec, now);
    await (await begin()).close(summary);
    return { store, summary, begin, now, recalled: async () => recall(store, spec, await slots(), now) };
  }

  it('is recalled with the same requests, however long the log is', async () => {
    const costs = [];
    for (const pieces of [10, 1000]) {
      const { store, recalled } = await summarized(pieces);
      const spies = ['list', 'read', 'sizeOf'].map((name) => vi.spyOn(store, name).mock);
      expect((await recalled()).previous.status.log.to).toBe(pieces);
      costs.push([
        ...spies.map(({ calls }) => calls.length),
        ...spies[0].settledResults.map(({ value }) => value.size),
      ]);
    }
    expect(costs[1]).toEqual(costs[0]);
  });

  it.each([
    ['a run was killed', ({ begin }) => begin()],
    [
      'two runs overlapped',
      async ({ begin, summary }) => {
        for (const run of [await begin(), await begin()].reverse()) await run.close(summary);
      },
    ],
    ['a backup did not renew it', ({ store }) => store.base(9)],
    ['the backup failed its test', ({ store }) => store.base(0, { testFailedAt: time(9) })],
    ['the last piece lost its data', ({ store }) => store.files.delete('log.db.a.d.1-10-0000/data')],
  ])('is not used after %s', async (_, disturb) => {
    const scene = await summarized(10);
    await disturb(scene);
    expect(await scene.recalled()).toBeUndefined();
  });

  it('lets a restore notice that the end of the log was deleted', async () => {
    const { store } = await summarized(10);
    const doubts = () => shortfallsOf(store, store.base(0));
    expect(await doubts()).toEqual([]);
    await store.remove('log.db.a.d.1-10-0000', ['backup.yaml', 'data', 'manifests.yaml']);
    expect(await doubts()).toEqual([expect.stringContaining(time(10))]);
  });

  it('gets to a missing piece in turn', async () => {
    const { store, begin, now, recalled } = await summarized(20);
    store.log(20, 22);
    store.files.delete('log.db.a.d.1-11-0000/data');
    for (const end of [21, 22]) {
      const { summary } = await recalled();
      await (await begin()).close(
        withPiece(summary, JSON.parse(store.files.get(`log.db.a.d.1-${end}-0000/backup.yaml`)), now),
      );
    }
    expect(await recalled()).toBeUndefined();
  });
});

describe('a failover', () => {
  const promoted = (from, to, fork) => ({ ...span(from, to), term: 2, termEnds: { 1: fork } });

  /** The old leader ships until minute 10. The new one has its log up to `fork`, and ships from minute 14 on. */
  function failedOver(fork) {
    const store = new Store();
    const base = store.base(0);
    store.log(0, 10);
    let chain = JSON.parse(store.files.get('log.db.a.d.1-10-0000/backup.yaml')).status.chain;
    for (let end = 14; end <= 100; end++) {
      const name = `log.db.a.d.2-${end}-0000`;
      chain = chainAfter(chain, name);
      store.put(name, {
        holdsUntil: time(end),
        log: promoted(end === 14 ? Math.min(fork, 10) : end - 1, end, fork),
        chain,
      });
    }
    return { store, history: () => historyOf(store, base.spec) };
  }
  const gap = (from, until) => ({ ...window(from, until), reason: 'Failover' });

  it('leaves no gap if the new leader has all that is in the store', async () => {
    expect(await failedOver(11).history()).toMatchObject({ windows: [window(0, 100)], gaps: [] });
  });

  it('leaves a gap if it discards shipped writes, until a backup of the new leader', async () => {
    const { store, history } = failedOver(8);
    expect(await history()).toMatchObject({ windows: [window(0, 10), window(14, 100)], gaps: [gap(10, 14)] });
    store.base(13, { log: promoted(13, 13, 8) });
    expect(await history()).toMatchObject({ windows: [window(0, 10), window(13, 100)], gaps: [gap(10, 13)] });
  });

  it('leaves a gap if it discards writes that only a backup has', async () => {
    const { store, history } = failedOver(11);
    store.base(12);
    expect((await history()).gaps).toEqual([gap(10, 14)]);
  });

  it.each([
    ['that discarded shipped writes', promoted(8, 14, 8), 'db-1', 12, `--at ${time(10)}`],
    ['that may have discarded others', promoted(10, 14, 11), 'db-1', 12, 'the leader changed'],
    ['of a database without terms', span(10, 14), 'db-1', 12, 'the leader changed'],
    ['only if there was one', span(10, 14), 'db-0', 12, undefined],
    ['only if the time may be before it', promoted(8, 14, 8), 'db-1', 14, undefined],
  ])('is named by a restore: %s', (_, last, leader, minute, wording) => {
    const saved = (log, member = 'db-0') => ({ spec: { member }, status: { log } });
    const said = leaderChangeIn(saved(span(0, 0)), [saved(span(0, 10)), saved(last, leader)], time(minute))?.text;
    expect(said).toEqual(wording && expect.stringContaining(wording));
  });
});

describe('after a restore', () => {
  const claim = (uid) => ({ inventory: { notSaved: [], claimUids: { data: uid } } });
  const lineage = { restoredAt: time(10), origins: { b: 'a', 'claim-b': 'claim-a' } };

  it.each([
    ['in the same cluster', 'Outdated', {}],
    ['in another cluster', 'SourceMayExist', { cluster: 'two' }],
    ['in another cluster, long ago', 'Outdated', { cluster: 'two', now: 15 * DAY }],
    ['while the source goes on', 'Changed', { cluster: 'two', now: 15 * DAY, later: 12 }],
    ['whose claim was then replaced', 'Changed', { uid: 'claim-c' }],
  ])('%s, an earlier backup is %s', async (_, reason, { cluster = 'one', now = 20, later, uid = 'claim-b' }) => {
    const store = new Store();
    for (const minute of [0, later ?? 0]) store.base(minute, { ...claim('claim-a'), log: undefined });
    const taken = store.base(now, { ...claim(uid), lineage, log: undefined }, { uid: 'b', cluster });
    expect((await listStore(store)).histories).toHaveLength(later ? 2 : 1);
    const { retention } = await prune(store, taken, { keep: 1 }, Date.parse(time(now)));
    expect(retention.backups.at(-1).reason).toBe(reason);
  });

  /** The source ships its log until minute 15, although it was restored in another cluster at minute 10. */
  function forked() {
    const store = new Store();
    const [source, restored] = [store.base(0), store.base(12, { lineage }, { uid: 'b', cluster: 'two' })];
    store.log(0, 15);
    const chosen = (cluster, at?, choice = {}) => nameOf(store, 'db', at, choice, async () => cluster);
    return { store, source, restored, chosen };
  }

  it("each cluster takes its own history, and warns of the other's", async () => {
    const { store, source, restored, chosen } = forked();
    for (const [cluster, backup, other] of [
      ['one', source, restored],
      ['two', restored, source],
    ]) {
      expect(await chosen(cluster)).toBe(backup.metadata.name);
      const [doubt] = (await doubtsAbout({ stored: { store, backup } }, {})).alternatives;
      expect(doubt).toContain(`--history ${historyIdOf(other)}`);
      expect(await chosen(cluster, undefined, { history: historyIdOf(other) })).toBe(other.metadata.name);
    }
  });

  it('a third cluster must choose, for any time at which both databases ran', async () => {
    const { source, restored, chosen } = forked();
    const both = new RegExp(`--history ${historyIdOf(source)}.*\n.*--history ${historyIdOf(restored)}`);
    for (const at of [undefined, time(11), time(14)]) await expect(chosen('three', at)).rejects.toThrow(both);
    expect(await chosen('three', time(9))).toBe(source.metadata.name);
    expect(await chosen('three', undefined, { test: true })).toBe(source.metadata.name);
  });

  it('a source that was replaced wins in no cluster, until it takes its history back', async () => {
    const { store, source, restored, chosen } = forked();
    for (const [heir, other, minute] of [
      [restored, source, 11],
      [source, restored, 16],
    ]) {
      await takeOver(store, heir.spec, [other], Date.parse(time(minute)));
      for (const cluster of ['one', 'two', 'three']) expect(await chosen(cluster)).toBe(heir.metadata.name);
      expect(await chosen('three', time(9))).toBe(source.metadata.name);
      await checkNotReplaced(store, heir.spec);
      await expect(checkNotReplaced(store, other.spec)).rejects.toThrow('--take-over');
    }
    await expect(chosen('three', time(14))).rejects.toThrow('--history');
  });

  it('a cluster whose database was replaced does not fall back to an earlier one that it had', async () => {
    const { store, source, restored, chosen } = forked();
    store.base(8, {}, { uid: 'seed', cluster: 'two' });
    await takeOver(store, source.spec, [restored], Date.parse(time(16)));
    expect(await chosen('two')).toBe(source.metadata.name);
  });

  it('a restore in place changes nothing about which cluster may write', async () => {
    const { store, source, restored } = forked();
    await takeOver(store, restored.spec, [source], Date.parse(time(11)));
    const check = (cluster) => checkNotReplaced(store, { statefulSet: 'db', uid: 'c' }, { namespace: 'shop', cluster });
    await expect(check('one')).rejects.toThrow('--take-over');
    await check('two');
  });

  it('a source that was restored in place before its standby took over is held, and one restored since is not', async () => {
    const { store, source } = forked();
    const fork = { uid: source.spec.uid, term: 1, to: 10, holdsUntil: time(10) };
    const claim = { from: source.spec.uid, by: 'standby', time: time(20), fork };
    store.files.set('takeover.db.1.claim/backup.yaml', Buffer.from(JSON.stringify(claim)));
    const held = (minute) =>
      checkNotReplaced(
        store,
        { statefulSet: 'db', uid: 'c' },
        { namespace: 'shop', cluster: 'one', createdAt: time(minute) },
      ).catch(({ replaced }) => replaced?.uid ?? 'only refused');
    expect([await held(19), await held(21)]).toEqual(['c', 'only refused']);
  });

  it('a source whose replacement has no backup is restored, unless it wrote afterwards', async () => {
    const store = new Store();
    const source = store.base(0);
    await takeOver(store, { statefulSet: 'db', uid: 'b' }, [source], Date.parse(time(10)));
    expect(await nameOf(store, 'db')).toBe(source.metadata.name);
    store.log(0, 15);
    await expect(nameOf(store, 'db')).rejects.toThrow(`replaced at ${time(10)}`);
  });

  it.each([
    ['an empty one', 0, 'two', undefined, 'refused'],
    ['a grown one', 90, 'two', undefined, 'new'],
    ['a grown one in another cluster', 90, 'three', undefined, 'refused'],
    ['an empty one that is being replaced', 0, 'two', 'b', 'lost'],
    ['a grown one that is being replaced', 90, 'two', 'b', 'refused'],
  ])('a lost database and %s', async (_, total, cluster, replacing, expected) => {
    const store = new Store();
    const lost = store.base(0, { contents: { total: 100 } });
    store.base(20, { contents: { total } }, { uid: 'b', cluster: 'two' });
    const outcome = nameOf(store, 'db', undefined, { replacing }, async () => cluster).then(
      (name) => (name === lost.metadata.name ? 'lost' : 'new'),
      ({ message }) => message.match(/--history/g).length === 2 && 'refused',
    );
    expect(await outcome).toBe(expected);
  });

  it('a later restore settles the choice', async () => {
    const { store, chosen } = forked();
    const again = { restoredAt: time(20), origins: { c: 'a' } };
    const { metadata } = store.base(21, { lineage: again }, { uid: 'c', cluster: 'three' });
    expect(await chosen('four')).toBe(metadata.name);
  });

  it('a copied annotation gives another workload no lineage', () => {
    const of = (uid) =>
      lineageOf({ metadata: { uid, annotations: { 'perdure.dev/lineage': JSON.stringify(lineage) } } });
    expect([of('b'), of('c')]).toEqual([lineage, undefined]);
  });
});

describe('after major upgrades', () => {
  const ofId = (identity) => ({ contents: { identity, total: 5 }, log: undefined });
  const first = lineageAfter({
    former: { metadata: { uid: 'a' } },
    uid: 'b',
    changedId: { from: '13', to: '15' },
    time: time(5),
  });
  const former = { metadata: { uid: 'b', annotations: { 'perdure.dev/lineage': JSON.stringify(first) } } };
  const lineage = lineageAfter({ former, uid: 'c', changedId: { from: '15', to: '18' }, time: time(15) });

  it.each([
    ['the converted database', '13', '18', 'Outdated'],
    ['another database', 'other', '18', 'Changed'],
    ['a database that has been replaced since', '13', 'empty', 'Changed'],
  ])('retention judges a backup of %s', async (_, before, now, reason) => {
    const store = new Store();
    store.base(0, ofId(before));
    const taken = store.base(20, { ...ofId(now), lineage }, { uid: 'c' });
    const { retention } = await prune(store, taken, { keep: 1 }, Date.parse(time(20)));
    expect(retention.backups.map((each) => each.reason)).toEqual([reason]);
  });

  it('the earlier backups are no rivals in a recovered cluster', async () => {
    const store = new Store();
    store.base(0, ofId('13'));
    store.base(20, { ...ofId('18'), lineage }, { uid: 'c' });
    const recovered = { restoredAt: time(25), origins: { d: lineage.origins.c } };
    const backup = store.base(30, { ...ofId('18'), lineage: recovered }, { uid: 'd', cluster: 'two' });
    expect(await nameOf(store, 'db', undefined, {}, async () => 'three')).toBe(backup.metadata.name);
    expect((await doubtsAbout({ stored: { store, backup } }, {}, time(30))).alternatives).toEqual([]);
  });
});

describe('the manifests of a restore', () => {
  const saved = (minute, mountPath = '/data') => {
    const containers = [{ volumeMounts: [{ name: 'data', mountPath }] }];
    const inventory = { locations: [{ volume: 'data' }], claimSizes: { data: '1Gi' } };
    const status = { holdsUntil: time(minute), manifestsSha256: 's', inventory, claimSizes: { data: `${minute}Gi` } };
    const spec = { template: { spec: { containers } } };
    const manifests = ['Secret', 'StatefulSet'].map((kind) => ({ kind, metadata: { name: 'db' }, spec, minute }));
    return { backup: { spec: {}, status }, manifests };
  };

  it.each([
    ['of the last piece', saved(0), saved(2), undefined, [2, 2]],
    ['from before the time', saved(0), saved(3), time(2), [1, 1]],
    ['with a workload that mounts the data as the backup did', saved(0), saved(2, '/moved'), undefined, [2, 1]],
    ['that the user has edited', { ...saved(0), isEdited: true }, saved(2), undefined, [0, 0]],
  ])('are those %s', (_, base, last, at, minutes) => {
    expect(withManifestsAt(base, [saved(1), last], at).manifests.map(({ minute }) => minute)).toEqual(minutes);
  });

  it('have the size to which a claim has grown', () => {
    expect(withManifestsAt(saved(0), [saved(5)]).backup.status.inventory.claimSizes).toEqual({ data: '5Gi' });
  });
});

it('measures a database unasked only while it is known to be small', () => {
  const at = (minute, total) => ({
    status: { holdsUntil: time(minute), bytes: 1, contents: total && { total, objectCount: 1 } },
  });
  expect([undefined, at(0), at(2, 9), at(2, 1e6), at(2)].map((last) => isSmall(at(1, 9), last))).toEqual([
    true,
    true,
    true,
    false,
    false,
  ]);
  expect(isSmall(at(1), undefined)).toBe(false);
});

it('pauses a replay neither within the backup nor after writes that a failover discarded', () => {
  const pieces = [span(0, 1), span(1, 3), span(3, 6), { ...span(5, 8), term: 2, termEnds: { 1: 5 } }].map((each) => ({
    ...each,
    bytes: 10,
  }));
  expect([1, 30, 40, Number.NaN].map((bytes) => batchOf(span(0, 2), pieces, bytes))).toEqual([2, 2, 4, 4]);
  expect(batchOf(span(0, 2), pieces.slice(2), 1)).toBe(2);
});

import { Readable } from 'node:stream';
import { describe, expect, it } from 'vitest';
import { systemClock } from '../../src/base/clock.ts';
import { systemRandom } from '../../src/base/random.ts';
import { rfc3339 } from '../../src/base/time.ts';
import { adviceAfterLoss, storeAsOf } from '../../src/operations/backup/as-of.ts';
import { describedIn, nameAt } from '../../src/operations/backup/description.ts';
import { takeOver, takeoversIn } from '../../src/operations/backup/history/takeovers.ts';
import { recordTest } from '../../src/operations/backup/restore/execution.ts';
import { findBackup } from '../../src/operations/backup/restore/find.ts';
import { whileReading } from '../../src/operations/backup/retention/markers.ts';
import { retentionWarnings } from '../../src/operations/backup/retention/messages.ts';
import { prune } from '../../src/operations/backup/retention/prune.ts';
import { openBackup } from '../../src/operations/backup/stored.ts';
import { DirectoryStore } from '../../src/operations/backup/stores/directory-store.ts';
import { ObjectStore } from '../../src/operations/backup/stores/object-store.ts';
import { AccessDenied } from '../../src/operations/backup/stores/store.ts';
import { lastWriteOf } from '../../src/operations/protect/source-silence.ts';
import { memoryBucket } from '../rig/clouds/memory-bucket.ts';

const DAY = 86_400_000;
const timeOn = (day: number) => Date.UTC(2026, 0, 0) + day * DAY;
const nameOn = (day: number) => nameAt('db', rfc3339(timeOn(day)));
const addressOn = (day: number) => `gs://b/p/${nameOn(day)}`;

function setUp(lockDays: number, Refusal?) {
  const today = { day: 1 };
  const clock = { ...systemClock, now: () => timeOn(today.day) };
  const { bucket, refused } = memoryBucket(clock.now, lockDays * DAY, Refusal);
  /** Each command has a store of its own. */
  const open = () => new ObjectStore(bucket, 'p', clock);
  async function save(day: number, { name = nameOn(day), uid = 'u' } = {}) {
    today.day = day;
    const status = { holdsUntil: rfc3339(clock.now()), bytes: 1, source: { bytes: 1 }, readBack: true };
    const backup = {
      apiVersion: 'perdure.dev/v1alpha1',
      kind: 'Backup',
      metadata: { name, namespace: 'shop' },
      spec: { statefulSet: 'db', uid },
      status,
    };
    const draft = await open().begin(name);
    for (const file of ['data', 'manifests.yaml']) await draft.write(file, Readable.from([Buffer.from('\n')]));
    await draft.finish(JSON.stringify(backup));
    return backup;
  }
  return {
    ...{ today, open, save, refused },
    context: { clock, random: systemRandom, warn: expect.unreachable },
    backUp: async (day: number, rules = {}) => prune(open(), await save(day), { keep: 1, ...rules }, clock.now()),
    names: async (prefix: string) => [...(await open().list(prefix)).keys()],
    stored: (day: number) => openBackup(open(), nameOn(day), undefined),
  };
}

describe('a bucket that locks objects for ten days', () => {
  it('keeps outdated backups and their log until then, without trying every piece', async () => {
    const { save, backUp, refused, names } = setUp(10);
    await save(1);
    for (let to = 1; to <= 20; to++) await save(2, { name: `log.db.u.d.1-${to}-abcd` });
    const early = await backUp(5);
    expect(early).toMatchObject({ deleted: [], locked: [addressOn(1)], deletedLogPieces: 0, lockedLogPieces: 20 });
    expect([retentionWarnings(early.retention), refused.length]).toEqual([[], 6]);
    expect(await backUp(12)).toMatchObject({ deleted: [addressOn(1)], locked: [addressOn(5)], deletedLogPieces: 20 });
    expect(await names('')).toEqual([5, 12].map(nameOn));
  });

  it('keeps the parts of a locked backup, although they are older', async () => {
    const { save, backUp, names } = setUp(10);
    await save(1, { name: `${nameOn(2)}.sts.db` });
    await save(2);
    await backUp(11);
    expect(await names(nameOn(2))).toHaveLength(2);
    await backUp(12);
    expect(await names(nameOn(2))).toEqual([]);
  });

  it("does not lose track of a former workload's log", async () => {
    const { save, backUp, names } = setUp(10);
    await save(1, { uid: 'old' });
    await save(4, { name: 'log.db.old.d.1-1-abcd' });
    await backUp(12, { acceptChanges: [nameOn(1)] });
    await backUp(30);
    expect(await names('')).toEqual([nameOn(30)]);
  });

  it('shows the latest test, also after concurrent tests and the end of the lock, and deletes its record later', async () => {
    const { today, save, stored, open, backUp, names } = setUp(10);
    await save(1);
    await Promise.all(['a', 'b'].map(async (verifiedAt) => (await stored(1)).recordTest({ verifiedAt })));
    today.day = 12;
    await (await stored(1)).recordTest({ verifiedAt: undefined, testFailedAt: 'c' });
    const { status } = await describedIn(open(), nameOn(1));
    expect([status.verifiedAt, status.testFailedAt]).toEqual([undefined, 'c']);
    expect((await backUp(13)).deleted).toEqual([addressOn(1)]);
    await expect(stored(1)).rejects.toThrow('is not a backup');
    await backUp(23);
    expect(await names('')).toEqual([nameOn(23)]);
  });

  it('restores a backup whose description was hidden by a later file', async () => {
    const { today, save, open } = setUp(10);
    await save(1);
    today.day = 2;
    await open().replace(nameOn(1), 'backup.yaml', 'overwritten');
    const [backup, asOf] = [{ store: open(), name: 'db' }, '2026-01-01T00:00:00.000Z'];
    await expect(findBackup({ backup })).rejects.toThrow(asOf);
    expect((await findBackup({ backup, asOf })).stored.name).toBe(nameOn(1));
  });

  it('suspends retention only while a restore runs', async () => {
    const { today, context, save, stored, backUp, names } = setUp(10);
    await save(1);
    today.day = 12;
    expect((await whileReading(context, await stored(1), () => backUp(12))).deleted).toEqual([]);
    expect((await backUp(12.001)).deleted).toEqual([addressOn(1)]);
    await backUp(23);
    expect(await names('restoring.')).toEqual([]);
  });
});

it('warns, and keeps the new backup, if the credentials may not delete', async () => {
  const { save, backUp } = setUp(1000, AccessDenied);
  await save(1);
  expect(retentionWarnings((await backUp(2)).retention)).toEqual([expect.stringContaining('may not delete')]);
});

describe('a versioned bucket that was emptied', () => {
  async function emptied() {
    const site = setUp(0);
    for (const day of [1, 2]) await site.backUp(day);
    await site.save(3, { name: 'log.db.u.d.1-1-abcd' });
    site.today.day = 3.5;
    await (await site.open().begin('summary.db.u.1')).finish('{}');
    site.today.day = 4;
    for (const [name, files] of await site.open().list('')) await site.open().remove(name, files);
    const find = (asOf?: string) => findBackup({ backup: { store: site.open(), name: 'db' }, asOf });
    return { ...site, find };
  }

  it('names the time that brings back the last piece of the log', async () => {
    const { find, open } = await emptied();
    await expect(find()).rejects.toThrow('--as-of 2026-01-03T00:00:00.000Z');
    const { store } = (await find('2026-01-03T00:00:00.000Z')).stored;
    expect([...(await store.list('')).keys()]).toEqual([nameOn(2), 'log.db.u.d.1-1-abcd']);
    expect((await find('2026-01-01 12:00+02')).stored.name).toBe(nameOn(1));
    await expect(find('2026-01-04T00:00:00Z')).rejects.toThrow('has no version from');
    expect(await adviceAfterLoss(open())).toContain('2026-01-03T00:');
    expect(await adviceAfterLoss(open(), 'other')).toBeUndefined();
  });

  it('still shows a source that writes, and a later takeover', async () => {
    const { find, save, open } = await emptied();
    await takeOver(open(), { statefulSet: 'db', uid: 'heir' }, [await save(5)], timeOn(6));
    const { stored } = await find('2026-01-03T00:00:00Z');
    expect((await lastWriteOf(stored)).time).toBe(timeOn(5));
    expect(await takeoversIn(stored.store, 'db')).toMatchObject([{ by: 'heir' }]);
  });

  it('is not changed by a test of its past', async () => {
    const { find, context, names } = await emptied();
    const { stored } = await find('2026-01-03T00:00:00Z');
    await whileReading(context, stored, () => recordTest(context, stored, { verifiedAt: 'a' }));
    expect(await names('')).toEqual([]);
  });

  it('is the only kind of store with a past', () => {
    expect(() => storeAsOf(new DirectoryStore('/a'), '2026-01-03T00:00:00Z')).toThrow('use --at');
    expect(() => storeAsOf(setUp(0).open(), 'yesterday')).toThrow('--as-of must be a time');
  });
});

// While a restore reads a backup, it keeps a marker in the backup store. Retention postpones its deletions when it sees
// the marker, even from another host. The marker's name holds the workload and the expiry time.
import { Readable } from 'node:stream';
import { nameSuffix } from '../../../base/random.ts';
import type { Context } from '../../base/context.ts';
import { driverFile, ENTRY } from '../description.ts';
import type { StoredBackup } from '../stored.ts';
import { type Draft, isRefusal, type Listing } from '../stores/store.ts';

export const MARKER_PREFIX = 'restoring.';
const MARKER = /^restoring\.(.+)\.until-(\d+)-\w+(\.part)?$/;
/** Ends a marker that the store does not allow to be deleted. */
const ENDED = driverFile('ended');
const LIFETIME_MS = 30 * 60_000;
const RENEW_MS = 10 * 60_000;

export const markersIn = (listing: Listing) =>
  [...listing].flatMap(([name, files]) => {
    const [, subject, seconds] = MARKER.exec(name) ?? [];
    return subject === undefined
      ? []
      : { name, subject, expiresAt: files.includes(ENDED) ? 0 : Number(seconds) * 1000 };
  });

/**
 * Runs `work` while retention is suspended for this backup's workload. If the marker cannot be written to the store,
 * `work` still runs, after a warning.
 */
export async function whileReading<T>(
  { clock, random, warn }: Pick<Context, 'clock' | 'random' | 'warn'>,
  { store, backup }: Pick<StoredBackup, 'store' | 'backup'>,
  work: () => Promise<T>,
): Promise<T> {
  const subject = ENTRY.exec(backup.metadata.name)?.[1] ?? backup.spec.statefulSet;
  // Store each marker as a draft that is never finished. No version of Perdure lists drafts as backups.
  const drafts: Draft[] = [];
  const mark = async (): Promise<void> => {
    const until = Math.ceil((clock.now() + LIFETIME_MS) / 1000);
    try {
      const draft = await store.begin(`${MARKER_PREFIX}${subject}.until-${until}-${nameSuffix(random)}`);
      drafts.push(draft);
      await draft.write('data', Readable.from([Buffer.from(`${backup.metadata.name}\n`)]));
    } catch {
      warn('fallback', `${store.address('')} cannot be written, so retention will not wait for this restore`);
    }
  };
  let marking = mark();
  await marking;
  const renew = (): void => {
    marking = marking.then(mark);
    timer = clock.setTimer(RENEW_MS, renew);
  };
  let timer = clock.setTimer(RENEW_MS, renew);
  try {
    return await work();
  } finally {
    timer.cancel();
    await marking;
    // A marker that can be neither removed nor ended expires by itself.
    for (const draft of drafts)
      await draft
        .discard()
        .catch((error: unknown) =>
          isRefusal(error) ? draft.write(ENDED, Readable.from([Buffer.from('\n')])) : undefined,
        )
        .catch(() => {});
  }
}

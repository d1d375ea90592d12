// Getting new manifests right can take several rehearsals. They share one backup while the source is configured as it was.

import { sha256Hex } from '../../../base/hash.ts';
import { parseTime, rfc3339 } from '../../../base/time.ts';
import { CONFIG_MAPS, SECRETS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { nullIfMissing } from '../../base/reads.ts';
import { type Rehearsed, readLedger, updateLedger } from '../../custody/ledger.ts';
import { namesNeeded } from '../../workload/references.ts';
import { backupIn } from '../change-record.ts';
import { planTest } from '../upgrade/rehearse.ts';
import type { MigrationRun } from './options.ts';
import type { Source } from './source.ts';

/** A rehearsal on older data would say too little about the present data. */
const REUSABLE_MS = 6 * 3_600_000;

export function isReusable(rehearsed: Rehearsed, circumstances: string, now: number): boolean {
  const ageMs = now - parseTime(rehearsed.takenAt);
  return rehearsed.circumstances === circumstances && ageMs >= 0 && ageMs < REUSABLE_MS;
}

async function circumstancesOf(
  { context, options }: MigrationRun,
  { set, claim, description }: Source,
): Promise<string> {
  const { namespace, store, keyFile } = options;
  const { secrets, configMaps } = namesNeeded(set);
  const objects = await Promise.all([
    ...[...secrets].map((name) => context.client.get<KubeObject>({ ...SECRETS, namespace }, name).catch(nullIfMissing)),
    ...[...configMaps].map((name) =>
      context.client.get<KubeObject>({ ...CONFIG_MAPS, namespace }, name).catch(nullIfMissing),
    ),
  ]);
  const facts = [
    typeof store === 'object' ? store.address('') : store,
    keyFile !== undefined,
    set.metadata.uid,
    set.spec.template,
    claim.metadata.uid,
    objects.map((each) => each?.metadata.resourceVersion),
    description.version,
    [...description.holds].sort(),
    [...description.setting].sort(),
  ];
  return sha256Hex(JSON.stringify(facts)).slice(0, 16);
}

/** The backup of an earlier rehearsal, if this one can use it too. A dry run does not open the store. */
export async function earlierBackup(run: MigrationRun, source: Source): Promise<Rehearsed | undefined> {
  const { context, options } = run;
  const { rehearsed } = await readLedger(context, options);
  if (rehearsed === undefined || options.newBackup) return undefined;
  if (!isReusable(rehearsed, await circumstancesOf(run, source), context.clock.now())) return undefined;
  if (options.dryRun) return rehearsed;
  // Retention may have deleted it, or it may need another key. A new backup is right in any such case.
  return planTest(run, options, rehearsed.backup).then(
    () => rehearsed,
    () => void context.signal.throwIfAborted(),
  );
}

/** Records the backup that this run has just taken, for the next rehearsal. */
export async function rememberBackup(run: MigrationRun, source: Source): Promise<void> {
  const { context, options, journal } = run;
  const rehearsed: Rehearsed = {
    backup: backupIn(journal.state)!,
    takenAt: rfc3339(context.clock.now()),
    circumstances: await circumstancesOf(run, source),
  };
  await updateLedger(context, options, (ledger) => ({ ...ledger, rehearsed }));
}

export const forgetBackup = ({ context, options }: MigrationRun): Promise<void> =>
  updateLedger(context, options, (ledger) => ({ ...ledger, rehearsed: undefined }));

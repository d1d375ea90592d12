// Judges whether a restarted Redis has loaded the data of its copy, from the facts that copies.sh prints.

import type { LoadedData } from '../../restart/driver.ts';
import type { Info } from '../info.ts';

/** Commands that can remove a key. INFO does not count those that a start replays from a file. */
const REMOVAL = /^cmdstat_[a-z]*(del|unlink|flush|pop|rem|move|trim|expire)/;

/** The start time is derived from two readings in whole seconds. */
const ROUNDING_SECONDS = 2;

const isSet = (facts: Info, name: string): boolean => facts.get(name) === 'yes';

/** NaN if the fact is missing, so that every comparison with it fails. */
const numberOf = (facts: Info, name: string): number => Number.parseInt(facts.get(name) ?? '', 10);

/** NaN before Redis 7. */
const keysLoaded = (facts: Info): number =>
  numberOf(facts, 'rdb_last_load_keys_loaded') + numberOf(facts, 'rdb_last_load_keys_expired');

function compareAppendOnlyFiles(facts: Info): LoadedData['files'] {
  if (isSet(facts, 'shares_file')) return 'kept';
  const wereUnusedAtCopy = isSet(facts, 'manifest_exists') && isSet(facts, 'manifest_older');
  // A later base file is the result of a rewrite, and may be empty because clients have deleted every key.
  const hasFirstFiles = isSet(facts, 'first_increment') && numberOf(facts, 'aof_rewrites') === 0;
  const hasStartedEmpty = isSet(facts, 'copy_exists') && hasFirstFiles && keysLoaded(facts) === 0;
  return wereUnusedAtCopy || hasStartedEmpty ? 'other' : undefined;
}

/** Whether the snapshot on disk is still the one that the server has loaded. Redis 6 does not count its saves. */
function isSnapshotAsLoaded(facts: Info): boolean {
  const startedAt = numberOf(facts, 'now') - numberOf(facts, 'uptime_in_seconds');
  if (numberOf(facts, 'saved_at') < startedAt - ROUNDING_SECONDS) return true;
  const hasSavedOnRequest = facts.has('cmdstat_save') || facts.has('cmdstat_flushall');
  const hasNoBackgroundSave =
    numberOf(facts, 'rdb_last_bgsave_time_sec') === -1 && numberOf(facts, 'rdb_bgsave_in_progress') === 0;
  return !hasSavedOnRequest && hasNoBackgroundSave;
}

/** A master with replicas stores its replication offset in each snapshot, and since Redis 7 reports the one that it has loaded. */
const continuesStream = (facts: Info): boolean =>
  facts.get('master_replid2') === facts.get('copy_master_replid') &&
  numberOf(facts, 'second_repl_offset') > numberOf(facts, 'copy_master_repl_offset');

function compareSnapshots(facts: Info): LoadedData['files'] {
  const newerBySeconds = numberOf(facts, 'saved_at') - numberOf(facts, 'copy_saved_at');
  if (!Number.isNaN(newerBySeconds) && isSnapshotAsLoaded(facts)) return newerBySeconds < 0 ? 'other' : 'kept';
  if (keysLoaded(facts) === 0 || facts.get('source_exists') === 'no') return 'other';
  return continuesStream(facts) ? 'kept' : undefined;
}

function compareFiles(facts: Info): LoadedData['files'] {
  if (isSet(facts, 'evicted_under_lower_limit')) return 'evicted';
  if (isSet(facts, 'confirmed')) return 'kept';
  return isSet(facts, 'appends') ? compareAppendOnlyFiles(facts) : compareSnapshots(facts);
}

const hasLoadedAll = (facts: Info): boolean =>
  isSet(facts, 'appends') ? isSet(facts, 'recorded_ends') : keysLoaded(facts) === numberOf(facts, 'copy_keys');

export function loadedDataOf(facts: Info): LoadedData {
  const files = compareFiles(facts);
  const isKnownLoss = files === 'other' || files === 'evicted';
  const hasRemovals = [...facts.keys()].some((name) => REMOVAL.test(name));
  return {
    source: facts.get('source'),
    files,
    hasRemovalsByClients: !isKnownLoss && hasRemovals && hasLoadedAll(facts),
  };
}

import { expect, it } from 'vitest';
import { loadedDataOf } from './loaded-data.ts';

const EMPTY = { rdb_last_load_keys_loaded: 0, rdb_last_load_keys_expired: 0 };
const SNAPSHOT = { appends: 'no', source_exists: 'yes', now: 1000, uptime_in_seconds: 100, copy_saved_at: 800 };
const RESAVED = { ...SNAPSHOT, saved_at: 950, rdb_last_bgsave_time_sec: 0, rdb_bgsave_in_progress: 0 };
const QUICK_START = { ...RESAVED, saved_at: 900, rdb_last_bgsave_time_sec: -1 };
const STREAM = { ...RESAVED, master_replid2: 'a', copy_master_replid: 'a', copy_master_repl_offset: 50 };
const NEW_LOG = { appends: 'yes', copy_exists: 'yes', first_increment: 'yes', aof_rewrites: 0, ...EMPTY };

it.each([
  ['no facts', {}, undefined],
  ["the copy's snapshot", { ...SNAPSHOT, saved_at: 800 }, 'kept'],
  ['an older snapshot', { ...SNAPSHOT, saved_at: 799 }, 'other'],
  ['no snapshot', { ...SNAPSHOT, saved_at: '', source_exists: 'no' }, 'other'],
  ['a snapshot of the shutdown just before the start', QUICK_START, 'kept'],
  ['a snapshot that a client has asked for', { ...QUICK_START, cmdstat_save: 'calls=1' }, undefined],
  ['a snapshot that the new server has written', RESAVED, undefined],
  ['a snapshot that an empty server has written', { ...RESAVED, ...EMPTY }, 'other'],
  ['a start that was confirmed earlier', { ...RESAVED, confirmed: 'yes' }, 'kept'],
  ['a stream that goes on', { ...STREAM, second_repl_offset: 51 }, 'kept'],
  ['a stream that goes on from an earlier offset', { ...STREAM, second_repl_offset: 50 }, undefined],
  ["the copy's append-only file", { appends: 'yes', shares_file: 'yes' }, 'kept'],
  [
    'append-only files from before the copy',
    { appends: 'yes', manifest_exists: 'yes', manifest_older: 'yes' },
    'other',
  ],
  ['new append-only files', NEW_LOG, 'other'],
  ['rewritten append-only files', { ...NEW_LOG, aof_rewrites: 1 }, undefined],
  ['evictions after a confirmed start', { confirmed: 'yes', evicted_under_lower_limit: 'yes' }, 'evicted'],
])('judges %s', (_, facts, files) => {
  const info = new Map(Object.entries(facts).map(([name, value]) => [name, `${value}`]));
  expect(loadedDataOf(info).files).toBe(files);
});

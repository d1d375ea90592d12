-- Marks the current time in the WAL by committing a transaction that changes no data. Recovery reads times only from
-- commit records, so it can stop at a target time only if a later commit exists. Creating the restore point writes WAL,
-- which makes the commit wait until it is flushed to disk.
set synchronous_commit = local;
select to_char(now() at time zone 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.MS"Z"') as time,
  pg_create_restore_point('perdure') - '0/0' as marked, txid_current() \gset
select json_build_object(
  'database', (select to_hex(system_identifier) from pg_control_system()),
  'time', :'time', 'marked', :marked, 'position', flushed - '0/0', 'term', ('x' || timeline)::bit(32)::int,
  'termEnds', (select coalesce(json_object_agg(line[1], line[2]::pg_lsn - '0/0'), '{}')
    from regexp_matches(pg_read_file('pg_wal/' || timeline || '.history', 0, 100000000, true), '^(\d+)\t(\S+)', 'gn') line),
  'oldest', (select min((('x' || substr(name, 9, 8))::bit(32)::bigint << 32) + ('x' || right(name, 8))::bit(32)::bigint * size)
    from pg_ls_waldir() where name ~ '^[0-9A-F]{24}$'),
  'started', to_char(pg_postmaster_start_time() at time zone 'UTC', 'YYYY-MM-DD"T"HH24:MI:SS.MS"Z"'),
  'keeps', pg_size_bytes(current_setting('wal_keep_size')))
from pg_current_wal_flush_lsn() flushed, left(pg_walfile_name(flushed), 8) timeline;

-- A digest of the last kilobyte of the leader's WAL before the position `at`. Null if that segment is gone.
(select encode(sha256(pg_read_binary_file('pg_wal/' || substr(pg_walfile_name(pg_current_wal_insert_lsn()), 1, 8)
    || upper(lpad(to_hex((at - 1) >> 32), 8, '0') || lpad(to_hex(((at - 1) & 4294967295) / bytes_per_wal_segment), 8, '0')),
    greatest(ends - 1024, 0), least(ends, 1024), true)), 'hex')
  from pg_control_init(), lateral (select (at - 1) % bytes_per_wal_segment + 1) segment (ends))

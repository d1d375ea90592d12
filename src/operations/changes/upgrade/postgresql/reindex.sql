-- Rebuilds the indexes that use a collation, and records the new collation versions. The new image's C library or ICU
-- may sort text differently, which would leave those indexes corrupt.
select format('reindex index %s', indexrelid::regclass) from pg_index join pg_class on pg_class.oid = indexrelid
where relkind = 'i' and indexrelid >= 16384 and exists (
  select from pg_collation where oid = any (indcollation::oid[]) and collname not in ('C', 'POSIX')) \gexec
select format('alter collation %s.%I refresh version', collnamespace::regnamespace, collname) from pg_collation
where oid >= 16384 and collversion <> pg_collation_actual_version(oid) \gexec
select format('alter database %I refresh collation version', datname) from pg_database d
where datname = current_database() and to_json(d) ->> 'datcollversion' is not null \gexec

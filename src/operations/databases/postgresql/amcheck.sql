-- Runs the same checks as pg_amcheck --heapallindexed. The transaction is rolled back, so that the extension is not
-- left installed. Before PostgreSQL 14, amcheck can check only indexes, not tables.
-- https://www.postgresql.org/docs/current/amcheck.html
begin isolation level repeatable read, read write;
set local client_min_messages = error;
set local session_replication_role = replica;
create extension if not exists amcheck;
select set_config('search_path', 'pg_catalog,' || extnamespace::regnamespace, true) as path from pg_extension where extname = 'amcheck' \gset
select count(bt_index_check(c.oid, true)) as indexes
from pg_class c join pg_index i on indexrelid = c.oid
where relkind = 'i' and relam = 403 and relpersistence = 'p' and indisvalid and indisready and indislive \gset
select to_regproc('verify_heapam') is not null as heaps, 0 as tables \gset
\if :heaps
  select count(*) as tables from pg_class where relkind in ('r', 'm', 't') and relam = 2 and relpersistence = 'p' \gset
  do $$
  declare
    relation regclass;
    problem text;
  begin
    for relation in select oid from pg_class where relkind in ('r', 'm', 't') and relam = 2 and relpersistence = 'p' loop
      select format('block %s: %s', blkno, msg) into problem from verify_heapam(relation, on_error_stop => true, check_toast => true);
      if found then raise 'table % in database % is corrupt, %', relation, current_database(), problem; end if;
    end loop;
  end $$;
\endif
-- Count each table's rows twice: with a sequential scan, and with an index scan. If a table's file was truncated or
-- zeroed, the lost rows are still in the index. amcheck does not detect that.
set local enable_bitmapscan = off;
set local max_parallel_workers_per_gather = 0;
select count(set_config(name, 'off', true)) as ignored from pg_settings where name = 'jit' \gset
do $$
declare
  relation regclass;
  in_table bigint;
  in_index bigint;
begin
  for relation in select oid from pg_class where oid >= 16384 and relkind = 'r' and relpersistence = 'p' and relhasindex loop
    set local enable_seqscan = on; set local enable_indexscan = off;
    execute format('select count(*) from only %s', relation) into in_table;
    set local enable_seqscan = off; set local enable_indexscan = on;
    execute format('select count(*) from only %s', relation) into in_index;
    if in_table <> in_index then
      raise 'table % in database % is corrupt: it has % rows, and its index %', relation, current_database(), in_table, in_index;
    end if;
  end loop;
end $$;
rollback;
\echo :indexes :tables

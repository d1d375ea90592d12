-- The checks of pg_amcheck --heapallindexed, in a transaction that is rolled back, so that the extension is not left installed.
-- Before version 14 amcheck checks no tables. https://www.postgresql.org/docs/current/amcheck.html
begin read write;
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
rollback;
\echo :indexes :tables

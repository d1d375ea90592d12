-- Runs the same checks as pg_amcheck --heapallindexed. The transaction is rolled back, so that the extension is not
-- left installed. Before PostgreSQL 14, amcheck can check only indexes, not tables.
-- https://www.postgresql.org/docs/current/amcheck.html
-- Prints a row "unchecked" for each relation that a check could not examine, and then the numbers of indexes and tables.
begin isolation level repeatable read, read write;
set local client_min_messages = error;
set local session_replication_role = replica;
set local perdure.schemas = :'schemas';
set local enable_bitmapscan = off;
set local lock_timeout = '5s';
select count(set_config(name, '0', true)) as ignored from pg_settings where name = 'jit' \gset
create extension if not exists amcheck;
do $$
declare
  amcheck text := (select extnamespace::regnamespace from pg_extension where extname = 'amcheck');
  item record;
  problem text;
  in_table bigint;
  in_index bigint;
  unchecked text[] := '{}';
  checked text[] := '{}';
begin
  for item in
    select kind, c.oid, c.oid::regclass::text as name, statement, indexprs is not null or indpred is not null as runs_code,
      format('pg_catalog,%s,%s', relnamespace::regnamespace, current_setting('perdure.schemas')) as path
    from pg_class c left join pg_index on indexrelid = c.oid, lateral (
      select 'index', format('select %s.bt_index_check(%s::regclass, true)', amcheck, c.oid)
      where relkind = 'i' and relam = 403 and indisvalid and indisready and indislive
      union all
      select 'table', format('select ''block '' || blkno::text || '': '' || msg from %s.verify_heapam(%s::regclass, on_error_stop => true, check_toast => true)', amcheck, c.oid)
      where relkind in ('r', 'm', 't') and relam = 2 and to_regproc(amcheck || '.verify_heapam') is not null
      union all
      select 'rows', format('select pg_catalog.count(*) from only %s', c.oid::regclass)
      where c.oid >= 16384 and relkind = 'r' and relhasindex) checks (kind, statement)
    where relpersistence = 'p' order by kind = 'rows', kind
  loop
    begin
      if item.runs_code or item.kind = 'rows' then perform set_config('search_path', item.path, true); end if;
      if item.kind = 'rows' then
        -- Count the rows twice: with a sequential scan, and with an index scan. If a table's file was truncated or zeroed,
        -- the lost rows are still in the index. amcheck does not detect that.
        set local enable_seqscan = on; set local enable_indexscan = off;
        execute item.statement into in_table;
        set local enable_seqscan = off; set local enable_indexscan = on;
        execute item.statement into in_index;
        if in_table <> in_index then raise data_corrupted using message = pg_catalog.format('it has %s rows, and its index %s', in_table, in_index); end if;
      else
        execute item.statement into problem;
        if problem <> '' then raise data_corrupted using message = problem; end if;
      end if;
      -- Roll this block back, which restores the settings and releases the locks. The lock table may be too small for all.
      raise sqlstate 'PD000';
    exception
      when sqlstate 'PD000' then checked := checked || item.kind;
      when others then
        -- A minor release has stopped deduplicating the index's type. amcheck then rejects every older index without reading it.
        if sqlerrm like '%incorrectly indicates that deduplication is safe' then
          problem := 'an earlier release of PostgreSQL built it, and this one asks you to REINDEX it';
        -- Internal and I/O errors are signs of corruption too, unless they may come from a user's function, or a client has
        -- dropped the relation.
        elsif sqlstate in ('XX001', 'XX002') or sqlstate ~ '^(XX|58)' and not item.runs_code and pg_relation_filenode(item.oid) is not null then
          raise data_corrupted using message = format('%s in database %s is corrupt: %s', item.name, current_database(), sqlerrm);
        else
          problem := sqlerrm;
        end if;
        -- A prepared transaction keeps its locks in a restored server. All waits together take about ten seconds.
        perform set_config(name, greatest(1, setting::int / 2)::text, true) from pg_settings where name = 'lock_timeout' and sqlstate = '55P03';
        unchecked := unchecked || regexp_replace(format('%I.%s (%s)', current_database(), item.name, problem), '[[:cntrl:]]', ' ', 'g');
    end;
  end loop;
  perform set_config('perdure.unchecked', unchecked::text, true), set_config('perdure.checked',
    format('%s %s', cardinality(array_positions(checked, 'index')), cardinality(array_positions(checked, 'table'))), true);
end $$;
select distinct 'unchecked', unnest(current_setting('perdure.unchecked')::text[]);
select current_setting('perdure.checked');
rollback;

-- Counts the rows that a restore must contain. This script runs after the backup has copied the data.
-- The variable :before holds a transaction snapshot taken before the copy began. If a row is older than that snapshot
-- and is still visible, it existed during the whole copy. It must then be in the backup, despite concurrent writes.
set lock_timeout = :lock_ms;
select case :'before' when '' then 'true' else format(
  '(age(%%1$s.xmin) not between 0 and age(%L::xid) or txid_current_snapshot()::text = %L)',
  nullif(split_part(:'before', ':', 1), '')::bigint % 4294967296, :'before') end as old \gset
select format('select regexp_replace(quote_ident(datname), ''[[:cntrl:]]'', ''?'', ''g'') from pg_database d
  where datname = current_database() and %s', format(:'old', 'd')) \gexec
select format('select coalesce(array_agg(c.oid), ''{}'') as tables from pg_class c join pg_namespace n on n.oid = relnamespace, pg_database d
  where datname = current_database() and c.oid >= 16384 and relkind in (''r'', ''m'') and relpersistence = ''p'' and relispopulated
  and %s and %s and %s', format(:'old', 'c'), format(:'old', 'n'), format(:'old', 'd')) as listing \gset
:listing \gset
-- The checksum hashes the text form of the rows that are older than :before. It is omitted if a catalog change, such as
-- a renamed enum value, may have changed that text. It is also omitted for a table with a row that may exceed 4 MiB,
-- because the server needs several times a row's size to make that text. Such a row is never read.
set timezone = 'UTC'; set datestyle = 'ISO'; set intervalstyle = 'postgres'; set extra_float_digits = 3; set bytea_output = 'hex'; set lc_monetary = 'C';
select array(select typrelid from pg_type, unnest(array[oid, typarray]) used where :'checksums' = 'true' and typrelid <> 0
  and used in (select refobjid from pg_depend where deptype = 'n')) as composites \gset
select case :'checksums' when 'true' then format('case when not exists (select from pg_enum e where not %s) and not exists (
    select from pg_attribute a left join pg_type y on y.oid = atttypid
    where attrelid = any (%%1$s::oid operator(pg_catalog.||) %L::oid[])
    and (not %s or typname ~ ''^_?(reg|aclitem)''::text and %L not in ('''', txid_current_snapshot()::text)))
    and bool_and(%%2$s) is not false
  then coalesce(sum(hashtextextended(row(t.*)::text collate "C", 0::bigint)) filter (where %%2$s and %s), 0) end',
  format(:'old', 'e'), :'composites', format(:'old', 'a'), :'before', format(:'old', 't')) else 'null' end as checksum \gset
-- Each table is first listed as unread, and a later row replaces that. A table with index expressions gets a second
-- attempt with the search path of schemas.sql. That path cannot come first, because it changes the text of reg* values.
set perdure.counted = '';
set perdure.reading = '';
select $$select greatest(1, (1000 * extract(epoch from current_setting('lock_timeout')::interval))::int
  / case current_setting('perdure.reading') when current_setting('perdure.counted') then 1 else 2 end)$$ as lock_ms_left \gset
select format('select %L, ''-'', 0, ''unread''', name),
  format('do $$ begin perform set_config(''lock_timeout'', (%s)::text, false); perform set_config(''perdure.reading'', %L, false); end $$',
    :'lock_ms_left', relation::oid),
  format('set perdure.counted = %L; %s', relation::oid, counting),
  case when exists (select from pg_index where indrelid = relation and (indexprs is not null or indpred is not null))
    or exists (select from pg_statistic_ext where stxrelid = relation)
  then format('set local search_path = pg_catalog, %s, %s; %s where %s having %4$s; set perdure.counted = %L', relnamespace::regnamespace, :'schemas', counting,
    format('pg_catalog.current_setting(''perdure.counted'') <> %L', relation::oid), relation::oid) end
from unnest(:'tables'::regclass[]) relation join pg_class c on c.oid = relation,
  regexp_replace(format('%I.%s', current_database(), relation), '[[:cntrl:]]', '?', 'g') name,
  -- A failover manager's tables change in a restored server, even without clients.
  lateral (select relation::text = any (:'managed'::text[]) as managed) m,
  lateral (@small@) s,
  format('select %L, count(*), count(*) filter (where %s), case txid_current_snapshot()::text when %L then ''exact'' end, %s from only %s t',
    name, format(:'old', 't'),
    case when not managed then :'before' end,
    case when managed then 'null' else format(:'checksum', relation::oid, small) end, relation) counting \gexec
:lock_ms_left;

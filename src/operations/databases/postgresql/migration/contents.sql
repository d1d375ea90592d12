-- Prints counts and checksums that a dump and a new major version both preserve. :label names the database.
set timezone = 'UTC'; set datestyle = 'ISO'; set intervalstyle = 'postgres'; set extra_float_digits = 3; set bytea_output = 'hex'; set lc_monetary = 'C';
set client_encoding = 'UTF8';
-- A dump may reorder inherited columns, and has only the user's rows of an extension's table.
select format('set local search_path = pg_catalog, %s; select %L, %L, pg_catalog.count(*),
    pg_catalog.sum(pg_catalog.hashtextextended(row(%s)::text collate "C", 0::bigint)) from only %s t %s',
  case when exists (select from pg_index where indrelid = c.oid and (indexprs is not null or indpred is not null)) then :'schemas' else 'pg_temp' end,
  case relkind when 'm' then 'derived' else 'holds' end,
  regexp_replace(format('%s %s.%s', case relkind when 'm' then 'materialized view' else 'table' end, :'label', c.oid::regclass), '[[:cntrl:]]', '?', 'g'),
  (select string_agg(format('t.%I', attname), ',' order by attname) from pg_attribute where attrelid = c.oid and attnum > 0 and not attisdropped
    and coalesce(to_json(pg_attribute) ->> 'attgenerated', '') = ''),
  c.oid::regclass, extcondition[array_position(extconfig, c.oid)])
from pg_class c
left join pg_depend d on classid = 'pg_class'::regclass and objid = c.oid and deptype = 'e'
left join pg_extension e on e.oid = refobjid
where c.oid >= 16384 and relkind in ('r', 'm') and relispopulated and relpersistence <> 't' and (e.oid is null or c.oid = any (extconfig)) \gexec
select format('select ''holds'', %L, last_value, is_called from %s', regexp_replace(format('sequence %s.%s', :'label', oid::regclass), '[[:cntrl:]]', '?', 'g'), oid::regclass)
from pg_class c where relkind = 'S' and relpersistence <> 't' and not exists (select from pg_depend where objid = c.oid and deptype = 'e') \gexec
select 'holds', 'the large objects of ' || :'label', (select count(*) from pg_largeobject_metadata),
  sum(hashtextextended(concat_ws(' ', loid, pageno, md5(btrim(data, '\x00'))), 0)) from pg_largeobject where btrim(data, '\x00') <> '';

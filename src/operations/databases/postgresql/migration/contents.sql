-- Prints counts and checksums that a dump and a new major version both preserve. :label names the database.
-- Every table gets a row. :of_extension is the kind of row for what an extension owns and does not register for dumps.
set timezone = 'UTC'; set datestyle = 'ISO'; set intervalstyle = 'postgres'; set extra_float_digits = 3; set bytea_output = 'hex'; set lc_monetary = 'C';
set client_encoding = 'UTF8';
-- Values that may be large are hashed first, because the text of a row takes several times their size.
-- The columns are sorted, because a dump may reorder inherited ones. If an extension's table has a filter for dumps, the
-- extension recreates the other rows.
select format('set local search_path = pg_catalog, %s; select %L, %L, pg_catalog.count(*),
    pg_catalog.sum(pg_catalog.hashtextextended(row(%s)::text collate "C", 0::bigint)) from only %s %s',
  case when exists (select from pg_index where indrelid = c.oid and (indexprs is not null or indpred is not null)) then :'schemas' else 'pg_temp' end,
  kind,
  regexp_replace(format('%s %s.%s%s', case relkind when 'm' then 'materialized view' when 'S' then 'sequence' else 'table' end,
    :'label', c.oid::regclass, ' of extension ' || extname), '[[:cntrl:]]', '?', 'g'),
  case relkind when 'S' then 'last_value, is_called' else (select string_agg(format(case
      when atttypid = 'bytea'::regtype then 'pg_catalog.md5(%I)' when atttypid = any ('{text,varchar,json,jsonb}'::regtype[]) then 'pg_catalog.md5(%I::text)'
      else '%I' end, attname), ',' order by attname) from pg_attribute
    where attrelid = c.oid and attnum > 0 and not attisdropped and coalesce(to_json(pg_attribute) ->> 'attgenerated', '') = '') end,
  c.oid::regclass, chosen)
from pg_class c
left join pg_depend d on classid = 'pg_class'::regclass and objid = c.oid and deptype = 'e'
left join pg_extension e on e.oid = refobjid,
  lateral (select extcondition[array_position(extconfig, c.oid)] as filter) f,
  lateral (select case when relkind = 'm' then 'derived' when e.oid is null or filter is not null then 'holds' else :'of_extension' end, filter
    union all select 'derived', '' where filter <> '') wanted (kind, chosen)
where relkind in ('r', 'm', 'S') and relispopulated and relpersistence <> 't'
  and (c.oid >= 16384 or relnamespace::regnamespace::text not in ('pg_catalog', 'information_schema')) \gexec
select 'derived', format('the set of objects in extension %s of %s', extname, :'label'), count(*)
from pg_extension e join pg_depend on refobjid = e.oid and deptype = 'e' and classid <> 'pg_type'::regclass group by extname;
select 'holds', 'the large objects of ' || :'label', (select count(*) from pg_largeobject_metadata),
  sum(hashtextextended(concat_ws(' ', loid, pageno, md5(btrim(data, '\x00'))), 0)) from pg_largeobject where btrim(data, '\x00') <> '';

-- Names the objects that make pg_upgrade refuse an upgrade to the major version :target.
-- Some types store OIDs that an upgrade changes, and version 16 changed how aclitem is stored. That also affects every
-- type that is built from one of them.
with recursive running (major) as (select current_setting('server_version_num')::int / 10000),
parts (whole, part) as (
  select oid, case typtype when 'd' then typbasetype else typelem end from pg_type where typtype in ('b', 'd')
  union all select reltype, atttypid from pg_class c join pg_attribute on attrelid = c.oid where attnum > 0 and not attisdropped and reltype <> 0
  union all select rngtypid, rngsubtype from pg_range),
unstable (type) as (
  select t.oid from pg_type t join pg_namespace n on n.oid = typnamespace, running
  where typtype = 'c' and (t.oid < 16384 or nspname = 'information_schema') or nspname = 'pg_catalog' and (
    typname ~ '^reg(collation|config|dictionary|namespace|oper|operator|proc|procedure)$' or typname = 'aclitem' and major < 16 and :target >= 16)
  union select whole from parts join unstable on part = type)
select format('column %I.%I.%I.%I (type %s)', current_database(), nspname, relname, attname, atttypid::regtype)
  from pg_attribute join unstable on type = atttypid join pg_class c on c.oid = attrelid join pg_namespace n on n.oid = relnamespace
  where relkind in ('r', 'm', 'i') and relpersistence <> 't' and nspname not in ('pg_catalog', 'information_schema')
-- pg_upgrade's checks miss these, and the upgrade then fails while it loads the schema.
union all select format('column %I.%s.%I.%I (generated, unlike its parent)', current_database(), relnamespace::regnamespace, relname, child.attname)
  from pg_inherits join pg_class c on c.oid = inhrelid join pg_attribute child on child.attrelid = inhrelid
    join pg_attribute parent on parent.attrelid = inhparent and parent.attname = child.attname and not parent.attisdropped
  where :target >= 16 and relpersistence <> 't' and child.attnum > 0
    and to_json(child) ->> 'attgenerated' <> '' and to_json(parent) ->> 'attgenerated' = ''
union all select format('postfix operator %s in database %I', oid::regoperator, current_database())
  from pg_operator where oprright = 0 and oid >= 16384
union all select format('encoding conversion %I.%s.%I', current_database(), connamespace::regnamespace, conname)
  from pg_conversion, running where major < 14 and oid >= 16384
union all select format('database %I (ALLOW_CONNECTIONS is %s)', datname, datallowconn::text)
  from pg_database where datallowconn = (datname = 'template0')
union all select format('database %I (its DROP DATABASE was interrupted)', datname) from pg_database where datconnlimit = -2
union all select format('extension %I in database %I (removed in version 17)', extname, current_database())
  from pg_extension where extname in ('adminpack', 'old_snapshot') and :target >= 17
-- A recent one is probably about to be committed.
union all select format('prepared transaction %L', gid) from pg_prepared_xacts where prepared < now() - interval '5 minutes'
order by 1;

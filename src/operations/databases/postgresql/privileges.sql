-- Defines two common table expressions for the current database.
-- `objects` has what can be owned or granted. Its `id` holds while the cluster keeps its system identifier, and its `name`
-- also across a major upgrade. Built-in objects that have never had a GRANT or REVOKE are left out unless asked for.
objects as (
  select db.oid || '/' || class::oid || '/' || o.oid as id,
    encode(convert_to(datname, getdatabaseencoding()), 'hex') || '/' || md5(named.type || ' ' || coalesce(named.identity, '')) as name,
    class, o.oid, owner, coalesce(acl, acldefault(kind::"char", owner)) as acl, target, named.type, named.identity
  from (
    select tableoid::regclass as class, oid, relowner as owner, relacl as acl, case relkind when 'S' then 's' else 'r' end as kind, 'table' as target
      from pg_class where relkind in ('r', 'p', 'v', 'm', 'S', 'f') and relpersistence <> 't'
    union all select tableoid, oid, proowner, proacl, 'f', 'routine' from pg_proc
    union all select tableoid, oid, nspowner, nspacl, 'n', 'schema' from pg_namespace where nspname !~ '^pg_(toast|temp)'
    union all select tableoid, oid, typowner, typacl, 'T', 'type' from pg_type t
      where typelem = 0 and typtype <> 'm' and not exists (select from pg_class c where c.oid = typrelid and relkind <> 'c')
    union all select tableoid, oid, lanowner, lanacl, 'l', 'language' from pg_language
    union all select tableoid, oid, fdwowner, fdwacl, 'F', 'foreign data wrapper' from pg_foreign_data_wrapper
    union all select tableoid, oid, srvowner, srvacl, 'S', 'foreign server' from pg_foreign_server
    union all select 'pg_largeobject', oid, lomowner, lomacl, 'L', 'large object' from pg_largeobject_metadata where lomacl is not null
    union all select tableoid, oid, spcowner, spcacl, 't', 'tablespace' from pg_tablespace
    union all select tableoid, oid, datdba, datacl, 'd', 'database' from pg_database where datname = current_database()
  ) o, pg_identify_object(class, o.oid, 0) named, pg_database db
  where datname = current_database() and (o.oid >= 16384 or acl is not null or @with_built_in@ or kind = 'd')
),
-- `privileges` has a row for each thing that a role may do. `holder` is the role's name in hex, and empty for PUBLIC.
-- `what` has the privilege, * for its grant option, a column's number, and the kind and creator of a default privilege.
privileges as (
  select id, name, coalesce(encode(convert_to(rolname, getdatabaseencoding()), 'hex'), '') as holder, what, nullif(grantor, owner) as grantor
  from (
    select id, name, owner, grantee, grantor, concat_ws('/', privilege_type, option, part, defaults) as what
    from (
      select id, name, owner, acl, '' as part, '/' as defaults, owner as creator from objects
      union all select id, name, owner, attacl, attnum::text, '/', owner
        from objects join pg_attribute on class = 'pg_class'::regclass and attrelid = objects.oid where attacl is not null and not attisdropped
      union all select id, name, defaclrole, defaclacl, '',
          defaclobjtype::text || '/' || encode(convert_to(pg_get_userbyid(defaclrole), getdatabaseencoding()), 'hex'), defaclrole
        from objects join pg_default_acl on case defaclnamespace when 0 then target = 'database' else target = 'schema' and objects.oid = defaclnamespace end
        where target in ('database', 'schema')
    ) lists, aclexplode(nullif(acl, '{}')), unnest(case when is_grantable then array['', '*'] else array[''] end) option
    where grantee <> creator
    union all select id, name, owner, owner, owner, 'OWNER' from objects
  ) granted left join pg_roles on pg_roles.oid = grantee
)

with @privileges@
select 'object', id, name, '', '' from objects
union all
select 'privilege', holder, what, concat_ws(',', id, nullif(holder, '')), concat_ws(',', name, nullif(holder, ''),
  case when split_part(id, '/', 3)::oid < 16384 and split_part(id, '/', 2)::oid in ('pg_class'::regclass, 'pg_proc'::regclass)
    and (holder = '' or holder like '70675f%') then 'version' || current_setting('server_version_num')::int / 10000 end)
from privileges
union all
select 'safeguard', regexp_replace(format('%s %s in %I running with the rights of its caller', type, identity, current_database()), '[[:cntrl:]]', '?', 'g'),
  id, name, 'invoker'
from objects where oid >= 16384 and (
  class = 'pg_proc'::regclass and oid in (select oid from pg_proc where not prosecdef)
  or class = 'pg_class'::regclass and oid in (select oid from pg_class where relkind = 'v' and reloptions::text ~* 'security_invoker=(t|y|on|1)'))
union all
select 'safeguard', regexp_replace(format('other row security on %s in %I', identity, current_database()), '[[:cntrl:]]', '?', 'g'), id, name,
  md5(relforcerowsecurity || coalesce((select string_agg(concat_ws(' ', polcmd, polpermissive, polroles, polqual, polwithcheck), ' ' order by polname)
    from pg_policy where polrelid = objects.oid), ''))
from objects join pg_class on class = 'pg_class'::regclass and pg_class.oid = objects.oid where relrowsecurity;

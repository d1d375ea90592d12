with @privileges@
select 'object', id, name, '', '' from objects
union all
select 'privilege', holder, what, concat_ws(',', id, nullif(holder, '')), concat_ws(',', name, nullif(holder, '')) from privileges
union all
select 'safeguard', regexp_replace(format('other row security on %s in %I', identity, current_database()), '[[:cntrl:]]', '?', 'g'), id, name,
  md5(relforcerowsecurity || coalesce((select string_agg(concat_ws(' ', polcmd, polpermissive, polroles, polqual, polwithcheck), ' ' order by polname)
    from pg_policy where polrelid = objects.oid), ''))
from objects join pg_class on class = 'pg_class'::regclass and pg_class.oid = objects.oid where relrowsecurity;

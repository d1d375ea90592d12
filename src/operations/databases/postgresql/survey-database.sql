select case when relkind = 'f' then 'missing' when (pg_stat_file(pg_relation_filepath(oid), true)).size > 0 then 'volatile' else 'missing' end,
  regexp_replace(format('%s %I.%s', case relkind when 'f' then 'foreign table' when 'S' then 'unlogged sequence' else 'unlogged table' end,
    current_database(), oid::regclass), '[[:cntrl:]]', '?', 'g'),
  case relkind when 'f' then 'its rows are stored elsewhere' when 'S' then 'PostgreSQL resets unlogged sequences during recovery'
    else 'PostgreSQL empties unlogged tables during recovery' end
from pg_class c where relkind = 'f' or relpersistence = 'u' and (relkind = 'r' or relkind = 'S' and not exists (
  select from pg_depend join pg_class t on t.oid = refobjid
  where classid = 'pg_class'::regclass and objid = c.oid and refclassid = classid and t.relpersistence = 'u'))

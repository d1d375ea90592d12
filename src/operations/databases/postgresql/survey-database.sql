select case when relkind = 'f' then 'missing' when (pg_stat_file(pg_relation_filepath(oid), true)).size > 0 then 'volatile' else 'missing' end,
  regexp_replace(format('%s table %I.%s', case relkind when 'f' then 'foreign' else 'unlogged' end, current_database(), oid::regclass), '[[:cntrl:]]', '?', 'g'),
  case relkind when 'f' then 'its rows are stored elsewhere' else 'PostgreSQL empties unlogged tables during recovery' end
from pg_class where relkind = 'f' or relkind = 'r' and relpersistence = 'u'

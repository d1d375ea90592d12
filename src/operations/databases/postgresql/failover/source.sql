-- The connection string that the user's own settings give a standby. If they have overwritten it with a copy of ours,
-- it is that copy without our name.
select given, is_own, sourcefile,
  given || case when given !~ '^postgres(ql)?://' then ' ' when given like '%?%' then '&' else '?' end || 'application_name=' as prefix
from (with files as materialized (select * from pg_file_settings)
  select regexp_replace(setting, '[ ?&]application_name=perdure_\w+$', '') as given,
    setting !~ '[ ?&]application_name=perdure_\w+$' as is_own, sourcefile
  from files where lower(name) = 'primary_conninfo' and (setting <> '' or not exists (select from files where name = 'perdure.detached'))
  order by is_own desc, seqno desc limit 1) s

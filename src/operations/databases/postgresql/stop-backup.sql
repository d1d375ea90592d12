\if :renamed
  select lsn, labelfile from pg_backup_stop(false) \gset
\else
  select lsn, labelfile from pg_stop_backup(false, false) \gset
\endif
select format('%s %s %s %s', substring(:'labelfile' from '\(file (\w{8})'), size,
  div(substring(:'labelfile' from 'START WAL LOCATION: (\S+)')::pg_lsn - '0/0', size), div(:'lsn'::pg_lsn - '0/0' - 1, size)) as segments
from pg_size_bytes(current_setting('wal_segment_size')) size \gset

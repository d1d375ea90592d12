-- A reload also applies the edits that others have made to the configuration, so "unloaded" names an edited file.
select json_build_object(
  'keeps', pg_size_bytes(current_setting('wal_keep_size')),
  'isOnCommandLine', source = 'command line',
  'isAltered', coalesce(sourcefile like '%/postgresql.auto.conf', false),
  'segmentBytes', pg_size_bytes(current_setting('wal_segment_size')),
  'freeBytes', :free,
  'unloaded', (select min(f) from (select sourcefile from pg_file_settings union select current_setting('hba_file')
      union select current_setting('ident_file')) files (f)
    where (pg_stat_file(f, true)).modification > pg_conf_load_time()))
from pg_settings where name = 'wal_keep_size';

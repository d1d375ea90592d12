-- The session's limits would hide the server's own settings.
reset all;
select json_build_object(
  'settings', array(select format('%s = ''%s''', name, replace(replace(setting, '\', '\\'), '''', ''''''))
    from (select lower(name) as name, setting from pg_file_settings where applied and sourcefile !~ 'postgresql\.auto\.conf$'
      union all select name, current_setting(name) from pg_settings where source = 'command line'
      -- initdb chooses these anew, and they change the results of queries.
      union all select name, setting from pg_settings
      where source = 'default' and name in ('default_text_search_config', 'DateStyle', 'TimeZone')) chosen
    where name !~ '_(file|directory|directories|command|library|libraries|path)$' and setting !~ '[[:cntrl:]]'
      and name !~ '^(ssl|unix_socket|listen_addresses|port|archive_|primary_|recovery_|synchronous_standby|log_destination|logging_collector|dynamic_shared)'),
  'preloaded', current_setting('shared_preload_libraries'),
  'rules', pg_read_file(current_setting('hba_file')),
  'mappings', coalesce(pg_read_file(current_setting('ident_file'), 0, 1000000, true), ''))

-- The files on the leader's volume that configure it, as one line of JSON. Replication does not carry them.
select json_object_agg(path, encode(content, 'base64') order by path)::text || E'\n' from (
  select path, case when path ~ '^(\.\./\.)?\w[\w-]*([./][\w-]+)*$' then pg_read_binary_file(path, 0, 1048576, true) end as content
  from (select distinct replace(file, current_setting('data_directory') || '/', '') as path from (
    select sourcefile from pg_file_settings
    union select current_setting(name) from unnest('{config_file,hba_file,ident_file,ssl_cert_file,ssl_key_file,ssl_ca_file,ssl_crl_file}'::text[]) name
    union select unnest('{postgresql.auto.conf,MARKERS}'::text[])) files (file)) paths) contents
where content is not null

-- The files on the server's volume that configure it, which replication does not carry. Each is a line with its content,
-- a colon, and its path from the data directory. Perdure's own settings, and those of a standby, are left out.
with mounts as materialized (select unnest(MOUNTS) collate "C" as point),
volume as materialized (
  -- Without a mount, the volume is taken to be the data directory's parent.
  select directory, coalesce(nullif(max(point), '/'), regexp_replace(directory, '[^/]+/$', '')) as root
  from concat(current_setting('data_directory'), '/') directory left join mounts on starts_with(directory, point) group by directory),
rules as materialized (
  select current_setting('hba_file') as file
  union select to_jsonb(r) ->> 'file_name' from pg_hba_file_rules r where (select size from pg_stat_file(current_setting('hba_file'), true)) > 0),
named (file) as (
  select sourcefile from pg_file_settings
  union select current_setting(name) from unnest('{config_file,ident_file,ssl_cert_file,ssl_key_file,ssl_ca_file,ssl_crl_file,ssl_dh_params_file}'::text[]) name
  union select name from pg_ls_dir('.') name where name like '%.conf'
  union select unnest('{MARKERS}'::text[])
  union select file from rules
  -- A rule can take its users or databases from a file.
  union select case when list[1] like '/%' then '' else regexp_replace(file, '[^/]+$', '') end || list[1]
    from rules, regexp_matches(encode(pg_read_binary_file(file, 0, 1048576, true), 'escape'), '[ \t,]@([\w./-]+)', 'g') list),
located as materialized (
  select distinct case when starts_with(file, directory) then substr(file, length(directory) + 1)
    else regexp_replace(substr(directory, length(root) + 1), '[^/]+', '..', 'g') || substr(file, length(root) + 1) end collate "C" as path
  from volume, lateral (select regexp_replace(case when file like '/%' then '' else directory end || file, '/[^/]+/\.\./', '/') from named) whole (file)
  where starts_with(file, root) and file !~ '/\.\./|[[:cntrl:]]'
    and not exists (select from mounts where starts_with(file || '/', point) and length(point) > length(root)))
select string_agg(translate(encode(case path when 'postgresql.auto.conf' then decode(regexp_replace(encode(content, 'escape'),
    '^((synchronous_standby_names = ''ANY 1 \(perdure_|wal_keep_size = ''\+|perdure\.|primary_(conninfo|slot_name)\M).*)?\n', '', 'gn'), 'escape')
  else content end, 'base64'), E'\n', '') || ':' || path || E'\n', '' order by path) || E'end\n'
-- An empty marker that belongs to root may be unreadable.
from located, pg_stat_file(path, true) stat, lateral (select case when stat.isdir then null when stat.size = 0 then ''
  else pg_read_binary_file(path, 0, stat.size, true) end offset 0) whole (content)
where content is not null

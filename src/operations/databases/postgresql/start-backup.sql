select current_setting('server_version_num')::int >= 150000 as renamed \gset
\if :renamed
  select pg_backup_start('perdure', true);
\else
  select pg_start_backup('perdure', true, false);
\endif

-- Keeps PostgreSQL in backup mode while restic copies the data files. Perdure's input arrives on descriptor 3.
-- The first line of input ends backup mode. The session then stays open to retain the WAL until Perdure disconnects.
\set tablespaces `echo pg_tblspc/*`
@start@
\echo started
\if `read -r _ <&3 && echo true || echo false`
\else
  \quit
\endif
@stop@
\if `[ "$(echo pg_tblspc/*)" = :'tablespaces' ] && echo true || { echo 'a tablespace was created or dropped during the backup' >&2; echo false; }`
  select format('stopped %s|%s', :'segments', replace(:'labelfile', chr(10), '|'));
  \echo `read -r _ <&3; true`
\endif

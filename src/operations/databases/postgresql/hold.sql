-- Stays in backup mode while something else copies the files, and then keeps the WAL until the client is gone.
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

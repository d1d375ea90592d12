# shellcheck shell=sh disable=SC2154
# This file is prepended to every script that runs in the server's container. It logs in, and changes to the data
# directory.
login "select setting from pg_settings where name = 'data_directory'"
if [ -z "$answer" ]; then
  echo "$PGUSER is not a superuser, and the container has no superuser's password. To add one, see docs/migrate.md#if-postgres-has-no-password" >&2
  exit 1
fi
cd -P "$answer" || exit 1
export PGDATA="$PWD" PGAPPNAME=perdure
export PGOPTIONS="$PGOPTIONS -c statement_timeout=0 -c idle_in_transaction_session_timeout=0 -c search_path=pg_catalog"
sql() { psql -XAtqw -F "$tab" -v ON_ERROR_STOP=1 "$@"; }
# Prints a URI for each database that accepts connections. A connection limit of -2 marks a database that an interrupted
# DROP DATABASE has left unusable.
databases() {
  sql -d postgres -c "select 'postgresql:///' || regexp_replace(encode(convert_to(datname, getdatabaseencoding()), 'hex'), '..', '%\&', 'g')
    from pg_database where datallowconn and datconnlimit <> -2 order by datname"
}
# in_each_database COMMAND...: runs a command with $database set to each of those. One that is dropped meanwhile is skipped.
in_each_database() {
  all=$(databases)
  for database in $all; do
    "$@" || { all=$(databases) && ! printf '%s\n' "$all" | grep -qxF "$database"; } || return
  done
}
# run_sql SCRIPT [OPTION...]: runs a psql script in $database.
run_sql() { script=$1; shift; printf '%s\n' "$script" | sql -d "$database" "$@"; }
# closed_databases COLUMNS: prints COLUMNS for each database that does not accept connections, except for templates.
closed_databases() {
  sql -d postgres -c "select $1 from pg_database, regexp_replace(quote_ident(datname), '[[:cntrl:]]', '?', 'g') name
    where not datallowconn and not datistemplate and datconnlimit <> -2"
}

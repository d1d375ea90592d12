# shellcheck shell=sh disable=SC2154
# This file is prepended to every script that runs in the server's container. It logs in, and changes to the data
# directory.
login 'show data_directory'
cd -P "$answer" || exit 1
export PGDATA="$PWD" PGAPPNAME=perdure
export PGOPTIONS="${PGOPTIONS:-} -c statement_timeout=0 -c idle_in_transaction_session_timeout=0 -c search_path=pg_catalog"
sql() { psql -XAtqw -F "$tab" -v ON_ERROR_STOP=1 "$@"; }
# Prints a URI for each database that accepts connections. A connection limit of -2 marks a database that an interrupted
# DROP DATABASE has left unusable.
databases() {
  sql -d postgres -c "select 'postgresql:///' || regexp_replace(encode(convert_to(datname, getdatabaseencoding()), 'hex'), '..', '%\&', 'g')
    from pg_database where datallowconn and datconnlimit <> -2 order by datname"
}
# closed_databases COLUMNS: prints COLUMNS for each database that does not accept connections, except for templates.
closed_databases() {
  sql -d postgres -c "select $1 from pg_database, regexp_replace(quote_ident(datname), '[[:cntrl:]]', '?', 'g') name
    where not datallowconn and not datistemplate and datconnlimit <> -2"
}

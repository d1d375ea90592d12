# shellcheck shell=sh disable=SC2154,SC2016
# Opens a replication connection with the standby's primary_conninfo. psql reads that setting and uses it itself, so
# that its password is on no command line.
# The WAL receiver has the container's variables, and not those that `login` exports.
restore=''
for name in PGHOST PGPORT PGUSER PGPASSWORD PGSSLMODE PGSSLROOTCERT PGSSLCERT PGSSLKEY; do
  eval "export KEPT_$name=\"\${$name:-}\"; value=\${$name:+1}"
  restore="$restore\\setenv $name ${value:+\`printf %s \"\$KEPT_$name\"\`}
"
done
# The receiver shows the options that it has resolved, with the password masked.
login "select conninfo from pg_stat_wal_receiver where current_setting('primary_conninfo', true) <> ''"
[ -n "$answer" ] || { unknown login 'a standby is not streaming, or is older than PostgreSQL 12'; exit 0; }
said=$(psql -XAtqw -d postgres -v ON_ERROR_STOP=1 2>&1 <<EOF
select case when given !~ '^postgres(ql)?://' then given || ' dbname=replication replication=true'
    when given like '%?%' then given || '&dbname=replication&replication=true'
    else given || '?dbname=replication&replication=true' end as target,
  coalesce(substring(conninfo from '(?:^| )user=([^ ]+)'), '') as account,
  coalesce(substring(conninfo from ' passfile=([^ ]+)'), '') as passfile
  from pg_stat_wal_receiver, current_setting('primary_conninfo') given \\gset
$restore\\setenv PGUSER :account
\\setenv PGPASSFILE :passfile
\\connect -reuse-previous=off :target
EOF
) && exit 0
said=$(printf '%s\n' "$said" | { read -r line; printf '%s\n' "${line##*: }"; })
case $said in
  *'password authentication failed'* | 'role '*' does not exist' | *'not permitted to log in' | *pg_hba.conf* | \
    *'to start walsender' | *'to start WAL sender') echo "rejected $said" ;;
  'no password supplied')
    case $answer in
      *' password='*) unknown login 'only the server knows its password' ;;
      *) echo 'rejected its source now asks for a password' ;;
    esac ;;
  *) unknown login "$said" ;;
esac

# shellcheck shell=sh disable=SC2154
# Prints a replica's channel, and the settings that it keeps in its data directory. settings.ts reads the rows.
datadir=$(sql --raw -e 'SELECT @@datadir')
case $version in
  *MariaDB*)
    channels=$(sql --raw --vertical --column-names -e 'SHOW ALL SLAVES STATUS')
    password=$(sed -n 6p "$datadir/master.info" 2>/dev/null) || password='' ;;
  *)
    channels=$(sql --raw --vertical --column-names -e 'SHOW REPLICA STATUS')
    password=$(sql --raw -e "SELECT user_password FROM mysql.slave_master_info WHERE channel_name = ''") ;;
esac
has() { printf '%s\n' "$channels" | grep -qE "^ *($1): ."; }
if has 'Connection_name|Channel_Name'; then row obstacle 'it has named replication channels'; fi
if has 'Replicate_(Wild_)?(Do|Ignore)_(DB|Table|Domain_Ids)|Replicate_Rewrite_DB'; then row obstacle 'it has replication filters'; fi
printf '%s\n' "$channels" | sed -nE "s/^ *((Master|Source)_(Host|User|Port|SSL_[A-Za-z_]+|Retry_Count)|Connect_Retry|Using_Gtid|SQL_Delay|Get_Source_public_key): /\\1$tab/p"
[ -z "$password" ] || row Password "$password"
sql -e "SELECT 'plugin', name, dl FROM mysql.plugin"
[ ! -r "$datadir/mysqld-auto.cnf" ] || row persisted "$(base64 <"$datadir/mysqld-auto.cnf" | tr -d '\n')"

# shellcheck shell=sh disable=SC2154
# Logs in to the replica's source with the account that CHANGE MASTER has stored. MariaDB keeps that in a file, and
# MySQL in a table. Only the default channel is tried.
needs login sed grep || exit 0
if [ "$flavor" = mariadb ]; then
  directory=$(sql -e 'SELECT @@datadir') || exit 1
  stored=$(sed -n '4,7p;9p;12p;14p' "$directory/master.info" 2>/dev/null)
else
  stored=$(sql --raw -e "SELECT CONCAT_WS(CHAR(10 USING ascii), host, user_name, user_password, port, enabled_ssl, ssl_cert, ssl_key)
    FROM mysql.slave_master_info WHERE channel_name = ''" 2>/dev/null)
fi
{ read -r host; IFS= read -r account; IFS= read -r password; read -r port; read -r secure; read -r certificate; read -r key; } <<EOF
$stored
EOF
if [ -z "$host" ] || [ -z "$account" ]; then unknown login 'a replica has not stored it, or it cannot be read'; exit 0; fi
case $flavor:$secure in
  mariadb:1) set -- --ssl --skip-ssl-verify-server-cert ;;
  mariadb:*) set -- --skip-ssl ;;
  *) set -- --loose-get-server-public-key ;;
esac
[ "$secure" != 1 ] || set -- "$@" ${certificate:+--ssl-cert="$certificate"} ${key:+--ssl-key="$key"}
if said=$(MYSQL_PWD=$password "$client" --no-defaults "$@" --protocol=tcp --host="$host" --port="$port" --user="$account" \
  --connect-timeout=10 --batch --skip-column-names -e 'SHOW GRANTS' 2>&1 </dev/null); then
  # A grant without ON is that of a role, which may have the privilege.
  printf '%s\n' "$said" | grep -qE 'REPLICATION (SLAVE|REPLICA)[, ]|ALL PRIVILEGES ON \*' ||
    printf '%s\n' "$said" | grep '^GRANT' | grep -qv ' ON ' || echo "rejected $account lacks REPLICATION SLAVE"
  exit 0
fi
said=$(printf '%s\n' "$said" | sed -n '$p')
case $said in
  # The account is unknown or locked, its host is not allowed, or its password is wrong or has expired.
  'ERROR 1045'* | *1130*'not allowed'* | 'ERROR 1698'* | 'ERROR 1820'* | 'ERROR 1862'* | 'ERROR 3118'* | 'ERROR 4151'*) echo "rejected $said" ;;
  *) unknown login "$said" ;;
esac

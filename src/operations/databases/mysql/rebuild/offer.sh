# shellcheck shell=sh disable=SC2154
# Prints the same rows as settings.sh, for a replica that has no working channel to copy. It takes the replication account
# of the container's variables, or else the administrator, and logs in with it at $1, the pod's address. $2 is the host
# for the replica.
account=$username password=$MYSQL_PWD
secret MARIADB_REPLICATION_USER MYSQL_REPLICATION_USER
if [ -n "$secret" ]; then
  account=$secret
  secret MARIADB_REPLICATION_PASSWORD MYSQL_REPLICATION_PASSWORD
  password=$secret
fi
port=$(sql -e 'SELECT @@port')
# From 11.4, MariaDB's client would otherwise refuse a server without TLS, or with a certificate from a private CA.
case $version in *MariaDB*) key='' unverified=--skip-ssl-verify-server-cert ;; *) key=--get-server-public-key unverified='' ;; esac
cipher=$(MYSQL_PWD=$password "$client" --no-defaults "$key$unverified" --protocol=tcp --host="$1" --port="$port" --user="$account" \
  --connect-timeout=10 --batch --skip-column-names -e "SHOW SESSION STATUS LIKE 'Ssl_cipher'")
row Source_Host "$2"
row Source_Port "$port"
row Source_User "$account"
row Password "$password"
row Connect_Retry 10
case $cipher in *"$tab"?*) row Source_SSL_Allowed Yes ;; *) row Source_SSL_Allowed No ;; esac
row Source_SSL_Verify_Server_Cert No
[ -z "$key" ] || row Get_Source_public_key 1

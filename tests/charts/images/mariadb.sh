#!/bin/sh
# Follows the documented contract of the official mariadb image, as far as the chart uses it.
set -eu
case "$1" in -*) set -- mariadbd "$@" ;; esac
if [ "$1" = mariadbd ] && [ ! -d /var/lib/mysql/mysql ]; then
  mariadb-install-db --datadir=/var/lib/mysql --auth-root-authentication-method=normal --skip-test-db --cross-bootstrap
  mariadbd --bootstrap <<SQL
DELETE FROM mysql.global_priv WHERE user = 'root' AND host <> 'localhost';
FLUSH PRIVILEGES;
ALTER USER root@localhost IDENTIFIED BY '$MARIADB_ROOT_PASSWORD';
GRANT ALL ON *.* TO root@'%' IDENTIFIED BY '$MARIADB_ROOT_PASSWORD' WITH GRANT OPTION;
CREATE USER healthcheck@'127.0.0.1' IDENTIFIED BY 'healthcheck';
SQL
  (umask 077 && printf '[mariadb-client]\nuser=healthcheck\npassword=healthcheck\n' >/var/lib/mysql/.my-healthcheck.cnf)
fi
exec "$@"

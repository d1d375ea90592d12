# shellcheck shell=sh
# Gives loaded files the mysqld-auto.cnf on stdin, or none. The temporary server ignores that file.
cd "$(location datadir)" || exit 1
umask 077
persisted=$(cat)
if [ -z "$persisted" ]; then rm -f mysqld-auto.cnf; exit; fi
printf '%s\n' "$persisted" >mysqld-auto.cnf.new
[ "$(id -u)" != 0 ] || chown "$(stat -c %u:%g .)" mysqld-auto.cnf.new
sync mysqld-auto.cnf.new
mv mysqld-auto.cnf.new mysqld-auto.cnf

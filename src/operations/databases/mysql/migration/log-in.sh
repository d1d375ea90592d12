# shellcheck shell=sh disable=SC2154
client=$(command -v "$flavor" || command -v mysql)
[ "$flavor" = mysql ] && option=--loose-get-server-public-key || option=--loose-skip-ssl-verify-server-cert
said=$(MYSQL_PWD=$PERDURE_PASSWORD "$client" --no-defaults "$option" --connect-timeout=5 --user="$1" --host="$2" \
  --port="${PERDURE_PORT:-${MARIADB_PORT_NUMBER:-${MYSQL_PORT_NUMBER:-${MYSQL_TCP_PORT:-3306}}}}" -e "SELECT '@connected@'" 2>&1)
case $said in
  *@connected@*) echo accepted ;;
  *'ERROR 1'[0-9][0-9][0-9]* | *'ERROR 3'[0-9][0-9][0-9]* | *'ERROR 4'[0-9][0-9][0-9]* | *'not allowed to connect'*) echo rejected ;;
  *) printf '%s\n' "$said" >&2; exit 1 ;;
esac

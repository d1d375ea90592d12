# shellcheck shell=sh disable=SC2154,SC2034,SC2030,SC2031
# Gives an account of the restored files the password from stdin, if it rejects that password. $is_logged is 1 if the
# other members get their data from this server's binary log.
IFS= read -r name
IFS= read -r password
quoted() { printf "'%s'" "$(printf '%s\n' "$1" | LC_ALL=C sed "s/[\\\\']/&&/g")"; }
log_in() (account=$name MYSQL_PWD=$password && sql -e 'DO 1' 2>&1)

entry="QUOTE(user), '@', QUOTE(host)"
case $version in
  # MariaDB would log the password itself, so it gets the hash.
  *MariaDB*) clauses="$entry, ' IDENTIFIED VIA mysql_native_password USING ', QUOTE(PASSWORD(@password)),
    IF(priv LIKE '%unix_socket%', ' OR unix_socket', ''))) FROM mysql.global_priv WHERE priv LIKE '%\"*%'" ;;
  *) clauses="$entry, ' IDENTIFIED BY ', QUOTE(@password))) FROM mysql.user WHERE authentication_string <> ''" ;;
esac
change=''
said=$(log_in) || case $said in *'ERROR 1045'* | *'ERROR 1698'*)
  change=$(printf '%s\n' "SET NAMES utf8mb4; SET group_concat_max_len = 65536, @password = $(quoted "$password");
    SELECT CONCAT('ALTER USER ', GROUP_CONCAT($clauses AND user = $(quoted "$name")" | sql --raw 2>/dev/null) ||
    { echo 'the password is rejected, and the accounts could not be read' >&2; exit 1; } ;;
esac
case $change in ALTER*) change="SET NAMES utf8mb4; SET sql_log_bin = $is_logged; $change;" ;; *) change='' ;; esac
change_accounts "$change"
if [ -n "$change" ]; then
  said=$(log_in) || { echo "the password is still rejected: $said" >&2; exit 1; }
fi
stop

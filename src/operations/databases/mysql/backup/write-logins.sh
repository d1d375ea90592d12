# shellcheck shell=sh disable=SC2154
# Gives the accounts of the restored files the logins and privileges on stdin. An account that was dropped is locked, and
# keeps its privileges, because it may be the definer of a view or routine. $is_logged is as in adopt-password.sh.
read -r others
present=$work/present
(umask 077 && cat >"$present")
session="SET NAMES utf8mb4; SET sql_mode = '', time_zone = '+00:00', sql_log_bin = $is_logged;"
key="CONCAT(HEX(user), ',00', HEX(host))"
quoted() { printf "QUOTE(CONVERT(X'%s' USING utf8mb4))" "$1"; }
create() { printf '%s\n' "$session SET @create = CONCAT($1); PREPARE creation FROM @create; EXECUTE creation; ${2:-}" | sql; }

sed -n "s/^role$tab//p" "$present" | while read -r name; do
  # MariaDB's role PUBLIC comes into being with its first grant.
  if [ "$name" = 5055424C4943 ]; then sql -e "$session GRANT USAGE ON *.* TO PUBLIC" </dev/null 2>/dev/null || :; continue; fi
  create "'CREATE ROLE IF NOT EXISTS ', $(quoted "$name")" "DELETE FROM mysql.roles_mapping WHERE user = '$account';"
done
existing=$(sql -e "SELECT $key FROM $accounts" </dev/null)
changes='' given="''"
while IFS=, read -r name host _ credential; do
  given="$given, '$name,$host'"
  changes="$changes SET @login = CONVERT(X'$credential' USING utf8mb4); UPDATE $accounts SET $set_login WHERE $key = '$name,$host';"
  printf '%s\n' "$existing" | grep -qxF "$name,$host" ||
    create "'CREATE USER ', $(quoted "$name"), '@', $(quoted "${host#00}"), ' ACCOUNT LOCK'"
done <<ACCOUNTS
$(sed -n "s/^account$tab//p" "$present" | tr "$tab" ,)
ACCOUNTS

read_own() { printf '%s\n' "$session $privileges" | sql >"$work/own"; }
# only_in FILE OTHER: prints the privileges of FILE that OTHER lacks.
only_in() { grep '^privilege' "$1" | grep -vxFf "$2" || :; }
# run_statements 1|2: runs the statements that grant, or revoke, the privileges on stdin. One can fail, for example for a
# table that the restored data lacks. The restore compares the result afterwards.
run_statements() {
  { echo "$session" && cut -f 3 | cut -d / -f "$1" | sed "s/.*/SELECT CONCAT(X'&', ';');/" | sql --raw && echo 'FLUSH PRIVILEGES;'; } |
    sql --force >/dev/null 2>&1 || :
}
if [ "$others" = lock ]; then
  changes="$changes UPDATE $accounts SET $lock WHERE $clients AND $key NOT IN ($given);"
  # A locked account would hide one that matches the same client less exactly.
  printf '%s\n' "$session SELECT CONCAT('DROP USER ', QUOTE(user), '@', QUOTE(host), ';') FROM $accounts WHERE $clients AND $key NOT IN ($given)
    AND (user = '' OR HEX(user) IN (SELECT HEX(user) FROM $accounts WHERE $key IN ($given)))" | sql --raw >"$work/hiding"
  { echo "$session" && cat "$work/hiding"; } | sql
  read_own
  only_in "$work/own" "$present" | while IFS= read -r row; do
    objects=${row##*"$tab"}
    if grep -qxF "object$tab${objects%,*}" "$present" && grep -qxF "object$tab${objects#*,}" "$present"; then printf '%s\n' "$row"; fi
  done | run_statements 2
fi
# Revoking a privilege on a table also revokes it on the table's columns.
read_own
only_in "$present" "$work/own" | run_statements 1
rm "$present" "$work/own"
change_accounts "$session $changes FLUSH PRIVILEGES;"
stop

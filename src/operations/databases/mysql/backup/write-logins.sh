# shellcheck shell=sh disable=SC2154
# Gives the accounts of the restored files the logins on stdin. An account that was dropped is locked, because it may be
# the definer of a view or routine. $is_logged is as in adopt-password.sh.
read -r others
session="SET NAMES utf8mb4; SET sql_mode = '', time_zone = '+00:00', sql_log_bin = $is_logged;"
key="CONCAT(HEX(user), ',00', HEX(host))"
existing=$(sql -e "SELECT $key FROM $accounts" </dev/null)
changes='' given="''" is_new=false
while IFS= read -r line; do
  case $line in
    account"$tab"*)
      name=$(printf '%s\n' "$line" | cut -f 2) host=$(printf '%s\n' "$line" | cut -f 3) credential=${line##*"$tab"}
      is_new=false given="$given, '$name,$host'"
      changes="$changes SET @login = CONVERT(X'$credential' USING utf8mb4); UPDATE $accounts SET $set_login WHERE $key = '$name,$host';"
      printf '%s\n' "$existing" | grep -qxF "$name,$host" && continue
      is_new=true
      printf '%s\n' "$session SET @create = CONCAT('CREATE USER ', QUOTE(CONVERT(X'$name' USING utf8mb4)), '@',
        QUOTE(CONVERT(X'${host#00}' USING utf8mb4)), ' ACCOUNT LOCK');
        PREPARE creation FROM @create; EXECUTE creation;" | sql
      ;;
    # A grant fails if the restored data lacks its table or routine.
    ?*) ! "$is_new" || printf '%s %b;\n' "$session" "$line" | sql >/dev/null 2>&1 || : ;;
  esac
done
[ "$others" != lock ] || changes="$changes UPDATE $accounts SET $lock WHERE $clients AND $key NOT IN ($given);"
change_accounts "$session $changes FLUSH PRIVILEGES;"
stop

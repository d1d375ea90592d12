# shellcheck shell=sh disable=SC2154
# Prints the rows of the accounts, of MariaDB's roles, and of the privileges of both.
printf '%s\n' "$session SELECT 'account', HEX(user), CONCAT('00', HEX(host)), $logs_in, HEX($login) FROM $accounts WHERE $clients;
  SELECT 'role', HEX(user) FROM $accounts WHERE $holders AND NOT ($clients); $privileges" | sql
# A view or routine gives its callers the privileges of its definer, unless it runs with theirs or the definer is gone.
definitions="SELECT CONCAT('view ', table_schema, '.', table_name) AS name, security_type, definer FROM information_schema.views
  WHERE table_schema NOT IN ('sys', 'mysql') UNION ALL
  SELECT CONCAT(LOWER(routine_type), ' ', routine_schema, '.', routine_name), security_type, definer FROM information_schema.routines
  WHERE routine_schema NOT IN ('sys', 'mysql')"
printf '%s\n' "$session SELECT 'object', HEX(name) FROM ($definitions) definitions;
  SELECT 'safeguard', CONCAT('another definer or SQL SECURITY for ', name), HEX(name), HEX(name),
    IF(security_type = 'DEFINER' AND HEX(definer) IN (SELECT HEX(CONCAT(user, '@', host)) FROM $accounts), HEX(definer), 'none')
  FROM ($definitions) definitions;" | sql

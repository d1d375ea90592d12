# shellcheck shell=sh disable=SC2154
# Prints the rows of the accounts, of MariaDB's roles, and of the privileges of both.
printf '%s\n' "$session SELECT 'account', HEX(user), CONCAT('00', HEX(host)), $logs_in, HEX($login) FROM $accounts WHERE $clients;
  SELECT 'role', HEX(user) FROM $accounts WHERE $holders AND NOT ($clients); $privileges" | sql

# shellcheck shell=sh disable=SC2154
# Prints the row of each account, followed by its grants.
rows=$(sql --raw -e "$session SELECT CONCAT_WS(',', HEX(user), CONCAT('00', HEX(host)), $logs_in, HEX($login),
  REPLACE(CONCAT(QUOTE(user), '@', QUOTE(host)), CHAR(10), '')) FROM $accounts WHERE $clients")
printf '%s\n' "$rows" | while IFS=, read -r name host state credential entry; do
  printf 'account\t%s\t%s\t%s\t%s\n' "$name" "$host" "$state" "$credential"
  # A server has no grants for an account that it ignores, such as one with a host name under skip_name_resolve.
  sql -e "$session SHOW GRANTS FOR $entry" </dev/null 2>/dev/null || :
done

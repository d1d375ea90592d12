# shellcheck shell=sh disable=SC2154,SC2016
# Adapts backup/save.sh, which is the function `save`, to the dump for a replica. Every row of that dump must be as it
# was at one position of the binary log.
refuse() { echo "$1" >&2; exit 1; }
begin_snapshot() { begin_at "$1"; }
accounts_before=$(account_changes)
record_snapshot() {
  [ "$(account_changes)" = "$accounts_before" ] || refuse 'accounts changed during the dump. Run the command again'
  prepared=$(sql -e 'XA RECOVER') || exit
  [ -z "$prepared" ] || refuse 'a dump cannot hold prepared XA transactions. Run the command again when they have ended'
  position=$(position_of "$1") || refuse 'the position of the snapshot is unknown'
  echo "SELECT 'perdure-position', '$position';"
}
# The snapshot covers only InnoDB, so the other tables must stay as they are.
unprotected() {
  statements=$(sql --raw -e "$session SELECT CONCAT('CHECKSUM TABLE ', $quoted, ';') $tables
    AND NOT $external AND engine NOT IN ('InnoDB', 'MEMORY', 'BLACKHOLE') ORDER BY 1")
  printf '%s\n' "$session $statements" | sql
}
seed() {
  unprotected_before=$(unprotected)
  save
  unprotected_after=$(unprotected)
  written=$(printf '%s\n' "$unprotected_before" "$unprotected_after" | LC_ALL=C sort | uniq -u | cut -f 1 | sed -n '/./{p;q;}')
  [ -z "$written" ] ||
    refuse "table $written has no transactions, and was written during the dump. Pause its writers, or convert it to InnoDB"
  # An event that ran on the replica too would make it diverge.
  case $version in
    *MariaDB*) echo "UPDATE mysql.event SET status = 'SLAVESIDE_DISABLED' WHERE status = 'ENABLED';" ;;
    *) sql --raw -e "$session SELECT CONCAT('ALTER DEFINER = ', QUOTE(LEFT(definer, CHAR_LENGTH(definer) - CHAR_LENGTH(host) - 1)), '@', QUOTE(host),
        ' EVENT ', $quoted, ' DISABLE ON SLAVE;') FROM (SELECT definer, SUBSTRING_INDEX(definer, '@', -1) AS host, event_schema AS table_schema,
        event_name AS table_name FROM information_schema.events WHERE status = 'ENABLED' AND event_schema <> 'sys') AS enabled" ;;
  esac
}
watch_output seed

# shellcheck shell=sh disable=SC2154,SC2086
# print_keys HORIZON: prints the number and checksum of each database's keys. A key that expires counts only if it lives
# beyond HORIZON, a time in milliseconds.
print_keys() {
  keyspace=$(cli INFO keyspace) field_expiry=$(cli COMMAND INFO HPTTL | sed -n '/^hpttl/p')
  case $keyspace in *Keyspace*) ;; *) echo "INFO failed: $keyspace" >&2; exit 1 ;; esac
  for database in $(printf '%s\n' "$keyspace" | sed -n 's/^db\([0-9]*\):.*/\1/p'); do
    step='0 0 0'
    while :; do
      step=$(cli -n "$database" EVAL "$CHECKSUM" 0 $step "$field_expiry" "$1")
      case $step in '' | *[!0-9\ ]*) echo "the keys cannot be read: $step" >&2; exit 1 ;; '0 '*) break ;; esac
    done
    [ "$step" = '0 0 0' ] || row holds "the keys of database $database" "${step#0 }"
  done
}

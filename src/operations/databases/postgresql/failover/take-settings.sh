# shellcheck shell=sh disable=SC2154
# Replaces a standby's configuration files with its copy of the leader's. It leaves postgresql.auto.conf to the caller,
# and sets $leaders_own to the leader's lines of that file.
take_settings() {
  # A file that the server cannot read must not hold up a promotion.
  own=$(sql -c "$SETTINGS_SQL") || own=end
  sed '$d' "$LEADER_SETTINGS" | while IFS=: read -r content path; do
    [ "$path" = postgresql.auto.conf ] || [ -L "$path" ] || printf '%s\n' "$content" | base64 -d | put "$path"
  done
  # The leader may have deleted a file since this volume was copied.
  printf '%s\n' "$own" | sed '$d' | while IFS=: read -r _ path; do
    cut -d : -f 2- "$LEADER_SETTINGS" | grep -qxF -e "$path" || mv "./$path" "./$path.removed"
  done
  # shellcheck disable=SC2034
  leaders_own=$(sed -n 's/:postgresql\.auto\.conf$//p' "$LEADER_SETTINGS" | base64 -d)
}

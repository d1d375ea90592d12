# shellcheck shell=sh disable=SC2154
# Keeps a replica from connecting to its master again, by giving it a user that does not exist. Its present connection
# goes on. $2 is how many seconds that lasts, or "always", or 0 to end it. The user's name has the former one at its end.
user=$(setting masteruser) && password=$(setting masterauth) || exit 1
former=${user#perdure-held:*:} held=perdure-held:$$:
configure() { [ "$(cli CONFIG SET "$@")" = OK ] || { echo "$1 cannot be set" >&2; exit 1; }; }
release() {
  [ "$(setting masterauth)" != perdure-held ] || configure masterauth ''
  configure masteruser "$former"
  # Another client's CONFIG REWRITE may have saved the hold.
  ! grep -qs perdure-held "$file" || [ "$(cli CONFIG REWRITE)" = OK ] || { echo "remove perdure-held from $file" >&2; exit 1; }
}
if [ "$2" = 0 ]; then
  [ "$user" = "$former" ] || release
  exit
fi
# A replica that has connected since its hold ended has nothing left to protect.
if [ "$2" = always ] && [ "$user" = "$former" ] && cli INFO replication | grep -q master_link_status:up; then exit; fi
configure masteruser "$held$former"
if [ "$2" != always ]; then (
  trap '' HUP
  sleep "$2"
  [ "$(setting masteruser)" != "$held$former" ] || release
) </dev/null >/dev/null 2>&1 & fi
# A replica without a password does not log in.
[ -n "$password" ] || configure masterauth perdure-held

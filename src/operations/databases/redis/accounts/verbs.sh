# shellcheck shell=sh disable=SC2154
# Redis does not replicate password changes, so the new password is added on each server separately.
# Redis does not persist passwords either. A server keeps accepting the old password until it restarts.
as_admin
setting() { cli CONFIG GET "$1" | sed -n 2p; }
try() { try_password "$2"; }
# Prints the start of the ID of each Sentinel that is logged in. A live one sends a command every second.
monitors() { printf '%s\n' "$1" | sed -nE 's/.* name=sentinel-([0-9a-f]+)-cmd .* idle=[0-9] .*/monitor \1/p'; }

inspect() {
  routes local
  echo writable
  printf '%s\n' "$server" | tr -d '\r' | sed -n 's/^run_id:/id /p'
  case $(setting masteruser) in '' | "$account") [ "$(setting masterauth)" != "$old" ] || echo follows ;; esac
  [ "$(setting requirepass)" = "$old" ] || echo 'obstacle CONFIG is disabled, or requirepass does not set the password'
  [ -z "$(setting aclfile)" ] || echo 'obstacle its passwords are in an ACL file'
  clients=$(cli CLIENT LIST)
  case $clients in
    # A backup with --rdb has the flag of a replica too, but sends SYNC where a replica sends PSYNC.
    id=*) monitors "$clients"; printf '%s\n' "$clients" | sed -nE '/ cmd=sync /d; s/.* flags=S.* user=default( .*)?$/replica/p' ;;
    *) echo 'obstacle CLIENT LIST is disabled' ;;
  esac
}

add() { printf '>%s' "$new" | send ACL SETUSER "$account"; }
follow() { printf %s "$new" | send CONFIG SET masterauth; }

# Sentinel makes a server rewrite its configuration file at each failover, and a start script may keep that file. So the
# file must follow the rotation, unless the server has none that it can write.
persist() {
  reply=$(cli CONFIG REWRITE 2>&1)
  case $reply in OK | *'without a config file'* | *'Read-only file'* | *'Permission denied'* | *'resource busy'*) ;; *) fail "$reply" ;; esac
}
revoke() {
  printf %s "$new" | send CONFIG SET requirepass || exit
  # Setting the value that it has already removes no other password.
  [ "$(try local "$old")" != accepted ] || printf '<%s' "$old" | send ACL SETUSER "$account" || exit
  persist
}

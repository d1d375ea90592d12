# shellcheck shell=sh disable=SC2154,SC2034
# A Sentinel has up to three copies of the password: for each master, for the other Sentinels, and as its own. It writes
# every change to its configuration file, which many start scripts keep.
# https://redis.io/docs/latest/operate/oss_and_stack/management/sentinel/#sentinel-and-redis-authentication
is_sentinel=true
# It may have no password, or one of its own, which the container's variables then have.
for candidate in "$new" "$old"; do
  if (unset PERDURE_PASSWORD_VARIABLE; PERDURE_USERNAME=$account PERDURE_PASSWORD=$candidate; sign_in) >/dev/null 2>&1; then
    unset PERDURE_PASSWORD_VARIABLE
    PERDURE_USERNAME=$account PERDURE_PASSWORD=$candidate
    break
  fi
done
sign_in
case $server in *_mode:sentinel*) ;; *) fail "port $port is not that of a Sentinel" ;; esac
file=$(printf '%s\n' "$server" | tr -d '\r' | sed -n 's/^config_file://p')
[ -r "$file" ] || fail "the Sentinel's configuration file cannot be read"
try() (login=$account; try_password "$2")

# written WORD...: prints the value of the last line of the file that starts with these words.
written() {
  value=''
  while IFS= read -r line || [ -n "$line" ]; do
    case $line in "$* "*) value=${line#"$* "} ;; esac
  done <"$file"
  case $value in \"*\" | \'*\') value=${value#?} value=${value%?} ;; esac
  printf '%s\n' "$value"
}
# login_as USER PASSWORD: prints which of the two passwords that is, or `foreign` if it is another user's.
login_as() {
  case $1 in '' | "$account") ;; *) echo foreign; return ;; esac
  case $2 in "$new") echo new ;; "$old") echo old ;; *) echo other ;; esac
}
login_to() { login_as "$(written sentinel auth-user "$1")" "$(written sentinel auth-pass "$1")"; }
login_to_peers() {
  password=$(written sentinel sentinel-pass)
  login_as "$(written sentinel sentinel-user)" "${password:-$(written requirepass)}"
}
information=$(cli INFO sentinel) || exit
masters=$(printf '%s\n' "$information" | sed -n 's/^master[0-9]*:name=\(.*\),status=.*/\1/p')
is_open() { [ "$(try local "wrong-$$")" = accepted ]; }
accepts() { ! is_open && [ "$(try local "$1")" = accepted ]; }
set -f

inspect() {
  id=$(cli SENTINEL MYID)
  case $id in '' | *[!0-9a-f]*) fail 'Sentinel 6.2 or later is required' ;; esac
  echo "id $id"
  if is_open; then echo open; else routes local; fi
  [ -z "$(written aclfile)" ] || echo 'obstacle its passwords are in an ACL file'
  echo "peers $(login_to_peers)"
  for master in $masters; do
    case $(cli SENTINEL CKQUORUM "$master") in OK*) quorum=yes ;; *) quorum=no ;; esac
    echo "master $master $(login_to "$master") $quorum $(cli SENTINEL MASTER "$master" | sed -n '/^runid$/{n;p;}')"
  done
}

flush() { reply=$(cli SENTINEL FLUSHCONFIG 2>&1); [ "$reply" = OK ] || fail "$reply"; }
add() { printf '>%s' "$new" | send ACL SETUSER "$account" && flush; }
# Each change closes the Sentinel's connections, so only what differs is set.
follow() {
  for master in $masters; do
    [ "$(login_to "$master")" != old ] || printf %s "$new" | send SENTINEL SET "$master" auth-pass || exit
  done
  case $(login_to_peers) in old | other) ! accepts "$new" || printf %s "$new" | send SENTINEL CONFIG SET sentinel-pass || exit ;; esac
  flush
}
revoke() {
  if accepts "$new" && accepts "$old"; then printf '<%s' "$old" | send ACL SETUSER "$account" || exit; fi
  flush
}

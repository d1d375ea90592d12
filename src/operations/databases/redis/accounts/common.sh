# shellcheck shell=sh
# Functions shared by servers and Sentinels.
try_password() {
  case $(export REDISCLI_AUTH="$1"; cli PING 2>&1) in PONG) echo accepted ;; *WRONGPASS*) echo rejected ;; *) echo unknown ;; esac
}

# Runs a Redis command whose last argument is read from standard input.
send() { reply=$(cli -x "$@" 2>&1); [ "$reply" = OK ] || fail "$reply"; }

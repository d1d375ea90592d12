# shellcheck shell=sh disable=SC2154
# Passes stdin to write-logins.js in a file, because it may be too long for a variable.
export logins=/perdure-restore/logins
(umask 077 && cat >"$logins")
start
mongo_shell "$script"
rm "$logins"
stop
sync

# shellcheck shell=sh disable=SC2154
# Gives a user of the admin database the password from stdin.
IFS= read -r account
IFS= read -r new
export account new
start
mongo_shell "$script"
stop
sync

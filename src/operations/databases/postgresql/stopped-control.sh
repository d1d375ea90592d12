# shellcheck shell=sh disable=SC2034
# Reads the control file of a server that has stopped.
cd "$PGDATA" || exit 1
control() { LC_ALL=C pg_controldata . | sed -n "s/^$1: *//p"; }
size=$(control 'Bytes per WAL segment')

# shellcheck shell=sh disable=SC2154
# Keeps the WAL for a standby that is down, with a temporary replication slot. The slot ends with this session: when the
# lease ends or lapses, or when the WAL is about to fill the volume.
exec 3<&0
export LEASE
# After the login, the exit status is always 0, so that a wrapper that tries a second login does not start again.
keeping_wal || :

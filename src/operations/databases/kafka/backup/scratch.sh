# shellcheck shell=sh disable=SC2034
# Sets $scratch to the prefix of our temporary files. The root file system may be read-only.
scratch=/tmp/perdure-kafka
[ -w /tmp ] || scratch=/dev/shm/perdure-kafka

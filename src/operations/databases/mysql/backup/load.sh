# shellcheck shell=sh disable=SC2154
# Loads the dump into a new data directory. Binary logging stays on, so that empty replicas can replicate the loaded
# data. The server has a new identity, and no replication source.
case $version in
  *MariaDB*) (on_files "$(command -v mariadb-install-db || command -v mysql_install_db)" --skip-test-db --auth-root-authentication-method=normal) || fail ;;
  *) (on_files "$server" --initialize-insecure) || fail ;;
esac
start
# Replicas need FLUSH PRIVILEGES to pick up the restored accounts. The output of the dump's queries is saved, because
# check-values.sh and the log replay read it.
# A dump may list a directory such as lost+found as an empty schema, which cannot be created (see save.sh).
# shellcheck disable=SC2016
{ LC_ALL=C sed '/^CREATE DATABASE [^`]*`#mysql50#/d; /^USE `#mysql50#/d'; printf '\n%s\n' "FLUSH PRIVILEGES; SELECT 'perdure-logged', $logged;"; } | sql >"$work/results"
stop
# For Galera, write a grastate.dat with a new cluster UUID. Two values are chosen for the start scripts of Helm charts:
# - safe_to_bootstrap is 1. Otherwise the scripts would not bootstrap a cluster from existing data.
# - seqno is 0. With -1, the scripts would run --wsrep-recover, which can exhaust memory if the data files have no
#   Galera position.
case $options in *--wsrep_on=*)
  printf 'version: 2.1\nuuid: %s\nseqno: 0\nsafe_to_bootstrap: 1\n' "$(cat /proc/sys/kernel/random/uuid)" >"$datadir/grastate.dat"
  own "$datadir/grastate.dat"
  sync ;;
esac

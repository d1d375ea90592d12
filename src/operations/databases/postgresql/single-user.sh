# shellcheck shell=sh disable=SC2154,SC2034
# Prepares to run a server on the restored files. It sets $as, the prefix that runs a program as their owner, and
# replaces the arguments with the server's options. postgresql.conf is not loaded, because it may name files that exist
# only in a member's pod. The settings that the data depends on are read from the control file instead.
cd "$PGDATA" || exit 1
umask 077
term=$1 at=$2 settings=$3
setting() { printf '%s\n' "$settings" | sed -n "s/^$1$tab//p"; }
as=
if [ "$(id -u)" = 0 ]; then
  user=$(stat -c %u PG_VERSION) group=$(stat -c %g PG_VERSION)
  chown -R "$user:$group" . pg_wal/
  if as=$(command -v gosu || command -v su-exec); then as="$as $user:$group"
  else as="setpriv --reuid $user --regid $group --clear-groups"; fi
fi
chmod 700 .

# Single-user mode fails if the current user ID has no passwd entry. Images that support arbitrary user IDs include
# nss_wrapper, which can supply such an entry.
if ! $as id -un >/dev/null 2>&1; then
  for library in "${NSS_WRAPPER_LIB:-}" $NSS_WRAPPERS; do
    [ -e "$library" ] || continue
    trap 'rm -f perdure.passwd perdure.group' EXIT
    # shellcheck disable=SC2016
    $as sh -c 'echo "postgres:x:$(id -u):$(id -g)::/:/bin/false" >perdure.passwd; echo "postgres:x:$(id -g):" >perdure.group'
    as="$as env LD_PRELOAD=$library NSS_WRAPPER_PASSWD=perdure.passwd NSS_WRAPPER_GROUP=perdure.group"
    break
  done
fi

control() { LC_ALL=C TZ=UTC pg_controldata . | sed -n "s/^$1: *//p"; }
set -- -D . -c config_file=/dev/null -c lc_messages=C -c archive_mode=off -c max_replication_slots=1000
# A replay writes the source's later values into the control file, so this can print others afterwards.
recorded_settings() {
  LC_ALL=C pg_controldata . | sed -n 's/^max_prepared_xacts /max_prepared_transactions /
    s/^max_locks_per_xact /max_locks_per_transaction /
    s/^\([a-z_]*\) setting: */--\1=/p'
}
recorded=$(recorded_settings)
# shellcheck disable=SC2086
set -- "$@" $recorded
[ "$major" -lt 18 ] || set -- "$@" -c max_active_replication_origins=10000
libraries=$(setting shared_preload_libraries)
[ -z "$libraries" ] || set -- "$@" -c "shared_preload_libraries=$libraries" -c "dynamic_library_path=$(setting dynamic_library_path)"

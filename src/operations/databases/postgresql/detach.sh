# shellcheck shell=sh disable=SC2154
# Remove the source's standby and archiving settings, because the restored member becomes the primary of a new
# StatefulSet. The new settings go into postgresql.auto.conf, which overrides the other configuration files.
cd "$PGDATA" || exit 1
umask 077
rm -f standby.signal recovery.signal backup_manifest
touch postgresql.auto.conf
sed -i -E '/^ *(archive_cleanup_command|primary_conninfo|primary_slot_name|recovery_(target|end|min))/d' postgresql.auto.conf
# Failover's wait names the source's standbys, which the restored database does not have.
sed -i -E "/^(synchronous_standby_names = 'ANY 1 \(perdure_|wal_keep_size = '\+|perdure\.(term|name|detached) )/d" postgresql.auto.conf
rm -f perdure-leader-settings
# A database that replaces its source keeps the archive. That needs a new timeline, which recover.sh starts from 13 on.
archived_term=$(printf '%s\n' "$3" | sed -n "s/^archived_term$tab//p")
if [ -z "$archived_term" ] || [ "${major%%.*}" -lt 13 ]; then
  sed -i '/^ *archive_mode/d' postgresql.auto.conf
  echo "archive_mode = 'off'" >>postgresql.auto.conf
fi
[ ! -e patroni.dynamic.json ] || sed -i 's/"pause": *true/"pause": false/' patroni.dynamic.json

# shellcheck shell=sh disable=SC2154
# Remove the source's standby and archiving settings, because the restored member becomes the primary of a new
# StatefulSet. The new settings go into postgresql.auto.conf, which overrides the other configuration files.
cd "$PGDATA" || exit 1
umask 077
rm -f standby.signal recovery.signal backup_manifest
touch postgresql.auto.conf
sed -i -E '/^ *(archive_mode|archive_cleanup_command|primary_conninfo|primary_slot_name|recovery_(target|end|min))/d' postgresql.auto.conf
echo "archive_mode = 'off'" >>postgresql.auto.conf
[ ! -e patroni.dynamic.json ] || sed -i 's/"pause": *true/"pause": false/' patroni.dynamic.json

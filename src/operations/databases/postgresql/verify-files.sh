# shellcheck shell=sh
[ -e "$PGDATA/backup_manifest" ] || skip 'there is no backup_manifest, which only pg_basebackup writes'
command -v pg_verifybackup >/dev/null || skip 'the image has no pg_verifybackup'
pg_verifybackup --quiet --ignore=lost+found "$PGDATA"
row detail 'every file matches the backup manifest, and the WAL is readable'

# shellcheck shell=sh
[ -e "$PGDATA/backup_manifest" ] || skip 'the backup was not taken by pg_basebackup, so it has no backup manifest'
command -v pg_verifybackup >/dev/null || skip 'the image has no pg_verifybackup'
pg_verifybackup --quiet --ignore=lost+found "$PGDATA"
row detail 'every file matches the backup manifest, and the WAL is readable'

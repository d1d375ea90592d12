# shellcheck shell=sh
# Prints one tar archive: the data directory, its tablespaces, and the WAL that makes them consistent. pg_basebackup is
# used where possible. But it needs a replication entry in pg_hba.conf, cannot write tablespaces to stdout, and does not
# keep symbolic links. The fallback is to copy the files between pg_backup_start and pg_backup_stop:
# https://www.postgresql.org/docs/current/continuous-archiving.html#BACKUP-LOWLEVEL-BASE-BACKUP
basebackup=true
for link in * pg_tblspc/*; do [ ! -L "$link" ] || [ "$link" = pg_wal ] || basebackup=false; done
# pg_basebackup also fails on a lost+found that the server may not read.
[ ! -d lost+found ] || sql -c "select count(*) from pg_ls_dir('lost+found')" >/dev/null 2>&1 || basebackup=false
command -v pg_basebackup >/dev/null || basebackup=false
! $basebackup || psql -Xw -d replication=true -c IDENTIFY_SYSTEM >/dev/null 2>&1 || basebackup=false
tablespaces=$(echo pg_tblspc/*)
export PERDURE_COPY
{ result=$(keeping_wal -v basebackup=$basebackup); } 3>&1
case $result in *copied) ;; *) exit 1 ;; esac
[ "$tablespaces" = "$(echo pg_tblspc/*)" ] || { echo 'a tablespace was created or dropped during the backup' >&2; exit 1; }

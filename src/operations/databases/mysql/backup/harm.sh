# shellcheck shell=sh disable=SC2154
# Prints how a stalled backup is harming the server, if it is. A dump locks the definition of the table that it is
# reading, and its snapshot makes the undo log grow. mariadb-backup blocks schema changes and, at its end, all commits.
# SHOW PROCESSLIST is used because a query of information_schema can raise the write counters that count.sh compares.
waiting=$(sql -e 'SHOW PROCESSLIST' | grep -v "${tab}BACKUP STAGE" |
  grep -cE "${tab}[0-9]{2,}${tab}Waiting for (.* lock|table flush)$tab") || :
[ "$waiting" = 0 ] || { echo 'clients are waiting for locks'; exit 0; }
cd "$(sql --raw -e 'SELECT @@datadir')" || exit 1
set +f
reserve=$((64 * 1048576)) free=$(($(stat -f -c '%a * %S' .)))
for file in ibdata* undo*; do [ ! -f "$file" ] || reserve=$((reserve + $(stat -c %s "$file"))); done
[ "$free" -gt "$reserve" ] || echo "the undo log could fill the volume, which has $((free / 1048576)) MiB free"

# shellcheck shell=sh
# Counts the keys, either on the source after a backup or on a restored server. On the source, $1 is the replication
# offset from before the backup. On a restored server, $1 is empty.
# The source's count may include keys that are too new to be in the backup. So the script also prints a lower bound.
# Creating a key advances the offset by at least 7 bytes. If there are 100 keys and the offset has grown by 70, the
# backup must have at least 90.
before=$1 keyspace='' offset=0 all=0 volatile=0 gone=0 dropped=''
# checksum DATABASE: prints the database's name, the number of keys read, and their checksum. Prints nothing if the Lua
# script in $CHECKSUM cannot read all keys.
checksum() {
  step='0 0 0' field_expiry=$(cli COMMAND INFO HPTTL | sed -n '/^hpttl/p')
  # shellcheck disable=SC2086
  while step=$(cli -n "$1" EVAL "$CHECKSUM" 0 $step "$field_expiry" '' "$before"); do
    case $step in '' | *[!0-9\ ]*) return ;; '0 '*) echo "db$1 ${step#0 }"; return ;; esac
  done
}
# $2 asks for checksums. They are computed before the offset is read, so that the offset shows any write during the
# scan.
checksums=$([ -z "$2" ] || for database in $(cli INFO keyspace | sed -n 's/^db\([0-9]*\):.*/\1/p'); do checksum "$database"; done)
info=$(cli INFO | tr -d '\r')
case $info in *'# Keyspace'*) ;; *) echo "INFO failed: $info" >&2; exit 1 ;; esac
for line in $info; do
  case $line in
    master_repl_offset:*) offset=${line#*:} ;;
    # Keys that have expired since the restore are added back to the count below, because they were restored correctly.
    # Evicted keys are not added back. If the restored server has too little memory for them, they count as lost.
    expired_keys:*) gone=${line#*:} ;;
    rdb_last_load_keys_expired:*) dropped=${line#*:} ;;
    db[0-9]*:keys=*) keyspace="$keyspace $line" ;;
  esac
done
[ "$offset" -ge "${before:=$offset}" ] || before=0
# counted NAME COUNT [exact [CHECKSUM]]
counted() {
  least=$(($2 - (offset - before) / 7))
  if [ "$least" -le 0 ]; then row "$1" "$2" -
  elif [ "$offset" = "$before" ]; then row "$1" "$2" "$least" "${3:-}" ${4:+"$4"}
  else row "$1" "$2" "$least"; fi
}
for line in $keyspace; do
  keys=${line#*keys=} expiring=${line#*expires=}
  keys=${keys%%,*} expiring=${expiring%%,*}
  all=$((all + keys - expiring)) volatile=$((volatile + expiring))
  # SCAN may return a key twice, so use the checksum only if the number of keys read matches the count from INFO.
  sum=$(printf '%s\n' "$checksums" | sed -n "s/^${line%%:*} $((keys - expiring)) //p")
  counted "${line%%:*} (keys without expiry)" $((keys - expiring)) exact "$sum"
done
if [ -n "$1" ]; then
  # Record this count only on Redis 7 or later. An older server does not report how many expired keys it dropped while
  # loading, so a restore could not check the count.
  [ -z "$dropped" ] || [ $volatile = 0 ] || counted 'keys with an expiry' $volatile
else
  volatile=$((volatile + gone + ${dropped:-0}))
  row 'keys with an expiry' $volatile
  # check-rdb.sh prints the expected values of these two counts.
  row 'keys without expiry in the RDB file' $all
  row 'keys loaded from the RDB file' $((all + volatile))
fi

# shellcheck shell=sh
# Runs after the copy; $1 is the replication offset from before it. Each key that was created since then added at least 7 bytes
# to the offset, which bounds how many of today's keys the copy may lack. Keys with an expiry may be gone by the time of a restore.
before=$1 keyspace='' offset=0 present=0 loaded=0
info=$(cli INFO | tr -d '\r')
case $info in *'# Keyspace'*) ;; *) echo "INFO failed: $info" >&2; exit 1 ;; esac
for line in $info; do
  case $line in
    master_repl_offset:*) offset=${line#*:} ;;
    expired_keys:*) present=$((present + ${line#*:})) ;;
    rdb_last_load_keys_loaded:* | rdb_last_load_keys_expired:*) loaded=$((loaded + ${line#*:})) ;;
    db[0-9]*:keys=*) keyspace="$keyspace $line" ;;
  esac
done
[ "$offset" -ge "${before:=$offset}" ] || before=0
for line in $keyspace; do
  keys=${line#*keys=} expiring=${line#*expires=}
  keys=${keys%%,*} expiring=${expiring%%,*}
  lasting=$((keys - expiring)) present=$((present + keys)) all=$((${all:-0} + keys - expiring))
  least=$((lasting - (offset - before) / 7))
  [ "$least" -gt 0 ] || least=-
  row "${line%%:*} (keys without expiry)" "$lasting" "$least"
done
# Only a restored server is asked without an offset. check-rdb.sh says what these two must be.
if [ -z "$1" ]; then
  row 'keys without expiry in the RDB file' "${all:-0}"
  row 'keys loaded from the RDB file' $((loaded > present ? loaded : present))
fi

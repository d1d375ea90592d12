# shellcheck shell=sh disable=SC2154
# Keeps a copy of the keys that are about to leave this master. MIGRATE deletes a key as soon as the target has it in
# memory, so the copy is the only durable one until the target has synced.
#   keep "SHARD-IDS RUN-IDS" CENSUS SLOT...  writes the copy
#   census                                   prints the CENSUS of the copy
#   mark|markers|unmark NAME...              sets, reads or deletes the marker keys of markers.ts
#   record missing|doubtful COUNT            records that the batch has lost keys, or may have
#   move-rest SLOT ADDRESS COUNT [REPLACE]   moves the keys that are left in an open slot, COUNT at a time
#   drop-rest SLOT COUNT                     deletes them instead
#   count-absent FIRST BEFORE                counts the keys of these slots that their present master lacks
#   put-back FIRST BEFORE                    creates those keys
#   persist                                  returns once this member's data is on its disk
#   discard                                  deletes the copy
fail() { echo "$1" >&2; exit 1; }
flush() { sync -f "$directory" 2>/dev/null || sync; }
fact() { cli INFO persistence | tr -d '\r' | sed -n "s/^$1://p"; }
until_fact() { until [ "$(fact "$1")" = "$2" ]; do cli PING >/dev/null || exit; sleep 0.2 2>/dev/null || sleep 1; done; }

# Returns the arguments of RESTORE. The client needs several times a value's size, in the server's container.
entry="if (redis.call('memory', 'usage', KEYS[1]) or 0) > 104857600 then return redis.error_reply('ERR a key has more than 100 MiB') end \
local value, left, now = redis.call('dump', KEYS[1]), redis.call('pttl', KEYS[1]), redis.call('time') \
return value and {KEYS[1], string.format('%.0f', left < 0 and 0 or now[1] * 1000 + now[2] / 1000 + left), value}"
is_absent="local deadline = tonumber(ARGV[1]) \
return (deadline == 0 or deadline > redis.call('time')[1] * 1000 + 1000) and 1 - redis.call('exists', KEYS[1]) or 0"
marker=perdure-moving: marker_seconds=7200

keep() {
  keyspace=$(cli INFO keyspace) && script=$(cli SCRIPT LOAD "$entry") || return
  case $script in *[!0-9a-f]*) echo "$script" >&2; return 1 ;; esac
  for database in $(printf '%s\n' "$keyspace" | sed -n 's/^db\([0-9]*\):.*/\1/p'); do
    # With --no-raw, the client quotes a string in the way that it reads one, so any name or value is safe.
    { for slot; do printf 'ECHO "slot %s"\nCLUSTER GETKEYSINSLOT %s 2147483647\n' "$slot" "$slot"; done; echo 'ECHO end'; } |
      cli -n "$database" --no-raw | grep -v "^ *[0-9]*) \"$marker" >"$copy.new/keys"
    is_whole "$copy.new/keys" || return
    { sed -n "s/^\"slot /ECHO &/p; s/^ *[0-9]*) \(\".*\"\)\$/EVALSHA $script 1 \1/p" "$copy.new/keys"; echo 'ECHO end'; } |
      cli -n "$database" --no-raw >"$copy.new/db$database"
    is_whole "$copy.new/db$database" || return
    [ "$(grep -c '^ *[0-9]*) ' "$copy.new/keys")" = "$(grep -c -e '^1) ' -e '^(nil)' "$copy.new/db$database")" ] || return
  done
}
quoted() { printf '"%s"' "$(printf %s "$1" | od -An -v -tx1 | tr -d '\n' | sed 's/  */\\x/g; s/\\x$//')"; }
names_in() { cli -n "$database" --no-raw CLUSTER GETKEYSINSLOT "$1" "$2" | sed -n 's/^ *[0-9]*)//p'; }
# If both ends have a key, the value that clients see must win. That is this member's with REPLACE, or else the other's.
move_rest() {
  keyspace=$(cli INFO keyspace) || fail 'the keys cannot be counted'
  [ "$(cli -h "$2" PING)" = PONG ] || fail "$2 cannot be reached"
  auth=${REDISCLI_AUTH:+AUTH${login:+2 $(quoted "$login")} $(quoted "$REDISCLI_AUTH")}
  for database in $(printf '%s\n' "$keyspace" | sed -n 's/^db\([0-9]*\):.*/\1/p'); do
    until [ "$(cli -n "$database" CLUSTER COUNTKEYSINSLOT "$1")" = 0 ]; do
      names=$(names_in "$1" "$3")
      # A marker that arrives after a failure proves nothing.
      printf '%s\n' "$names" | grep "^ \"$marker" | while read -r name; do
        printf 'ASKING\nSET %s late EX %s\n' "$name" "$marker_seconds" | cli -n "$database" | tail -n 1 | grep -qx OK ||
          printf 'ASKING\nUNLINK %s\n' "$name" | cli -n "$database" >/dev/null
      done
      said=$({
        printf 'MIGRATE %s %s "" %s 60000 %s %s KEYS' "$2" "$port" "$database" "${4:-}" "$auth"
        printf %s "$names" | tr -d '\n'
        echo
      } | cli -n "$database" 2>&1)
      case $said in
        OK* | NOKEY*) ;;
        *BUSYKEY*)
          printf '%s\n' "$names" | while read -r name; do printf 'ASKING\nUNLINK %s\n' "$name"; done |
            cli -n "$database" | grep -qx 1 || fail "the outdated keys of slot $1 could not be deleted" ;;
        *) fail "slot $1 could not be moved: $said" ;;
      esac
    done
  done
}
# Runs a command for each of $names in a slot that this member imports. "&" stands for the name.
on_names() {
  said=$(printf '%s\n' "$names" | sed "s/.*/ASKING\\n$1/" | cli -n "$database" --no-raw 2>&1) &&
    ! printf '%s\n' "$said" | grep -q '^(error)'
}
# The keys expire, because a command that deletes them would be counted as a client's. A full server refuses that.
drop_rest() {
  keyspace=$(cli INFO keyspace) || fail 'the keys cannot be counted'
  for database in $(printf '%s\n' "$keyspace" | sed -n 's/^db\([0-9]*\):.*/\1/p'); do
    until [ "$(cli -n "$database" CLUSTER COUNTKEYSINSLOT "$1")" = 0 ]; do
      names=$(names_in "$1" "$2")
      { on_names 'SET & "" PX 1' && on_names 'EXISTS &'; } || on_names 'UNLINK &' ||
        fail "the outdated keys of slot $1 could not be deleted: $(printf '%s\n' "$said" | tail -n 1)"
    done
  done
}
# Prints the name, the deadline and the value of each key in the slots from $1 to before $2, on a line each.
entries() { sed -n "/^\"slot $1\"/,/^\"slot $2\"/p" "$file" | grep '^[123]) '; }
is_whole() { ! grep -m 1 '^(error)' "$1" >&2 && [ "$(tail -n 1 "$1")" = '"end"' ]; }

[ -d "$directory" ] || fail 'the data directory is unknown'
case $1 in
  keep)
    target=$2 census=$3; shift 3
    [ ! -e "$copy" ] || fail "$copy exists already"
    rm -rf "$copy.new" && mkdir -m 700 "$copy.new" && keep "$@" && echo "$census" >"$copy.new/census" &&
      echo "$target" >"$copy.new/target" && flush && mv "$copy.new" "$copy" && flush && exit 0
    rm -rf "$copy.new"
    fail "no copy of the keys could be kept in $copy" ;;
  census) sed 's/^/census:/' "$copy/census" ;;
  # A master that is full refuses the markers. Its slots then count as doubtful after a failure.
  mark)
    shift
    for name; do printf 'SET %s "slot %s" EX %s\nGET %s\n' "$name" "${name##*:}" "$marker_seconds" "$name"; done | cli --no-raw ;;
  markers)
    shift
    said=$(printf 'GET %s\n' "$@" | cli -c --no-raw 2>&1)
    [ "$(printf '%s\n' "$said" | grep -c -e '^"' -e '^(nil)')" = $# ] || fail 'the marker keys of the batch cannot be read'
    printf '%s\n' "$said" ;;
  unmark) shift; printf 'UNLINK %s\n' "$@" | cli -c >/dev/null ;;
  record) echo "$3" >"$copy/$2" && flush ;;
  move-rest) shift; move_rest "$@" ;;
  drop-rest) shift; drop_rest "$@" ;;
  count-absent)
    for file in "$copy"/db*; do
      [ -e "$file" ] || continue
      said=$(entries "$2" "$3" | sed -n "/^1) /{N;s/^1) /EVAL \"$is_absent\" 1 /;s/\\n2) / /p;}" |
        cli -c -n "${file##*/db}" --no-raw | grep '^(integer)')
      [ "$(printf %s "$said" | grep -c .)" = "$(entries "$2" "$3" | grep -c '^1) ')" ] || fail "the keys of $file cannot be looked up"
      echo "absent:$(printf %s "$said" | grep -c 1)"
    done ;;
  put-back)
    for file in "$copy"/db*; do
      [ -e "$file" ] || continue
      found=$(entries "$2" "$3" | sed -n '/^1) /{N;N;s/^1) /RESTORE /;s/\n[23]) / /g;s/$/ ABSTTL/p;}' |
        cli -c -n "${file##*/db}" --no-raw | grep -c -e '^OK' -e '^(error) BUSYKEY')
      [ "$found" = "$(entries "$2" "$3" | grep -c '^1) ')" ] || fail "only $found keys of $file could be put back"
    done ;;
  persist)
    if [ "$(fact aof_enabled)" = 1 ]; then
      until_fact aof_buffer_length 0
      [ "$(fact aof_last_write_status)" = ok ] || fail 'the append-only file cannot be written'
    elif [ "$(cli CONFIG GET save 2>&1)" != save ]; then
      until_fact rdb_bgsave_in_progress 0
      said=$(cli BGSAVE 2>&1)
      case $said in *started* | *'save already in progress'*) ;; *) fail "BGSAVE failed: $said" ;; esac
      until_fact rdb_bgsave_in_progress 0
      [ "$(fact rdb_last_bgsave_status)" = ok ] || fail 'BGSAVE failed; the log of the server has the reason'
    fi
    flush ;;
  discard) rm -rf "$copy.new" && mv "$copy" "$copy.new" && flush && rm -rf "$copy.new" ;;
esac

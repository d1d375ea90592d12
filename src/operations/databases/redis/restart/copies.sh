# shellcheck shell=sh disable=SC2154
# Keeps a server's data files where its next start cannot overwrite them, and puts them back. The copies are hard links:
# Redis replaces its files by renaming and only appends to them, so a link needs no room or time.
fail() { echo "$1" >&2; exit 1; }
[ -n "$directory" ] || fail 'the CONFIG command is renamed or denied'
dump=$(setting dbfilename) && appends=$(setting appendonly) || exit 1
if [ "$appends" = yes ]; then source=$directory/${folder:+$folder/}$log; else source=$directory/$dump; fi

eviction_limit() { if [ "$(setting maxmemory-policy)" = noeviction ]; then echo 0; else setting maxmemory; fi; }

# Whether the server has evicted keys under a lower limit than that of the copy $1. A full cache evicts all the time.
has_evicted() {
  limit=$(cat "$1/eviction-limit" 2>/dev/null) && [ "$(field evicted_keys "$(ask INFO)")" -gt 0 ] &&
    { [ "$limit" = 0 ] || [ "$(eviction_limit)" -lt "$limit" ]; }
}

record_sizes() { find "$copy" -name '*.aof' -exec ls -ln {} + >"$copy/sizes"; }

# Prints the last of the first $2 bytes of the file $1, in hexadecimal.
end_of() {
  skipped=$(($2 > 256 ? $2 - 256 : 0))
  tail -c "+$((skipped + 1))" "$1" | head -c "$(($2 - skipped))" | od -An -v -tx1 | tr -d ' \n'
}

# Records what a start with all the data must load: the append-only files up to their present ends, or this many keys.
record_extent() {
  if [ "$appends" = yes ]; then
    for part in "$copy"/*.aof "$copy"/*/*.aof "$copy"/*/*.rdb; do
      [ -e "$part" ] && size=$(wc -c <"$part") && echo "$size x$(end_of "$part" "$size") $part"
    done >"$copy/ends"
  else
    keys=0
    for count in $(ask INFO keyspace | sed -n 's/^db[0-9]*:keys=\([0-9]*\).*/\1/p'); do keys=$((keys + count)); done
    echo "$keys" >"$copy/keys"
  fi
}

# Prints the append-only file $1 as the former server left it. It had $2 bytes shortly before that server stopped.
# Every server begins its writes with SELECT, so if only one follows, that is where the former server's writes end.
until_the_stop() {
  lines=$(tail -c "+$(($2 + 1))" "$1" | tr -c 'A-Z0-9*\n' . | grep -n -x -B5 'SELECT.') || return
  [ "$(printf '%s\n' "$lines" | grep -c :)" = 1 ] || return
  last=$(($(printf '%s\n' "$lines" | sed -n 's/:.*//p') - 3))
  # In a transaction, SELECT may come second.
  case $lines in "$((last - 2))-*1."*"$last-MULTI."?"$((last + 1))-"*) last=$((last - 3)) ;; esac
  [ "$last" -ge 0 ] && head -c "$2" "$1" && tail -c "+$(($2 + 1))" "$1" | head -n "$last"
}

# A server that has loaded the copy's append-only file has logged its evictions there. The whole file stays as "uncut".
remove_evictions() {
  [ "$appends" = yes ] && [ -e "$copy/sizes" ] && has_evicted "$copy" || return 0
  while read -r _ _ _ _ former_size _ _ _ part; do
    [ "$(wc -c <"$part")" -gt "$former_size" ] || continue
    uncut=$copy/uncut
    while [ -e "$uncut" ]; do uncut=$uncut+; done
    # shellcheck disable=SC3013
    [ "$part" -ef "${source%/*}/${part##*/}" ] && until_the_stop "$part" "$former_size" >"$copy/cut" &&
      sync "$copy/cut" && ln "$part" "$uncut" && mv "$copy/cut" "$part" && continue
    rm -f "$copy/cut"
    fail "it has logged evictions in the copy's append-only file. Its former size is in $copy/sizes"
  done <"$copy/sizes"
  record_sizes
}

# Links the file $1 as $2, even if $1 is a symbolic link. BusyBox's ln has no -L.
link_file() { ln "$(readlink -f "$1")" "$2"; }
link_parts() { for part in "$source".*; do link_file "$part" "$1/${part##*/}" || return; done; }

keep() {
  copy=$directory/$1
  [ -e "$source" ] || [ -e "$source.manifest" ] || exit 0
  # Clients may have deleted the last key since the server was queried. An empty start would then be right.
  [ "$appends" = yes ] || cli INFO keyspace | grep -q '^db' || exit 0
  rm -rf "$copy" && mkdir "$copy" || exit 1
  if [ "$appends" != yes ]; then link_file "$source" "$copy/dump.rdb"
  elif [ -z "$folder" ]; then link_file "$source" "$copy/appendonly.aof"
  else
    mkdir "$copy/appendonlydir" && link_parts "$copy/appendonlydir" &&
      cp "$source.manifest" "$copy/manifest" && mv "$copy/manifest" "$copy/appendonlydir/appendonly.aof.manifest"
  fi || { rm -rf "$copy"; exit 1; }
  # The next server may append to the same files. Cutting them to these sizes removes its writes.
  [ "$appends" != yes ] || record_sizes
  record_extent
  ask INFO replication >"$copy/replication"
  eviction_limit >"$copy/eviction-limit"
  date +%s >"$copy/kept-at"
  printf '%s\n' "$copy" "$source"
}

# Prints the time that a snapshot records in its header, as a little-endian number after the name "ctime".
saved_at() {
  hex=$(od -An -v -tx1 -N256 "$1" 2>/dev/null | tr -d ' \n' | sed -nE 's/.*056374696d65c2(..)(..)(..)(..).*/\4\3\2\1/p')
  [ -n "$hex" ] && echo $((0x$hex))
}

# Whether one of the server's append-only files is a file of the copy $1.
shares_file() {
  for now in "$source" "$source".*; do
    for former in "$1"/*.* "$1"/appendonlydir/*; do
      # shellcheck disable=SC3013
      if [ "$now" -ef "$former" ]; then return 0; fi
    done
  done
  return 1
}

# Whether the server uses every append-only file of the copy $1, and each still has its recorded end.
has_recorded_ends() {
  [ -s "$1/ends" ] || return
  while read -r size end part; do
    # shellcheck disable=SC3013
    [ "$part" -ef "$source" ] || [ "$part" -ef "${source%/*}/${part##*/}" ] || return
    [ "$size" = 0 ] || [ "$end" != x ] || return
    [ "x$(end_of "$part" "$size")" = "$end" ] || return
  done <"$1/ends"
}

# flag NAME COMMAND...
flag() { name=$1 && shift && if "$@"; then echo "$name:yes"; else echo "$name:no"; fi; }

# Prints facts about the server and the copy $1 in the form of INFO. loaded-data.ts judges them.
describe_start() {
  # Read first, so that the statistics include any save that has written this snapshot.
  saved=$(saved_at "$source")
  info=$(ask INFO) && stats=$(ask INFO commandstats) || exit 1
  printf '%s\n' "$info" "$stats" "source:$source" "appends:$appends" "saved_at:$saved" "now:$(date +%s)" \
    "copy_saved_at:$(saved_at "$1/dump.rdb" || cat "$1/kept-at" 2>/dev/null)" "copy_keys:$(cat "$1/keys" 2>/dev/null)"
  sed -n 's/^master_repl/copy_&/p' "$1/replication" 2>/dev/null
  flag evicted_under_lower_limit has_evicted "$1"
  flag confirmed test -e "$1/loaded-by-$(field run_id "$info")"
  flag copy_exists test -d "$1"
  flag source_exists test -e "$source"
  flag shares_file shares_file "$1"
  flag recorded_ends has_recorded_ends "$1"
  flag first_increment test -e "$source.1.incr.aof"
  flag manifest_exists test -e "$source.manifest"
  flag manifest_older test "$source.manifest" -ot "$1/kept-at"
}

# Turns the copy's append-only files into a snapshot, which a server can load whatever its settings.
convert() (
  cd "$copy" || exit 1
  "${client%-cli}-server" --port 0 --unixsocket socket --dir . --appendonly yes --save '' --auto-aof-rewrite-percentage 0 \
    --databases "$(setting databases)" >convert.log 2>&1 </dev/null &
  unset REDISCLI_AUTH
  until [ "$("$client" -s socket PING 2>/dev/null)" = PONG ]; do
    kill -0 $! 2>/dev/null || fail "the append-only files cannot be loaded; see $copy/convert.log"
    sleep 1
  done
  said=$("$client" -s socket SAVE)
  "$client" -s socket SHUTDOWN NOSAVE
  wait
  [ "$said" = OK ] || fail "the append-only files cannot be saved as a snapshot: $said"
)

give_up() { cli CLIENT UNPAUSE >/dev/null 2>&1; fail "$1"; }
is_saved() { said=$(cli SAVE); [ "$said" = OK ]; }

# Prepares the files under another name, so that nothing is replaced unless all of them are ready.
stage() {
  rm -rf "$staged" && mkdir "$staged" && ln "$copy/dump.rdb" "$staged/dump" || return
  if [ "$appends" != yes ]; then :
  elif [ -z "$folder" ]; then cp "$copy/dump.rdb" "$staged/aof"
  else
    mkdir "$staged/aof" && ln "$copy/dump.rdb" "$staged/aof/$log.1.base.rdb" &&
      printf 'file "%s" seq 1 type b\n' "$log.1.base.rdb" >"$staged/aof/$log.manifest"
  fi
}

# Pauses writes, and saves what the server has now in a new directory of the copy, $aside.
set_aside() {
  aside=$copy/replaced
  while [ -e "$aside" ]; do aside=$aside+; done
  mkdir "$aside" || fail 'its present data cannot be set aside'
  cli CLIENT PAUSE 60000 WRITE >/dev/null 2>&1
  # This may still be the snapshot of the former server's shutdown.
  ln "$directory/$dump" "$aside/found.rdb" 2>/dev/null
  is_saved || { sleep 3; is_saved; } || give_up "its present data cannot be saved: $said"
  mv "$directory/$dump" "$aside/" || give_up 'its present data cannot be set aside'
}

# Returns the copy to the files $2, from which the former settings load. The server then writes no more files.
return_files() {
  copy=$1
  # A server that cannot reach the copy has not overwritten its files either.
  [ -d "$copy" ] || exit 0
  remove_evictions
  set_aside
  cli REPLICAOF NO ONE >/dev/null 2>&1
  [ "$(cli CONFIG SET save '')$(cli CONFIG SET appendonly no)" = OKOK ] || give_up 'it cannot be kept from saving'
  if [ -d "$copy/appendonlydir" ]; then
    [ "$2" = "$source" ] || [ ! -e "$2.manifest" ] || exit 0
    [ ! -e "${2%/*}" ] || mv "${2%/*}" "$aside/" || exit 1
    mkdir "${2%/*}" && ln "$copy/appendonlydir/${2##*/}".* "${2%/*}/"
  else
    [ ! -e "$2" ] || mv "$2" "$aside/found-${2##*/}" || exit 1
    if [ -e "$copy/appendonly.aof" ]; then ln "$copy/appendonly.aof" "$2"; else ln "$copy/dump.rdb" "$2"; fi
  fi
}

# Puts the copy where the running server has loaded its data from, and ends the server, so that its container restarts.
# What the server has now is saved in the copy's directory "replaced".
put_back() {
  copy=$1 staged=$directory/perdure-staged aof=$directory/${folder:-$log}
  [ -d "$copy" ] || fail "it cannot reach $copy"
  [ "$(cli ROLE | sed -n 1p)" = master ] || fail 'its settings make it a replica'
  remove_evictions
  [ -e "$copy/dump.rdb" ] || convert || exit 1
  stage || { rm -rf "$staged"; fail "$directory is not on the volume of the copy, or has no room"; }
  set_aside
  mv "$staged/dump" "$directory/$dump"
  if [ "$appends" = yes ]; then mv "$aof" "$aside/" && mv "$staged/aof" "$aof"; fi
  rmdir "$staged"
  said=$(cli SHUTDOWN NOSAVE 2>&1)
  [ "$(cli PING 2>/dev/null)" = PONG ] || exit 0
  if [ "$appends" = yes ]; then rm -rf "$aof" && mv "$aside/${aof##*/}" "$aof"; fi
  mv "$aside/$dump" "$directory/$dump"
  give_up "SHUTDOWN failed: $said"
}

case $1 in
  keep-copy) keep "$2" ;;
  data-source) describe_start "$2" ;;
  return-files) return_files "$2" "$3" ;;
  put-back) put_back "$2" ;;
esac

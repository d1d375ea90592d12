# shellcheck shell=sh disable=SC2154
# Prints where Redis keeps its data now, and what its configuration files say about that. The arguments are the values
# of --dir at the next start.
dump=$(setting dbfilename) && appends=$(setting appendonly) && channel=$(ask PUBSUB CHANNELS __sentinel__:hello) || exit 1
printf 'running-%s %s\n' dir "$directory" dbfilename "$dump" appenddirname "$folder" appendfilename "$log" appendonly "$appends"
case $stats in *'cmdstat_config|set:'* | *cmdstat_config:*) echo reconfigured ;; esac
[ "$channel" != __sentinel__:hello ] || echo sentinel

uptime=$(field uptime_in_seconds "$server") started=''
if [ -n "$file" ] && needs edits stat date; then started=$(($(date +%s) - ${uptime:-0})); fi
# directives FILE DEPTH
directives() {
  case $1 in /*) ;; *) echo unreadable; return ;; esac
  if [ ! -f "$1" ] || [ ! -r "$1" ] || [ "$2" -gt 8 ]; then echo unreadable; return; fi
  [ -z "$started" ] || [ "$(stat -Lc %Y "$1")" -le "$started" ] || echo edited
  grep -iE '^[[:space:]]*(include|dir|dbfilename|append(dir|file)name|replicaof|slaveof)[[:space:]]' "$1" |
    tr -d "\r\"'" | while read -r name value; do
    name=$(echo "$name" | tr '[:upper:]' '[:lower:]')
    case $name in
      include) for each in $value; do case $each in /*\**) ;; *) directives "$each" $(($2 + 1)) ;; esac; done ;;
      slaveof) printf 'file-replicaof %s\n' "$value" ;;
      *) printf 'file-%s %s\n' "$name" "$value" ;;
    esac
  done
}
found=$([ -z "$file" ] || directives "$file" 0)
printf '%s\n' "$found"

# Redis enters each `dir` in turn, so a relative one starts from the one before it.
{ printf '%s\n' "$found" | sed -n 's/^file-dir //p'; printf '%s\n' "$@"; } | {
  next=$PWD
  while read -r each; do case $each in '') ;; /*) next=$each ;; *) next=$next/$each ;; esac; done
  # shellcheck disable=SC3013
  [ ! -d "$directory" ] || [ "$next" -ef "$directory" ] || printf 'other-dir %s\n' "$next"
}

if [ "$appends" = yes ] && [ -n "$folder" ] && [ -x "$directory/$folder" ]; then
  [ -e "$directory/$folder/$log.manifest" ] || echo no-manifest
fi

# verify FORMAT FILE: without --fix, a checker only reads.
verify() {
  checker=$(command -v "redis-check-$1" || command -v "valkey-check-$1") ||
    { unknown corruption "the image has no redis-check-$1 or valkey-check-$1"; return 0; }
  errors=''
  for _ in 1 2; do
    said=$("$checker" "$2" 2>&1 </dev/null) && return
    earlier=$errors
    errors=$(printf '%s\n' "$said" | grep -aE '^AOF analyzed|format error|RDB ERROR|Invalid object type' | tr '\n' ' ')
    # Redis answers only after it has finished the write that it was in.
    cli PING >/dev/null
  done
  printf 'aof-error %s\n' "$earlier" "$errors"
  return 1
}
manifest=$directory/$folder/$log.manifest
if [ -z "$directory" ] || [ "${size:-0}" = 0 ]; then :
# The checker shares the container's memory with the server.
elif [ "$size" -gt 67108864 ]; then echo too-large
elif [ -z "$folder" ]; then verify aof "$directory/$log"
elif version=$(field valkey_version "$server"); [ "0${version%%.*}" -lt 9 ] || [ ! -r "$manifest" ]; then verify aof "$manifest"
else
  # Given a manifest, the checker of Valkey 9 rejects a valid base file, which starts with VALKEY instead of REDIS.
  sed -nE 's/^file (.+) seq [0-9]+ type [bi].*/\1/p' "$manifest" | tr -d '"' | while read -r part; do
    case $part in *.rdb) format=rdb ;; *) format=aof ;; esac
    verify $format "$directory/$folder/$part" || break
  done
fi
:

# shellcheck shell=sh disable=SC2154
# Prints where Redis keeps its data now, and what its configuration files say about that. The arguments are the values
# of --dir at the next start.
info() { printf '%s\n' "$server" | tr -d '\r' | sed -n "s/^$1://p"; }
setting() { cli CONFIG GET "$1" 2>/dev/null | { read -r key && [ "$key" = "$1" ] && cat; }; }
for name in dir dbfilename appenddirname appendfilename appendonly; do echo "running-$name $(setting $name)"; done
case $(cli INFO commandstats) in *'cmdstat_config|set:'* | *cmdstat_config:*) echo reconfigured ;; esac
[ "$(cli PUBSUB CHANNELS __sentinel__:hello)" != __sentinel__:hello ] || echo sentinel

uptime=$(info uptime_in_seconds)
started=$(($(date +%s) - ${uptime:-0}))
# directives FILE DEPTH
directives() {
  case $1 in /*) ;; *) echo unreadable; return ;; esac
  if [ ! -f "$1" ] || [ ! -r "$1" ] || [ "$2" -gt 8 ]; then echo unreadable; return; fi
  [ "$(stat -Lc %Y "$1" 2>/dev/null || echo 0)" -le $started ] || echo edited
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
file=$(info config_file) directory=$(setting dir)
found=$([ -z "$file" ] || directives "$file" 0)
printf '%s\n' "$found"

# Redis enters each `dir` in turn, so a relative one starts from the one before it.
{ printf '%s\n' "$found" | sed -n 's/^file-dir //p'; printf '%s\n' "$@"; } | {
  next=$PWD
  while read -r each; do case $each in '') ;; /*) next=$each ;; *) next=$next/$each ;; esac; done
  # shellcheck disable=SC3013
  [ ! -d "$directory" ] || [ "$next" -ef "$directory" ] || printf 'other-dir %s\n' "$next"
}

folder=$(setting appenddirname)
if [ "$(setting appendonly)" = yes ] && [ -n "$folder" ] && [ -x "$directory/$folder" ]; then
  [ -e "$directory/$folder/$(setting appendfilename).manifest" ] || echo no-manifest
fi

# Without --fix, the checker only reads. It shares the container's memory with the server, hence the limit of 64 MiB.
size=$(cli INFO persistence | tr -d '\r' | sed -n 's/^aof_current_size://p')
checker=$(command -v redis-check-aof || command -v valkey-check-aof)
if [ -n "$checker" ] && [ -n "$directory" ] && [ "${size:-0}" -gt 0 ] && [ "$size" -le 67108864 ]; then
  log=$(setting appendfilename)
  [ -z "$folder" ] || log=$folder/$log.manifest
  for _ in 1 2; do
    said=$("$checker" "$directory/$log" 2>&1 </dev/null) && break
    printf 'aof-error %s\n' "$(printf '%s\n' "$said" | grep -aE '^AOF analyzed|format error|RDB ERROR|Invalid object type' | tr '\n' ' ')"
    # Redis answers only after it has finished the write that it was in.
    cli PING >/dev/null
  done
fi
:

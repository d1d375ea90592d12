# shellcheck shell=sh disable=SC2154
# Has the server write its data to a new file, in the way that it would do so by itself later. Redis starts and accepts
# writes in a directory that it cannot write to, and refuses them only after its first save has failed.
fact() { field "$(cli INFO persistence)" "$1"; }
idle() { while cli INFO persistence | grep -qE '^(rdb_bgsave_in_progress|aof_rewrite_in_progress|aof_rewrite_scheduled):1'; do sleep 0.2 2>/dev/null || sleep 1; done; }
points=$(cli CONFIG GET save 2>/dev/null) || points=''
# The reply is only the setting's name if there are no save points. If CONFIG is disabled, assume the default ones,
# unless there is an AOF.
case $points:$(fact aof_enabled) in
  save:0) skip 'it has neither save points nor an append-only file' ;;
  save?*:[01] | *:0) command=BGSAVE status=rdb_last_bgsave_status file='RDB file' ;;
  *) command=BGREWRITEAOF status=aof_last_bgrewrite_status file='append-only file' ;;
esac
idle
reply=$(cli "$command" 2>&1) || :
case $reply in Background* | 'ERR Background '*'already in progress'*) ;; *) row unknown "$command was refused: $(printf '%s\n' "$reply" | head -n 1)"; exit 0 ;; esac
idle
case $(fact "$status") in
  ok) row detail "it wrote and synced a new $file" ;;
  err) row failed "it cannot write a new $file in $directory. Check the directory's owner and free space, and the server's log" ;;
esac

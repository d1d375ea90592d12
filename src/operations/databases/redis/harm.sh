# shellcheck shell=sh disable=SC2154,SC2034
# Tells watchdog.sh how a backup is harming the server. While its fork lives, each changed page takes memory twice, and
# the AOF cannot be rewritten. The container's memory use also covers the buffers that the server keeps for the backup.

note_room() {
  note_volume "$directory/"
  memory_first=$(free_memory 2>/dev/null) || :
  memory_free=$memory_first
}

find_harm() {
  memory_previous=${memory_free:-0}
  if memory_free=$(free_memory) && running_out "${memory_first:-0}" "$memory_previous" "$memory_free"; then
    harm="Redis was running out of memory, with $((memory_free / 1048576)) MiB left"
  fi
  check_volume && [ -n "$memory_free" ]
}

# Without diskless replication, the server first writes an RDB file. If that fills the volume, it refuses writes. The
# previous file is the better estimate of the size, because the format is compressed.
require_room_for_file() {
  [ -n "$volume_free" ] && [ "$(setting repl-diskless-sync)" = no ] || return 0
  needed=$(field "$(cli INFO memory)" used_memory_dataset)
  [ "${needed:-0}" -ge "$volume_free" ] || return 0
  if previous=$(stat -c %s "$directory/${rdb:-dump.rdb}" 2>/dev/null); then needed=$((previous * 10 / 9)); fi
  [ "$needed" -ge "$volume_free" ] || return 0
  echo "the RDB file may need $((needed / 1048576)) MiB in $directory, which has $((volume_free / 1048576)) MiB free. Set repl-diskless-sync to yes, or enlarge the volume" >&2
  exit 1
}

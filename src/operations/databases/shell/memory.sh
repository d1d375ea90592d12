# shellcheck shell=sh
# Prints the bytes left until the container or its node is out of memory. The page cache counts as free.
free_memory() {
  least=$(($(sed -n 's/^MemAvailable: *\([0-9]*\).*/\1/p' /proc/meminfo) * 1024))
  for file in /sys/fs/cgroup/memory.max /sys/fs/cgroup/memory/memory.limit_in_bytes; do
    if [ ! -r "$file" ] || ! read -r left <"$file" || [ "$left" = max ]; then continue; fi
    while read -r label number; do
      case $label in anon | rss | shmem | pagetables | sock) left=$((left - number)) ;; esac
    done <"${file%/*}/memory.stat"
    [ "$left" -ge "$least" ] || least=$left
  done
  echo "$least"
}

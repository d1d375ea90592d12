# shellcheck shell=sh
# Find the data directories by the lock file that the server keeps open in each. If the server runs as another user, its
# open files cannot be listed, so only the images' default directories are checked.
locks=$(for file in /proc/[0-9]*/fd; do ls -l "$file"; done 2>/dev/null | sed -n 's|.* -> \(/.*/node\.lock\)$|\1|p')
[ -n "$locks" ] || locks=$(for data in /usr/share/*search/data /bitnami/*search/data; do
  ls "$data/node.lock" "$data/nodes/0/node.lock" 2>/dev/null
done)
[ -n "$locks" ] || { echo "cannot find the server's data directory" >&2; exit 1; }
printf '%s\n' "$locks" | sed 's|/node\.lock$||; s|/nodes/[0-9]*$||' | sort -u | while IFS= read -r data; do row data data "$data"; done

# shellcheck shell=sh
# The server keeps a node.lock file open in each data directory, so look for those files in /proc. That finds nothing if
# the server runs as another user. In that case, try the default directories of the known images.
locks=$(for file in /proc/[0-9]*/fd; do ls -l "$file"; done 2>/dev/null | sed -n 's|.* -> \(/.*/node\.lock\)$|\1|p')
[ -n "$locks" ] || locks=$(for data in /usr/share/*search/data /bitnami/*search/data; do
  ls "$data/node.lock" "$data/nodes/0/node.lock" 2>/dev/null
done)
[ -n "$locks" ] || { echo "cannot find the server's data directory" >&2; exit 1; }
printf '%s\n' "$locks" | sed 's|/node\.lock$||; s|/nodes/[0-9]*$||' | sort -u | while IFS= read -r data; do row data data "$data"; done

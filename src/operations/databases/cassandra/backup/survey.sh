# shellcheck shell=sh disable=SC2154
number=0
for directory in $directories; do
  row data "data-$number" "$directory"
  number=$((number + 1))
done
# A snapshot makes these redundant, and a restore must start without them. Off a volume, they start empty anyway.
for role in commitlog hints saved_caches; do
  directory=$(setting "${role}_directory")
  directory=${directory:-$(property 'cassandra\.storagedir')/$role}
  case $(stat -c %m "$directory/." 2>/dev/null) in '' | /) ;; *) row data "$role" "$directory" ;; esac
done

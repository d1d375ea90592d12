# shellcheck shell=sh disable=SC2154
number=0
for directory in $directories; do
  row data "data-$number" "$directory"
  number=$((number + 1))
done
# A snapshot makes the directories below redundant, and a restored node must start without their contents. A directory
# that is not on a volume is skipped, because it starts empty anyway.
for role in commitlog hints saved_caches; do
  directory=$(setting "${role}_directory")
  directory=${directory:-$(property 'cassandra\.storagedir')/$role}
  case $(stat -c %m "$directory/." 2>/dev/null) in '' | /) ;; *) row data "$role" "$directory" ;; esac
done

# shellcheck shell=sh disable=SC2154
number=0
for directory in $directories; do
  row data "data-$number" "$directory"
  number=$((number + 1))
done
# The backup does not need the commit log, hints or saved caches. Their directories are still reported, because they
# must be empty when a restored node starts. A directory that is not on a volume is skipped, because it starts empty
# anyway.
for role in commitlog hints saved_caches; do
  directory=$(setting "${role}_directory")
  directory=${directory:-$(property 'cassandra\.storagedir')/$role}
  case $(stat -c %m "$directory/." 2>/dev/null) in '' | /) ;; *) row data "$role" "$directory" ;; esac
done

# shellcheck shell=sh
# Prints the modification time, the birth time and the path of files. Without a birth time, the second field is not a
# positive number.
#   sample MOUNT...   some files on each mount
#   stat FILE...      those of these files that exist
for program in stat find xargs; do
  command -v $program >/dev/null || { echo "the image has no $program" >&2; exit 1; }
done
verb=$1
shift
# The errors that are dropped are about files that have gone, or that this user may not read. Neither counts as kept.
if [ "$verb" = stat ]; then
  stat -c '%Y %W %n' "$@" 2>/dev/null || :
else
  for mount; do
    [ -d "$mount" ] || continue
    ls "$mount" >/dev/null || exit
    find "$mount" -xdev -type f 2>/dev/null | head -n 1000 | tr '\n' '\0' | xargs -0 stat -c '%Y %W %n' 2>/dev/null || :
  done
fi

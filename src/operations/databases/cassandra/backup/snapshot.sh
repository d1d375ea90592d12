# shellcheck shell=sh
# Handles the files of a snapshot. Arguments: the action, the tag, and the data directories. For `remove`, the tag may be a pattern.
set -e
action=$1 tag=$2
shift 2
list() { for each in */*/snapshots/"$tag"; do [ ! -d "$each" ] || find "$each" -type f; done; }
for directory; do
  cd "$directory"
  case $action in
  # Create a marker file. A concurrent backup deletes the marker before it deletes the snapshot, so a snapshot that
  # still has its marker is complete.
  begin) : >"$tag" ;;
  list)
    list
    [ -e "$tag" ] || { echo 'another backup has removed the snapshot' >&2; exit 1; }
    ;;
  pack)
    # tar exits with 1 if a file changed, which is expected because compaction changes the link counts. A missing file
    # gives status 2.
    status=0
    list | tar -cf - --hard-dereference --warning=no-file-changed -T - || status=$?
    [ $status -le 1 ]
    ;;
  # Unlike `nodetool clearsnapshot`, this action takes a pattern, and works while the server hangs.
  remove)
    # shellcheck disable=SC2086
    rm -rf ./$tag ./*/*/snapshots/$tag
    ;;
  esac
done

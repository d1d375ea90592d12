# shellcheck shell=sh
# Handles the files of a temporary repository. Arguments: the action, the directory, and the archive format.
set -e
directory=$2
case $1 in
# The images of Elasticsearch 9 have zip, but no tar.
format) if command -v tar >/dev/null; then echo tar; else echo zip; fi ;;
pack)
  cd "$directory"
  if [ "$3" = tar ]; then tar -cf - .; else zip -q0r "$directory.zip" .; cat "$directory.zip"; fi
  [ -d "$directory" ] || { echo 'another backup has removed the snapshot' >&2; exit 1; }
  ;;
unpack)
  rm -rf "$directory"
  mkdir -p "$directory"
  cd "$directory"
  if [ "$3" = tar ]; then tar -xmof -; else cat >"$directory.zip"; unzip -q "$directory.zip"; rm "$directory.zip"; fi
  : >unpacked
  ;;
unpacked) [ ! -e "$directory/unpacked" ] || echo true ;;
remove)
  # Rename the directory before deleting it, so that a concurrent `pack` fails instead of producing an archive with
  # files missing.
  rm -rf "$directory.old" "$directory.zip"
  [ ! -e "$directory" ] || mv "$directory" "$directory.old"
  rm -rf "$directory.old"
  ;;
prune) rmdir "$directory" 2>/dev/null || : ;;
esac

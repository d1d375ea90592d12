# shellcheck shell=sh
# The work around the passes of volumes/copy.sh. `sizes` runs in a database's container, and the rest in a mover.
set -e
case $1 in
  sizes)
    sum() { total=0; while read -r size _; do total=$((total + size)); done; echo "$total"; }
    # Files may vanish meanwhile.
    find "$2" -type f -exec du -k {} + 2>/dev/null | sum
    find "$2" -type f -mmin -1 -exec du -k {} + 2>/dev/null | sum ;;
  make) mkdir "$2" ;;
  # Lists what the volume $2 has outside the directory $3. An entrypoint's markers are empty, and do not count.
  outside) find "$2" -path "$3" -prune -o -type d ! -readable -prune ! -name lost+found -printf '%P\n' -o -type f -size +0 -printf '%P\n' | head -n 20 ;;
  # Gives the copy $2 to the user who has written the empty database $3. Without root, the mover is that user.
  give)
    [ "$(id -u)" = 0 ] || exit 0
    owner=$(find "$3" -maxdepth 1 ! -path "$2" ! -uid 0 -printf '%U:%G\n' | tail -n 1)
    chown -hR "${owner:-0:0}" "$2" ;;
esac

# shellcheck shell=sh disable=SC2154
# Prints the free KiB of each log directory, and the KiB of each partition in it.
set +f
for directory in $directories; do
  df -Pk "$directory" | { read -r _ && read -r _ _ _ free _ && echo "free $free"; }
  # Ignore errors, because retention may delete a segment while du runs.
  du -sk "$directory"/*-[0-9]* 2>/dev/null || :
done

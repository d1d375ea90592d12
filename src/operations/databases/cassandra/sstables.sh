# shellcheck shell=sh disable=SC2154,SC2086
# Prints the format version of each live SSTable, the most recently written first.
find $directories -mindepth 3 -maxdepth 3 -name '*-Data.db' -exec stat -c '%Y %n' {} + 2>/dev/null | sort -rn |
  sed 's|.*/||; s/-.*//' | uniq

# shellcheck shell=sh
# Puts the files in $1 in the place of the empty database in $2. The entrypoint's own files begin with a dot, and stay.
copy=$1 target=$2
remove() { case $2 in .*) ;; *) rm -rf "$1" ;; esac; }
bring() { rm -rf "${target:?}/$2"; mv "$1" "$target/"; }
each_entry "$target" remove
each_entry "$copy" bring
rm -rf "$copy"
# An index of binary logs may have the former directory in its paths.
for index in "$target"/*.index; do
  [ -s "$index" ] || continue
  logs=$(sed 's|.*/|./|' "$index")
  printf '%s\n' "$logs" >"$index"
done
: >"$target/.perdure-adopted"
flush "$target"

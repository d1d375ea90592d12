# shellcheck shell=sh
# each_entry DIRECTORY FUNCTION: calls the function with the path and the name of each entry, except for lost+found and
# Perdure's own directories.
each_entry() {
  for entry in "$1"/* "$1"/.[!.]* "$1"/..?*; do
    [ -e "$entry" ] || [ -L "$entry" ] || continue
    case ${entry##*/} in lost+found | .perdure-copy) ;; *) "$2" "$entry" "${entry##*/}" ;; esac
  done
}

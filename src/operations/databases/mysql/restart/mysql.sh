# shellcheck shell=sh disable=SC2154,SC3013
# Prints the MEMORY tables with rows, and the datadir of the option files if it is not the one in use. Sets $directory and
# $pid_file.
directory=$(sql -e 'SELECT @@datadir') && base=$(sql -e 'SELECT @@basedir') && pid_file=$(sql -e 'SELECT @@pid_file') || exit 1
echo "running-dir $directory"
sql -e "$fresh_counts SELECT CONCAT('memory ', table_schema, '.', table_name) $filled_memory_tables" || exit 1

compare_datadir() {
  read -r program || { unknown datadir "the server's /proc/PID/cmdline is unreadable"; return; }
  case ${program##*/} in mysqld | mariadbd) ;; *) unknown datadir 'the server is neither mysqld nor mariadbd'; return ;; esac
  while read -r word; do
    case $word in --datadir* | -h* | --no-defaults) return ;; --defaults-*=*) set -- "$@" "$word" ;; esac
  done
  options=$("$program" "$@" --print-defaults </dev/null) || { unknown datadir "${program##*/} --print-defaults failed"; return; }
  next=$(printf ' %s\n' "$options" | tr '\n' ' ' | sed -nE 's/.* --(loose[-_])?datadir=//p' | sed 's/ --.*//; s/ *$//')
  case $next in
    '')
      # Without --defaults-file, the server may have read a file that this user does not.
      case $* in *--defaults-file=*) ;; *) return ;; esac
      for next in /var/lib/mysql "$base/data" "$base/var"; do [ ! "$next" -ef "$directory" ] || return; done
      next='the default' ;;
    /*) ;;
    *) [ ! "$next" -ef "$directory" ] || return; next=$base/$next ;;
  esac
  [ ! -d "$directory" ] || [ "$next" -ef "$directory" ] || printf 'other-dir %s\n' "$next"
}
case $pid_file in /*) ;; *) pid_file=$directory/$pid_file ;; esac
if ! read -r pid <"$pid_file"; then unknown datadir "the server's PID file is unreadable"
elif needs datadir sed tr; then tr '\0' '\n' <"/proc/$pid/cmdline" | compare_datadir; fi 2>/dev/null

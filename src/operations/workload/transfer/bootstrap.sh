# shellcheck shell=sh
# Reads a script and its arguments from stdin, and runs the script. Using stdin instead of the command line keeps the
# URL of the exec request short. The first input line gives the number of lines that follow: one for the script, and one
# for each argument.
# A database that runs as PID 1 inherits orphaned processes, and may crash if one of them fails. So the subshell below
# outlives the processes that it starts, and always exits with 0. See `supervised` in databases/shell/script.ts.
(
  trap : HUP INT PIPE TERM
  read -r perdure_left || exit 0
  while [ "$perdure_left" -gt 0 ]; do
    IFS= read -r perdure_word || exit 0
    perdure_word=$(printf '%b.' "$perdure_word")
    set -- "$@" "${perdure_word%.}"
    perdure_left=$((perdure_left - 1))
  done
  perdure_word=$1
  shift
  eval "$perdure_word"
  exit 0
)
exit 0

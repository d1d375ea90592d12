# shellcheck shell=sh
# Reads a script and its arguments from stdin, one word a line, so that the URL of the exec request stays short.
# This subshell outlives all other processes and exits with 0, for the reason given at `supervised` in databases/shell/script.ts.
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

# shellcheck shell=sh disable=SC2154
unhex() { for byte in $(printf %s "$1" | sed 's/../& /g'); do printf '%b' "\\0$(printf %o "0x$byte")"; done; }
# change_roles SQL OPTION...: runs SQL on the recovered files, in $database or template1, and sets $said to the server's
# messages. An error does not quote the SQL, because it has passwords.
database=
change_roles() {
  statement=$1
  shift
  said=$(printf '%s\n' "$statement" | $as postgres --single -j -c synchronous_commit=local "$@" \
    -c default_transaction_read_only=off -c log_error_verbosity=terse -c log_min_error_statement=panic \
    -c log_statement=none -c log_min_duration_statement=-1 -c log_min_messages=warning -- "${database:-template1}" 2>&1) && status=0 || status=$?
  # exit_on_error would also end the server at an error that the SQL handles.
  if printf '%s\n' "$said" | grep -aE '(ERROR|FATAL|PANIC):  |^postgres:' >&2 || [ "$status" != 0 ]; then exit 1; fi
}

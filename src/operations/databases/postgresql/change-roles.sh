# shellcheck shell=sh disable=SC2154
# change_roles SQL OPTION...: runs a statement on the recovered files. An error does not quote it, because it has passwords.
change_roles() {
  statement=$1
  shift
  said=$(printf '%s\n' "$statement" | $as postgres --single -j "$@" -c exit_on_error=on -c synchronous_commit=local \
    -c default_transaction_read_only=off -c log_error_verbosity=terse -c log_min_error_statement=panic \
    -c log_statement=none -c log_min_duration_statement=-1 template1 2>&1) ||
    { printf '%s\n' "$said" | grep -E 'FATAL|PANIC|^postgres:' >&2; exit 1; }
}

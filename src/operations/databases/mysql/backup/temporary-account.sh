# shellcheck shell=sh disable=SC2154,SC2034
# Starts the temporary server with an account of its own, because the passwords of the restored files may be unknown.
account=perdure_restore MYSQL_PWD=Pw-1$(od -An -N12 -tx1 /dev/urandom | tr -d ' ')
export MYSQL_PWD
printf '%s\n' 'SET sql_log_bin = 0;' "CREATE USER $account@localhost IDENTIFIED BY '$MYSQL_PWD';" \
  "GRANT ALL ON *.* TO $account@localhost WITH GRANT OPTION;" >"$work/account.sql"
own "$work/account.sql"
start --init-file="$work/account.sql" --relay-log="$work/unused-relay"

# change_accounts SQL: runs the statements, and drops that account. An error does not quote them, because they have passwords.
change_accounts() {
  printf '%s\n' "$1 SET sql_log_bin = 0; DROP USER $account@localhost;" | sql 2>"$work/error" ||
    { sed -n 's/ near .*//; /^ERROR/p' "$work/error" >&2; exit 1; }
}

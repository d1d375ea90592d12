# shellcheck shell=sh disable=SC2154,SC2034
# Defines $privileges, which prints the rows `object` and `privilege`. A privilege is the pair of statements that grant
# and revoke it. Roles and proxies are changed in the grant tables, because even a superuser cannot grant every one.
backquoted() { printf "CHAR(96), REPLACE(%s, CHAR(96), CHAR(96, 96)), CHAR(96)" "$1"; }
text() { printf 'CONVERT(CONCAT(%s) USING utf8mb4)' "$1"; }
holder_key="CONCAT(HEX(a.user), '00', HEX(a.host))"
is_listed="BINARY grantee = BINARY CONCAT(CHAR(39), a.user, CHAR(39, 64, 39), a.host, CHAR(39))"
case $version in
  *MariaDB*) holder="IF(a.host <> '', CONCAT(QUOTE(a.user), '@', QUOTE(a.host)), IF(a.user = BINARY 'PUBLIC', 'PUBLIC', QUOTE(a.user)))" ;;
  *) holder="CONCAT(QUOTE(a.user), '@', QUOTE(a.host))" ;;
esac
# statements FROM GRANT REVOKE [OBJECT]: a query for privileges that concern the holder `a`, and OBJECT if that is given.
statements() {
  printf '%s\n' "SELECT DISTINCT 'privilege', HEX(a.user), CONCAT(HEX($(text "$2")), '/', HEX($(text "$3"))), CONCAT_WS(',', $holder_key, HEX(${4:-NULL}))
    FROM (SELECT user, host FROM $accounts WHERE $holders) a JOIN $1;"
}
grants() { statements "$1" "'GRANT ', $2, ' TO ', $holder" "'REVOKE ', $2, ' FROM ', $holder" "${3:-}"; }
# listed VIEW TARGET [COLUMNS] [OBJECT]: the privileges in a view of information_schema.
listed() {
  grants "information_schema.$1 ON $is_listed AND privilege_type <> 'USAGE'" "privilege_type, ${3:-''}, ' ON ', $2" "${4:-}"
  grants "information_schema.$1 ON $is_listed AND is_grantable = 'YES'" "'GRANT OPTION ON ', $2"
}
# stored TABLE CONDITION COLUMN...: the privileges that are the rows of a grant table.
stored() {
  source=$1 condition=$2 assignments='' conditions=''
  shift 2
  for name; do
    assignments="${assignments:+$assignments, ', ', }'$name = ', QUOTE(t.$name)"
    conditions="${conditions:+$conditions, ' AND ', }'$name = ', QUOTE(t.$name)"
  done
  statements "mysql.$source t ON $condition" "'INSERT IGNORE INTO mysql.$source SET ', $assignments" "'DELETE FROM mysql.$source WHERE ', $conditions"
}
is_own='BINARY t.user = BINARY a.user AND BINARY t.host = BINARY a.host'
in_table="$(backquoted table_schema), '.', $(backquoted table_name)"
routine() { text "UPPER(routine_type), ' ', $(backquoted "$1"), '.', $(backquoted 'LOWER(CONVERT(routine_name USING utf8mb4))')"; }
privileges=$(
  printf '%s\n' "SELECT 'object', $holder_key FROM $accounts a WHERE $holders;" \
    "SELECT DISTINCT 'object', HEX(privilege_type) FROM information_schema.user_privileges;" \
    "SELECT 'object', HEX($(routine routine_schema)) FROM information_schema.routines;"
  # A global privilege counts as an object, because another version of the server may not have it.
  listed user_privileges "'*.*'" '' privilege_type
  listed schema_privileges "$(backquoted table_schema), '.*'"
  listed table_privileges "$in_table"
  listed column_privileges "$in_table" "' (', $(backquoted column_name), ')'"
  grants "mysql.procs_priv t ON $is_own JOIN (SELECT 'Execute' AS entry UNION SELECT 'Alter Routine' UNION SELECT 'Grant') entries
    ON FIND_IN_SET(BINARY entry, BINARY CONCAT(proc_priv))" "REPLACE(entry, 'Grant', 'GRANT OPTION'), ' ON ', $(routine db)" "$(routine db)"
  stored proxies_priv "$is_own" host user proxied_host proxied_user with_grant
  case $version in
    *MariaDB*)
      stored roles_mapping "$is_own" host user role admin_option
      # The views leave out the global privileges of roles, which are the bits of one number.
      digits='(SELECT 0 AS n UNION SELECT 1 UNION SELECT 2 UNION SELECT 3 UNION SELECT 4 UNION SELECT 5 UNION SELECT 6 UNION SELECT 7)'
      access="CAST(JSON_VALUE(priv, \"\$.access\") AS UNSIGNED)" bit='(1 << (high.n * 8 + low.n))'
      change_bit() { printf %s "'UPDATE mysql.global_priv SET priv = JSON_SET(priv, \"\$.access\", $access $1', $bit, ') WHERE host = \"\" AND user = ', QUOTE(a.user)"; }
      statements "mysql.global_priv t ON $is_own AND a.host = '' JOIN $digits high JOIN $digits low ON $access & $bit" "$(change_bit '| ')" "$(change_bit '& ~')"
      ;;
    *)
      stored role_edges 'BINARY to_user = BINARY a.user AND BINARY to_host = BINARY a.host' from_host from_user to_host to_user with_admin_option
      stored default_roles "$is_own" host user default_role_host default_role_user
      ;;
  esac
)

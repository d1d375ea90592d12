# shellcheck shell=sh disable=SC2154,SC2034
# Gives the recovered files the logins and privileges on stdin.
# Before PostgreSQL 13 the files are not recovered yet, and cannot be changed.
read -r others
input=$(cat)
[ "${major%%.*}" -ge 13 ] || exit 0
# with_rows PATTERN SQL: prints the statements that put the matching rows into the table `given`, and then run SQL.
with_rows() {
  rows=$(printf '%s\n' "$input" | LC_ALL=C grep -E "$1" | LC_ALL=C grep -x "[0-9A-Za-z,/* $tab-]*" || :)
  printf "create temporary table given as select string_to_array(line, chr(9)) as f from regexp_split_to_table('%s', chr(10)) line; analyze given;\n\n%s" "$rows" "$2"
}
identity=$(printf '%s\n' "$input" | sed -n "s/^identity$tab\([0-9a-f]*\).*/\1/p")
ssl=$(cat postgresql.conf postgresql.auto.conf 2>/dev/null | sed -nE "s/^[[:space:]]*ssl[[:space:]=]+'?([A-Za-z0-9]*).*/\1/p" | tail -n 1)
set -- "$@" -c search_path=pg_catalog -c jit=off -c "perdure.others=$others" -c "perdure.identity=$identity" -c "perdure.ssl=$ssl"

files=$(printf '%s\n' "$input" | sed -n "s/^file$tab\([0-9a-f]*\)$tab.*/\1/p")
# The server would create them readable for all, and then refuse to load such a key.
for file in $files; do
  # shellcheck disable=SC2016
  [ "$others" != lock ] || $as sh -c 'mkdir -p "$(dirname "$1")" && touch "$1"' sh "./$(unhex "$file")"
done
change_roles "$(with_rows "^(account|database|settings|file|tls|privilege${tab}[0-9a-f]*${tab}member/)" "$ROLES_SQL")" "$@"

# Only a prepared transaction can hold a lock here, and it will not end.
for each in $(printf '%s\n' "$said" | sed -n 's/.*perdure-database \([0-9]*\) \([0-9a-f]*\)$/\1|\2/p'); do
  database=$(unhex "${each#*|}")
  change_roles "$(with_rows "^account|^privilege$tab.*$tab($each)/" "$PRIVILEGES_SQL")" "$@" -c synchronous_commit=off -c lock_timeout=1
done

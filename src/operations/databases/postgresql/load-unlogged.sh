# shellcheck shell=sh disable=SC2154,SC2034
# Gives the recovered files the data that save-unlogged.sql has printed. A clean shutdown keeps it.
saved=/perdure-restore/unlogged part=/perdure-restore/unlogged-part
cat >"$saved"
set -- "$@" -c session_replication_role=replica -c datestyle=ISO -c intervalstyle=postgres -c lc_monetary=C -c lock_timeout=1 \
  -c search_path=pg_catalog -c "perdure.file=$part"
LC_ALL=C grep -an '^\\\.' "$saved" | while IFS=$tab read -r line _ name relation columns; do
  # shellcheck disable=SC2016
  LC_ALL=C sed "1,${line%%:*}d; /^\\\\\\./,\$d" "$saved" | $as sh -c 'cat >"$1"' sh "$part"
  database=$(unhex "$name")
  change_roles "$UNLOGGED_SQL" "$@" -c "perdure.relation=$relation" -c "perdure.columns=$columns"
done
rm -f "$saved" "$part"

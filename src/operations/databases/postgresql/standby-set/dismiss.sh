# shellcheck shell=sh disable=SC2154
# The rule is removed only from a file that Perdure has added it to. Without the role it admits nobody, so it can wait
# for the server's next reload.
login "select current_setting('hba_file') where not pg_is_in_recovery()"
set -e
psql -XAtqw -d postgres -v ON_ERROR_STOP=1 -c 'set synchronous_commit = local' -c "drop role if exists $ROLE"
own="^host(ssl)? replication $ROLE all scram-sha-256\$"
case $answer in "$(psql -XAtqw -d postgres -c 'show data_directory')"/*) ;; *) exit 0 ;; esac
grep -Eq "$own" "$answer" || exit 0
cp -p "$answer" "$answer.perdure"
grep -Ev "$own" "$answer" >"$answer.perdure"
touch -r "$answer" "$answer.perdure"
sync "$answer.perdure"
mv "$answer.perdure" "$answer"

# shellcheck shell=sh disable=SC2154
# Prints the PID file, and then what a crash would lose. If that is anything, a checkpoint shortens the shutdown.
login "select current_setting('data_directory')"
directory=$answer
echo "$directory/postmaster.pid"
login "select 'its latest commits, because synchronous_commit is off' where current_setting('synchronous_commit') = 'off'
  or exists (select from pg_db_role_setting, unnest(setconfig) s where s ~* '^synchronous_commit=(off|false|no|0)\$')"
at_stake=$answer
echo "$at_stake"
# Each unlogged relation has an init fork.
for file in "$directory"/base/*/*_init "$directory"/pg_tblspc/*/*/*/*_init; do
  [ -e "$file" ] || continue
  at_stake='the rows of its unlogged tables'
  echo "$at_stake"
  break
done
[ -z "$at_stake" ] || login checkpoint

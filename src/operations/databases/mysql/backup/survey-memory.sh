# shellcheck shell=sh disable=SC2154
sql -e "$fresh_counts SELECT 'volatile', CONCAT('the rows of table ', $table), 'a MEMORY table is empty when a server starts' $filled_memory_tables"
sql -e "SELECT 'emptied', CONCAT('the rows of table ', $table) $tables AND engine = 'MEMORY'"

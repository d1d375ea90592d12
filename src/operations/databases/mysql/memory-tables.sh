# shellcheck shell=sh disable=SC2034
# Defines an SQL fragment that lists the user's MEMORY tables that have rows. The engine's row count is exact, but MySQL
# caches it unless told otherwise.
fresh_counts='/*!80003 SET information_schema_stats_expiry = 0 */;'
filled_memory_tables="FROM information_schema.tables WHERE engine = 'MEMORY' AND NOT table_rows <=> 0
  AND table_schema NOT IN ('information_schema', 'performance_schema', 'sys')"

# shellcheck shell=sh disable=SC2154,SC2034
# A server reads a value only as a whole, so a query that reads values must first know that they fit into the container.

# Sets $largest to the size of the largest value that can be dumped. The server, the client and sed together hold a value
# almost four times. A value of 4 MiB always counts as small.
find_largest() {
  room=$(free_memory)
  largest=$((room > 15728640 ? room * 4 / 15 : 4194304))
  # A condition on the JSON column ^ that raises an error before a larger document is expanded, which multiplies its size.
  json_fits="EXP(1000 * (JSON_STORAGE_SIZE(^) > $((largest / 4)))) > 0"
}

# Prints a client's error. The overflow of EXP stands for a value that is too large.
explain_error() {
  case $1 in
    *'ERROR 1690'*) echo "a value is larger than $((largest / 1048576)) MiB, or a JSON document than a quarter of that, and the container has too little memory to dump it. Raise its limit, or use --physical" ;;
    *) printf '%s\n' "$1" ;;
  esac >&2
}

# Sets $fits to a condition on a row of $columns: no value of that column can be larger than $largest. Nothing tells a
# value's size without reading it, but it is limited by its type, by max_allowed_packet, and by the size of its table.
find_fitting() {
  find_largest
  case $version in *MariaDB* | 5.*) tablespaces=innodb_sys_tablespaces ;; *) tablespaces=innodb_tablespaces ;; esac
  fits="(@@global.max_allowed_packet <= $largest OR CONVERT(data_type USING utf8mb4) NOT RLIKE '^long|json|geom|line|poly'
    OR HEX(CONCAT(table_schema, '/', table_name)) IN (SELECT HEX(name) FROM information_schema.$tablespaces WHERE file_size <= $largest))"
}

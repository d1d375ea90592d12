-- Generates the queries that dump the rows of every table. They replace mysqldump, which rounds FLOAT, converts text to
-- UTF-8 and drops the types in JSON.
-- The queries cannot call QUOTE() on a value, because no function returns more than max_allowed_packet. Instead, they
-- select the value as a separate column, so that the client prints a tab on each side of it. rows.sed then turns those
-- tabs into quotes: (<tab>abc<tab>) becomes ('abc').
-- In the templates below, ^ stands for the column.
SET @number = "IFNULL(CAST(^ AS UNSIGNED), 'NULL')",
  @float = "IF(ISNULL(^), '?', '')), ^ * 1e0, CONCAT(''",
  @text = "IF(ISNULL(^), '?', '')), ^, CONCAT(''",
  @bytes = "IF(ISNULL(^), '?', '_binary')), ^, CONCAT(''";
-- JSON text loses the types of some scalars, such as DECIMAL and DATE. To restore them, the dump wraps the text in
-- JSON_REPLACE, with a path and a typed value for each such scalar.
SET @json = IF(@@version LIKE '5.%', @text, CONCAT("IF(ISNULL(^), '?', IF(", @typed_json, ", 'JSON_REPLACE(', ''))), ^, CONCAT(IF(", @typed_json, ", (
  WITH RECURSIVE nodes (path, node) AS (
    SELECT CAST('$' AS CHAR(65535)), ^
    UNION ALL
    SELECT CONCAT(path, IF(JSON_TYPE(node) = 'ARRAY', CONCAT('[', n - 1, ']'), CONCAT('.', child))),
      IF(JSON_TYPE(node) = 'ARRAY', child, JSON_EXTRACT(node, CONCAT('$.', child)))
    FROM nodes, JSON_TABLE(IFNULL(JSON_KEYS(node), node), '$[*]' COLUMNS (n FOR ORDINALITY, child JSON PATH '$')) AS children)
  SELECT CONCAT(IFNULL(GROUP_CONCAT(',_utf8mb4 0x', HEX(path), ',', CASE
    WHEN JSON_TYPE(node) = 'DECIMAL' THEN CONCAT('CAST(', node, ' AS DECIMAL(65,', LENGTH(SUBSTRING_INDEX(SUBSTRING_INDEX(CONCAT(node, '.'), '.', 2), '.', -1)), '))')
    WHEN JSON_TYPE(node) = 'DOUBLE' THEN CONCAT(node, IF(LOCATE('e', node), '', 'e0'))
    WHEN JSON_TYPE(node) = 'UNSIGNED INTEGER' THEN CONCAT('CAST(', node, ' AS UNSIGNED)')
    WHEN JSON_TYPE(node) IN ('DATE', 'TIME', 'DATETIME', 'TIMESTAMP')
      THEN CONCAT('CAST(', node, ' AS ', CASE JSON_TYPE(node) WHEN 'DATE' THEN 'DATE' WHEN 'TIME' THEN 'TIME(6)' ELSE 'DATETIME(6)' END, ')')
    WHEN JSON_TYPE(node) = 'BLOB' AND JSON_UNQUOTE(node) LIKE 'base64:type15:%'
      THEN CONCAT('UNHEX(""', HEX(FROM_BASE64(SUBSTRING(JSON_UNQUOTE(node), 15))), '"")')
    END SEPARATOR ''), ',""$[2000000000]"",0'), ')') FROM nodes), '')"));
SET @json_checksum = CONCAT("IF(", @lossy_json, ", 0, CRC32(^) + (^ <=> CAST(CAST(^ AS CHAR) AS JSON) OR ISNULL(CAST(^ AS CHAR))))");

-- One scan both prints the rows and computes their checksum, so concurrent writes cannot make the two disagree. After
-- the rows, the dump gets a query that compares this checksum with that of the loaded table. The final rollback
-- releases the table's metadata lock.
SELECT CONCAT(
  "SET @rows = 0, @sum = 0, @longest = 0, @size = 1000000; SELECT '!DO 0'; SELECT ", QUOTE(CONCAT('=;INSERT INTO ', name, ' (', names, ') VALUES')), ";",
  "SELECT CONCAT(IF((@size := @size + ", size, ") < 1000000, ',(', IF(@size := 0, '', ';(')), ", fields,
    ", IF((@rows := @rows + 1) + (@sum := (@sum + ", checksum, ") % 281474976710656) > 0, ')', '')) FROM ", name, all_rows,
  "SELECT CONCAT('!;SELECT ''perdure-checksum'', COUNT(*) = ', @rows, ' AND ', @sum, ",
    QUOTE(CONCAT(' = IFNULL(SUM(', checksum, '), 0) % 281474976710656, ', QUOTE(name), ' FROM ', name, all_rows)), ");",
  "ROLLBACK TO SAVEPOINT unlocked;")
FROM (
  SELECT CONVERT(UNHEX(id) USING utf8mb4) AS name,
    -- A version that ended as soon as it began was never visible, and the server would refuse to load it.
    IFNULL(CONCAT(' FOR SYSTEM_TIME ALL AS t WHERE ', GROUP_CONCAT(IF(type = 'period', c, NULL) ORDER BY n SEPARATOR ' < '), ';'), ' AS t;') AS all_rows,
    IFNULL(GROUP_CONCAT(c ORDER BY n), '') AS names,
    -- Estimate the row size as the column count times the longest value. Adding up the lengths of a thousand columns
    -- would overrun the server's stack.
    -- For a value above @largest, EXP overflows. That error ends the dump before the row is copied for the client.
    CONCAT(COUNT(*), ' * (@longest := GREATEST(30, ', IFNULL(GROUP_CONCAT(CASE WHEN is_bytes THEN CONCAT('IFNULL(LENGTH(', c, '), 0)')
      WHEN type = 'json' THEN REPLACE(CONCAT('IF(', @json_fits, ', LENGTH(^), 0)'), '^', c) END), 0),
      ')) + (EXP(1000 * (@longest > ', @largest, ')) < 0)') AS size,
    IFNULL(GROUP_CONCAT(REPLACE(CASE
      WHEN type IN ('enum', 'set', 'bit') THEN @number WHEN type IN ('float', 'double') THEN @float WHEN type = 'json' THEN @json
      WHEN is_bytes THEN @bytes ELSE @text END, '^', CONCAT('t.', c)) ORDER BY n SEPARATOR ", ',', "), "''") AS fields,
    CONCAT('CRC32(CONCAT_WS(0x2c, ', IFNULL(GROUP_CONCAT('IFNULL(', REPLACE(CASE
      WHEN type IN ('enum', 'set', 'bit') THEN 'CRC32(CAST(^ AS UNSIGNED))' WHEN type IN ('float', 'double') THEN 'CRC32(^ * 1e0)'
      WHEN type = 'json' THEN @json_checksum ELSE 'CRC32(^)' END, '^', c), ', -1)' ORDER BY n), 0), '))') AS checksum
  FROM (@columns@) AS listed_columns GROUP BY id
) AS listed_tables;

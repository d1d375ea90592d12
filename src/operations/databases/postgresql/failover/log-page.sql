-- Reads the WAL around POSITION on the timeline TIMELINE. It prints four values, each empty if the files do not show it:
-- - the position;
-- - a digest of the records before it on its page;
-- - a digest of the last page in use of the previous segment;
-- - on a leader, whether a record begins at the position.
with sizes as materialized (
  select (POSITION - '0/0')::bigint as at, wal_block_size as block, bytes_per_wal_segment as segment from pg_control_init()),
-- In the header of a page, the second eight bytes are its own position. A recycled or unused page has another.
pages as not materialized (
  select start, page from sizes, generate_series(0, segment / block) back,
    lateral (select case back when 0 then at - at % block else at - at % segment - back * block end) place (start),
    lateral (select pg_read_binary_file('pg_wal/' || upper(lpad(to_hex(TIMELINE), 8, '0') || lpad(to_hex(start >> 32), 8, '0')
      || lpad(to_hex((start & 4294967295) / segment), 8, '0')), start % segment, block, true) offset 0) file (page)
  where (select bool_and(get_byte(page, 8 + byte) = (start >> 8 * byte) & 255) from generate_series(0, 7) byte where length(page) = block)),
-- Only the first of these can be the position's own page.
latest as materialized (select * from pages limit 2)
select at, encode(sha256(substr(own.page, 41, greatest(at % block - 40, 0)::int)), 'hex'),
  (select encode(sha256(page), 'hex') from latest where start < at - at % segment order by start desc limit 1),
  -- In the header of a record, the second eight bytes are the position of the previous one.
  case when not pg_is_in_recovery() and record + 16 <= block then case when pg_current_wal_flush_lsn() - '0/0' >= own.start + record + 16 then
    (select sum(get_byte(own.page, record + 8 + byte) * 256::numeric ^ byte) from generate_series(0, 7) byte)
      between greatest(1, at - 2147483648) and at - 1 end end
from sizes left join latest own on own.start = at - at % block,
  -- The header of a page is longer at the start of a segment.
  lateral (select (case when at % segment = 0 then 40 when at % block = 0 then 24 else at % block end)::int) header (record)

-- Reads the page of WAL around POSITION on the timeline TIMELINE. It prints three values, and nothing if the page is gone:
-- - the position;
-- - a digest of the page's records before it;
-- - whether a record begins there, which is empty if the page does not show that.
with sizes as (
  select (POSITION - '0/0')::bigint as at, wal_block_size as block, bytes_per_wal_segment as segment from pg_control_init()),
found as materialized (
  select at, block, at - at % block as start,
    -- A page begins with a header, which is longer on the first page of a segment.
    (case when at % segment = 0 then 40 when at % block = 0 then 24 else at % block end)::int as record,
    pg_read_binary_file('pg_wal/' || upper(lpad(to_hex(TIMELINE), 8, '0') || lpad(to_hex(at >> 32), 8, '0')
      || lpad(to_hex((at & 4294967295) / segment), 8, '0')), at % segment - at % block, block, true) as page
  from sizes),
-- In both headers, the second eight bytes are a position: the page's own, and that of the previous record.
decoded as materialized (
  select found.*, address, previous from found, lateral (
    select sum(get_byte(page, 8 + byte) * 256::numeric ^ byte),
      sum(get_byte(page, case when record + 16 <= block then record + 8 + byte end) * 256::numeric ^ byte)
    from generate_series(0, 7) byte where length(page) = block) headers (address, previous))
select at, encode(sha256(substr(page, 41, greatest(at % block - 40, 0)::int)), 'hex'),
  case when not pg_is_in_recovery() then
    case when pg_current_wal_flush_lsn() - '0/0' >= start + record + 16
      then previous between greatest(1, at - 2147483648) and at - 1 end end
from decoded where address = start

-- Selects a condition on a row t of the table c: it has at most 4 MiB. The condition reads no large value.
-- Only strings tell their size without being read. Other values are taken to be compressed as much as is possible.
select coalesce(string_agg(format(case
    when atttypid = any ('{text,varchar,bpchar,bytea}'::regtype[]) then 'coalesce(octet_length(t.%1$I)::bigint, 0)'
    when current_setting('server_version_num')::int < 140000 then 'coalesce(pg_column_size(t.%1$I)::bigint * 90, 0)'
    else 'coalesce(pg_column_size(t.%1$I)::bigint * case pg_column_compression(t.%1$I) when ''pglz'' then 90 when ''lz4'' then 255 else 1 end, 0)'
  end, attname), ' + '), '0') || ' <= 4194304' as small
from pg_attribute where attrelid = c.oid and attnum > 0 and attlen = -1 and not attisdropped

-- Rebuilds the B-tree indexes on bpchar and char(n) that allow deduplication, if this server no longer does. Its release
-- notes ask for that, and amcheck rejects them otherwise. https://www.postgresql.org/docs/release/17.12/
-- Byte 64 of an index is its flag btm_allequalimage. A new index shows what this server would choose.
set default_transaction_read_only = off;
begin;
set local session_replication_role = replica;
create temporary table perdure_probe (x bpchar constraint perdure_probe_key primary key);
select pg_read_binary_file(pg_relation_filepath('pg_temp.perdure_probe_key'), 64, 1, true) = decode('00', 'hex') as is_off \gset
rollback;
select format('set local search_path = pg_catalog, %s, %s; reindex index %s', relnamespace::regnamespace, :'schemas', c.oid::regclass)
from pg_index join pg_class c on c.oid = indexrelid
where :'is_off' and relkind = 'i' and relam = 403 and relpersistence <> 't' and indisvalid
  and exists (select from pg_opclass o where o.oid = any (indclass::oid[]) and opcintype = 'bpchar'::regtype)
  and pg_read_binary_file(pg_relation_filepath(c.oid), 64, 1, true) = decode('01', 'hex') \gexec

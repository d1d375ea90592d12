select count(*) = 1 as is_held from pg_replication_slots where slot_name = :'slot' \gset
\if :is_held
  \! sh -c "$LEASE" <&3
  select 'intact' from pg_replication_slots where slot_name = :'slot';
\else
  \! echo 'no replication slot is free; raise max_replication_slots' >&2
\endif

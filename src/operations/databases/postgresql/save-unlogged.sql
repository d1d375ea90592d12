-- Prints the psql commands that load one unlogged table or sequence. :relation is its OID, and may have been dropped.
-- The commands can be repeated, and keep the rows that clients of the restored server have added.
-- The server needs several times a row's size to print it, so a row above 8 MiB is an error. Only strings tell their
-- size without being read.
begin;
select
  format('do %L', format('begin if exists (select from only %s where %s > 8388608) then raise %L, %1$L; end if; end',
    relation, size, 'unlogged table % has a row above 8 MiB')),
  format('select %L', format(E'begin;\ncreate temp table saved on commit drop as select %s from only %s limit 0;\ncopy pg_temp.saved from stdin;', names, relation)),
  format('copy %s (%s) to stdout', relation, names),
  format('select %L', format(E'\\.\ninsert into %1$s (%2$s) overriding system value select * %3$s on conflict do nothing;\nselect %4$L %3$s limit 1;\ncommit;',
    relation, names, absent, regexp_replace(relation::text, '[[:cntrl:]]', '?', 'g')))
from (select oid::regclass as relation from pg_class where oid = :relation and relkind = 'r') listed,
  lateral (select string_agg(quote_ident(attname), ', ' order by attnum) as names,
      string_agg(format(case when atttypid = any ('{text,varchar,bpchar,bytea}'::regtype[])
        then 'coalesce(octet_length(%I)::bigint, 0)' else 'coalesce(pg_column_size(%I)::bigint * 10, 0)' end, attname), ' + ') as size
    from pg_attribute a
    where attrelid = relation and attnum > 0 and not attisdropped and coalesce(to_jsonb(a) ->> 'attgenerated', '') = '') columns,
  format('from pg_temp.saved s where not exists (select from (select %s from only %s) p where row(p.*)::text = row(s.*)::text)', names, relation) absent
where names is not null \gexec
select format('select setval(%L, %s(%s, pg_sequence_last_value(%1$L))) \gset',
  seqrelid::regclass, case when seqincrement > 0 then 'greatest' else 'least' end, last)
from pg_sequence, pg_sequence_last_value(seqrelid) last where seqrelid = :relation and last is not null;
commit;

-- Prints the data of the unlogged tables and sequences of one database, as COPY does. Each is preceded by a line with the
-- fields `\.`, its name in the survey, its database in hex, its OID and the numbers of its columns.
-- A division by zero ends the script where the data cannot be saved:
-- - A row may exceed 4 MiB. See count.sql.
-- - A table refers to a logged one, which is copied at another moment.
set timezone = 'UTC'; set datestyle = 'ISO'; set intervalstyle = 'postgres'; set extra_float_digits = 3; set bytea_output = 'hex'; set lc_monetary = 'C';
set client_encoding = 'UTF8';
begin isolation level repeatable read read only;
select 1 / (count(*) = 0)::int as ignored from pg_constraint join pg_class t on t.oid = conrelid join pg_class r on r.oid = confrelid
where t.relpersistence = 'u' and r.relpersistence <> 'u' and (pg_stat_file(pg_relation_filepath(t.oid), true)).size > 0 \gset
-- Sequences come last, so that they are ahead of the rows.
select format('select %L, %L, %L, %s, %L from only %s limit 1', '\.', name, encode(convert_to(current_database(), getdatabaseencoding()), 'hex'), c.oid, numbers, c.oid::regclass),
  format('copy (select %s from only %s t where 1 / (%s)::int = 1) to stdout', columns, c.oid::regclass, small)
from pg_class c,
  regexp_replace(format('unlogged %s %I.%s', case relkind when 'S' then 'sequence' else 'table' end, current_database(), c.oid::regclass), '[[:cntrl:]]', '?', 'g') name,
  lateral (select string_agg(quote_ident(attname), ',' order by attnum) as columns, array_agg(attnum order by attnum) as numbers
    from pg_attribute where attrelid = c.oid and attnum > 0 and not attisdropped and attgenerated = '') a,
  lateral (@small@) s
where relpersistence = 'u' and relkind in ('r', 'S') order by relkind = 'S' \gexec
commit;

-- pg_upgrade converts the names of databases and roles between encodings, and then fails to find them. So if the
-- databases have several encodings, this gives each such name that is not ASCII a temporary one, and prints the
-- statements that undo that. ALTER ROLE would clear an MD5 password, so the catalogs are updated directly.
select count(distinct encoding) > 1 as is_mixed from pg_database \gset
\if :is_mixed
select format($$update pg_database set datname = convert_from(decode(%L, 'hex'), 'SQL_ASCII') where datname = 'perdure_%s';$$,
  encode(namesend(datname), 'hex'), oid) from pg_database where encode(namesend(datname), 'hex') ~ '^(..)*[89a-f]';
select format($$update pg_authid set rolname = convert_from(decode(%L, 'hex'), 'SQL_ASCII') where rolname = 'perdure_%s';$$,
  encode(namesend(rolname), 'hex'), oid) from pg_authid where encode(namesend(rolname), 'hex') ~ '^(..)*[89a-f]' and oid <> 10;
update pg_database set datname = 'perdure_' || oid where encode(namesend(datname), 'hex') ~ '^(..)*[89a-f]';
update pg_authid set rolname = 'perdure_' || oid where encode(namesend(rolname), 'hex') ~ '^(..)*[89a-f]' and oid <> 10;
\endif

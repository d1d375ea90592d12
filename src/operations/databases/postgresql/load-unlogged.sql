-- Loads the rows in a file into one unlogged table or sequence, unless that was dropped or made logged during the backup.
do $$
declare
  relation regclass := current_setting('perdure.relation')::oid;
  kind "char" := (select relkind from pg_class where oid = relation and relpersistence = 'u');
  columns text := (select string_agg(quote_ident(attname), ',' order by attnum) from pg_attribute
    where attrelid = relation and attnum = any (current_setting('perdure.columns')::int2[]));
  source text := format('from %L (encoding ''UTF8'')', current_setting('perdure.file'));
begin
  if kind = 'r' then
    execute format('delete from only %s', relation);
    execute format('copy %s %s %s', relation, '(' || columns || ')', source);
  elsif kind = 'S' then
    create temporary table saved (last_value bigint, log_cnt bigint, is_called bool);
    execute 'copy saved ' || source;
    perform setval(relation, last_value, is_called) from saved;
  end if;
end $$

select 'holds', format('extension %s of database %s', extname, current_database()), '' from pg_extension
where extname in (select name from pg_available_extensions);
select 'holds', 'the tables of database ' || current_database(), '' where exists (select from pg_class where oid >= 16384 and relpersistence = 'p');

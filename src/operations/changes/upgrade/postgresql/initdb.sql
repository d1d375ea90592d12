-- The options that make a new cluster compatible with this one. Since version 16, pg_upgrade copies the locale provider itself.
select option from pg_database, unnest(array[
  '--encoding=' || pg_encoding_to_char(encoding), '--lc-collate=' || datcollate, '--lc-ctype=' || datctype,
  '--wal-segsize=' || pg_size_bytes(current_setting('wal_segment_size')) / 1048576,
  case when current_setting('data_checksums')::bool then '--data-checksums' when :major >= 18 then '--no-data-checksums' end
]) option
where datname = 'template0' and option is not null;

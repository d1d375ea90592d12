-- With these settings, the server reads past a damaged page, and a check would take it for a good one.
select count(set_config(name, 'off', false)) as ignored from pg_settings
where name in ('ignore_checksum_failure', 'zero_damaged_pages') and setting = 'on' \gset

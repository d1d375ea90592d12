-- Prints one line of JSON. The words in capitals are filled in.
with rules as (select * from pg_hba_file_rules where type like 'host%' and 'replication' = any (database) and error is null)
select json_build_object(
  'hasAccount', exists (select from pg_authid
    where rolname = 'ROLE' and rolpassword = 'VERIFIER' and rolcanlogin and rolreplication and coalesce(rolvaliduntil > now(), true)),
  'rulesFile', current_setting('hba_file'),
  'hasOwnRule', exists (select from rules where 'ROLE' = any (user_name)),
  'hasAnyRule', exists (select from rules where user_name && '{all,ROLE}'
    and auth_method in ('scram-sha-256', 'md5', 'password', 'trust') and address !~ '^(127\.|::1$|localhost$|samehost$)'),
  'rules', pg_read_file(current_setting('hba_file')),
  'usesTls', current_setting('ssl')::bool,
  'configuration', encode(sha256(convert_to(extract(epoch from pg_postmaster_start_time()) || (SETTINGS), 'UTF8')), 'hex'),
  'awaitsRestart', exists (select from pg_settings where pending_restart),
  'walLevel', current_setting('wal_level'),
  'maxSenders', current_setting('max_wal_senders')::int,
  'hotStandby', current_setting('hot_standby')::bool)

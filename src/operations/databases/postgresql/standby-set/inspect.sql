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
  'awaitsRestart', exists (select from pg_file_settings where error is not null) or exists (select from pg_settings where pending_restart),
  -- A standby must have at least the leader's value of each of these.
  'raisesLimits', (select coalesce(bool_or(next > setting::int) and bool_and(next >= setting::int), false)
    from pg_settings s, lateral (select coalesce((select substring(f.setting from '^[0-9]{1,9}$') from pg_file_settings f
      where lower(f.name) = s.name order by seqno desc limit 1), boot_val)::int) file (next)
    where source <> 'command line' and name ~ '^max_(connections|worker_processes|wal_senders|prepared_transactions|locks_per_transaction)$'),
  'walLevel', current_setting('wal_level'),
  'maxSenders', current_setting('max_wal_senders')::int,
  'hotStandby', current_setting('hot_standby')::bool)

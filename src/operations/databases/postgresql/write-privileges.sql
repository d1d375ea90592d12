-- Gives the objects of one database their present owners and privileges. An object that has been dropped since keeps its own.
-- A statement can fail, for example for a privilege that this version lacks. The restore compares the result afterwards.
do $$
declare
  is_same_cluster bool = (select to_hex(system_identifier) from pg_control_system()) = current_setting('perdure.identity');
  phase text;
  entry record;
begin
  create temporary table present as
    select split_part(f[case when is_same_cluster then 4 else 5 end], ',', 1) as key, f[2] as holder, f[3] as what from given where f[1] = 'privilege';
  analyze present;
  -- Each phase changes what the next one finds. A new owner takes over the grants of the old one, and a REVOKE cascades.
  foreach phase in array array['owner', 'revoke', 'grant'] loop
    for entry in with @privileges@,
      own as (select case when is_same_cluster then id else name end as key, holder, what, grantor from privileges),
      changes as (
        select *, null::oid as grantor from (table present except select key, holder, what from own) missing
        where phase = case what when 'OWNER' then 'owner' else 'grant' end
        union all
        select * from own where phase = 'revoke' and what <> 'OWNER' and key in (select key from present)
          and (holder = '' or holder in (select f[2] from given where f[1] = 'account') or holder like '70675f%')
          and not exists (select from present p where p.key = own.key and p.holder = own.holder and p.what = own.what)
      )
      select grantor, case when phase = 'owner' then format('alter %s %s owner to %s', type, identity, grantee) else
        format('%s %s %s %s %s on %s %s %s %s',
          case when kind <> '' then format('alter default privileges for role %I %s', convert_from(decode(part[5], 'hex'), 'SQL_ASCII'),
            case target when 'schema' then 'in schema ' || identity end) end,
          phase, case when phase = 'revoke' and is_option then 'grant option for' end, part[1],
          case when part[3] <> '' then format('(%s)', (select quote_ident(attname) from pg_attribute where attrelid = objects.oid and attnum::text = part[3])) end,
          case kind when '' then target || ' ' || identity when 'r' then 'tables' when 'S' then 'sequences' when 'f' then 'functions'
            when 'T' then 'types' when 'n' then 'schemas' when 'L' then 'large objects' end,
          case phase when 'grant' then 'to' else 'from' end, grantee,
          case when phase = 'revoke' then 'cascade' when is_option then 'with grant option' end) end as statement
      from changes join objects on key = case when is_same_cluster then id else name end, string_to_array(what, '/') part,
        lateral (select part[2] = '*' as is_option, part[4] as kind,
          case holder when '' then 'public' else quote_ident(convert_from(decode(holder, 'hex'), 'SQL_ASCII')) end as grantee) fields
      order by grantor is null, type = 'sequence'
    loop
      begin
        -- Only the role that granted a privilege can revoke it. A superuser acts as the owner.
        if entry.grantor is not null then execute format('set local role %s', entry.grantor::regrole); end if;
        execute entry.statement;
        reset role;
      exception when syntax_error_or_access_rule_violation or feature_not_supported or invalid_grant_operation or lock_not_available then null;
      end;
      commit;
    end loop;
  end loop;
end $$;

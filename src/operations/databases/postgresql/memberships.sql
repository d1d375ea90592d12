-- Defines `memberships`, with the options that differ from the defaults. PostgreSQL 16 added those for INHERIT and SET.
memberships as (
  select holder.rolname as member, pg_get_userbyid(roleid) as role_name, grantor,
    encode(convert_to(holder.rolname, getdatabaseencoding()), 'hex') as holder,
    'member/' || encode(convert_to(pg_get_userbyid(roleid), getdatabaseencoding()), 'hex') || '/' || concat_ws(', ',
      case when admin_option then 'admin option' end,
      'inherit ' || nullif((to_jsonb(m)->>'inherit_option')::bool, holder.rolinherit),
      'set ' || nullif((to_jsonb(m)->>'set_option')::bool, true)) as what
  from pg_auth_members m join pg_roles holder on holder.oid = member where holder.rolname !~ '^pg_'
)

// The scripts that carry the logins and privileges of a running PostgreSQL over to restored files.
import { assign } from '../shell/script.ts';
import membershipsSql from './memberships.sql?raw' with { type: 'text' };
import privilegesSql from './privileges.sql?raw' with { type: 'text' };
import readLoginsSql from './read-logins.sql?raw' with { type: 'text' };
import readPrivilegesSql from './read-privileges.sql?raw' with { type: 'text' };
import writeLogins from './write-logins.sh?raw' with { type: 'text' };
import writePrivilegesSql from './write-privileges.sql?raw' with { type: 'text' };
import writeRolesSql from './write-roles.sql?raw' with { type: 'text' };

const withMemberships = (sql: string): string => sql.replaceAll('@memberships@', () => `\n${membershipsSql}`);

const withPrivileges = (sql: string, { withBuiltIn }: { readonly withBuiltIn: boolean }): string =>
  sql.replace('@privileges@', () => `\n${privilegesSql}`).replace('@with_built_in@', String(withBuiltIn));

export const READ_LOGINS: readonly string[] = [
  assign('LOGINS_SQL', withMemberships(readLoginsSql)),
  assign('PRIVILEGES_SQL', withPrivileges(readPrivilegesSql, { withBuiltIn: false })),
  'database=postgres',
  'run_sql "$LOGINS_SQL"',
  'in_each_database run_sql "$PRIVILEGES_SQL"',
];

export const WRITE_LOGINS: readonly string[] = [
  assign('ROLES_SQL', withMemberships(writeRolesSql)),
  assign('PRIVILEGES_SQL', withPrivileges(writePrivilegesSql, { withBuiltIn: true })),
  writeLogins,
];

import { type AccountDriver, prefixed, scriptsOf } from '../../account-driver.ts';
import { LOGIN } from '../login.ts';
import VERBS from './verbs.sh?raw' with { type: 'text' };

const pg = prefixed('POSTGRES', 'POSTGRESQL');
const LOOK_UP = `echo "select 'absent' where not exists (select from pg_roles where rolname = :'account')" |
  psql -XAtqw -d postgres -v account="$1"`;

export const postgresqlAccounts: AccountDriver = {
  conventions: [
    { passwords: pg('POSTGRES_PASSWORD', 'ADMIN_PASSWORD'), defaultUser: 'postgres', mayAdminister: true },
    { passwords: pg('PASSWORD'), users: pg('USER', 'USERNAME'), defaultUser: 'postgres', mayAdminister: true },
  ],
  scripts: scriptsOf([...LOGIN, "login 'select 1'"], VERBS),
  lookUp: [...LOGIN, "login 'select 1'", LOOK_UP],
  overlap: 'none',
  // psql 13 truncates longer passwords.
  maxBytes: 99,
  storesReplicationLogin: true,
  logins: { replication: /^\w*(REPL|REPMGR|PATRONI)/, client: /\bpsql\s/, clientVariable: 'PGPASSWORD' },
  explainExpiry: (user) =>
    `the role ${user} has expired, so PostgreSQL rejects every password for it, and would reject a new one. Run ALTER ROLE "${user.replaceAll('"', '""')}" VALID UNTIL 'infinity' (or a future date) on the primary, then run the command again`,
};

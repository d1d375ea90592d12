import { type AccountDriver, prefixed, scriptsOf } from '../../account-driver.ts';
import { type Flavor, loginTo } from '../client.ts';
import COMMON from './common.sh?raw' with { type: 'text' };
import VERBS from './verbs.sh?raw' with { type: 'text' };

const my = prefixed('MARIADB', 'MYSQL');

export const accountsFor = (flavor: Flavor, verbs: string): AccountDriver => ({
  conventions: [
    {
      passwords: my('ROOT_PASSWORD', 'MASTER_ROOT_PASSWORD'),
      users: my('ROOT_USER', 'MASTER_ROOT_USER'),
      defaultUser: 'root',
      mayAdminister: true,
    },
    { passwords: my('PASSWORD'), users: my('USER') },
    { passwords: my('REPLICATION_PASSWORD'), users: my('REPLICATION_USER') },
  ],
  scripts: scriptsOf(loginTo(flavor), COMMON, verbs),
  overlap: 'until-revoked',
  storesReplicationLogin: true,
  maxReplicationBytes: 32,
});

export const mysqlAccounts: AccountDriver = accountsFor('mysql', VERBS);

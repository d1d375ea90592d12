import { type AccountDriver, prefixed } from '../../account-driver.ts';
import { LOGIN, task } from '../client.ts';

const mongo = prefixed('MONGO_INITDB', 'MONGODB_INITDB', 'MONGODB', 'MONGODB_INITIAL_PRIMARY');

export const mongodbAccounts: AccountDriver = {
  conventions: [
    {
      passwords: mongo('ROOT_PASSWORD'),
      users: mongo('ROOT_USERNAME', 'ROOT_USER'),
      defaultUser: 'root',
      mayAdminister: true,
    },
  ],
  scripts: [
    ...LOGIN,
    'case $arguments$configured in *shardsvr* | *configsvr*) export sharded=true ;; esac',
    'export verb account old new PERDURE_PASSWORD=',
    task('accounts'),
  ],
  overlap: 'none',
  logins: { replication: /^\w*REPL/, client: /\bmongo(sh)?\s/ },
};

import { fromSecret, ONCE, type Outage, PASSWORD, type Scene, type Server, secret } from '../../troubles/scene.ts';

const FILES =
  '--no-defaults --datadir=/data/db --innodb-buffer-pool-size=32M --innodb-log-file-size=8M --innodb-use-native-aio=OFF';
const PING = 'MYSQL_PWD=$MARIADB_ROOT_PASSWORD mariadb-admin --no-defaults -S /tmp/mysql.sock -uroot status';

/** Creates the accounts at the first start, as the images do. */
export const startWith = (accounts: string, options = '') => `${ONCE}
if [ ! -e /data/db ]; then
  mariadb-install-db ${FILES} --skip-test-db --skip-name-resolve --auth-root-authentication-method=normal >/dev/null
  echo "SET PASSWORD FOR root@localhost = PASSWORD('$MARIADB_ROOT_PASSWORD'); ${accounts}" | sed 's/; /;\\n/g' >/tmp/init.sql
  set -- --init-file=/tmp/init.sql
fi
exec mariadbd ${FILES} --socket=/tmp/mysql.sock --skip-name-resolve ${options} "$@"`;

export const APP = `CREATE DATABASE shop; GRANT ALL ON shop.* TO app IDENTIFIED BY '${PASSWORD}';`;

export const MARIADB: Server = {
  image: 'mariadb',
  port: 3306,
  start: startWith(APP),
  env: {
    MARIADB_ROOT_PASSWORD: fromSecret('db'),
    MARIADB_USER: 'app',
    MARIADB_PASSWORD: fromSecret('db'),
    MARIADB_DATABASE: 'shop',
  },
  probe: PING,
};

export const client = (options: string) => `mariadb --no-defaults -h db ${options} -Ne 'SELECT 4711'`;
export const changePassword = (scene: Scene) => scene.kube.apply(secret('db', 'second-password'));

export const MARIADB_OUTAGES: Record<string, Outage> = {
  '14 probes with another root password': {
    says: /Access denied for user 'root'/,
    async cause(scene) {
      await scene.start(MARIADB);
      await changePassword(scene);
      await scene.restart();
      await scene.untilLogged(this.says, 'db-0', 5);
    },
  },
  '15 no account for other hosts': {
    says: /not allowed to connect/,
    async cause(scene) {
      await scene.start({ ...MARIADB, start: startWith(''), env: { MARIADB_ROOT_PASSWORD: fromSecret('db') } });
      await scene.runApplication(client(`-uroot -p${PASSWORD}`), this.says);
    },
  },
  '16 an application without a password': {
    says: /using password: NO/,
    async cause(scene) {
      await scene.start(MARIADB);
      await scene.runApplication(client('-uapp'), this.says);
    },
  },
  '17 a damaged log of transactions': {
    says: /tc log/,
    async cause(scene) {
      await scene.start({ ...MARIADB, start: startWith(APP, '--log-bin=binary') });
      await scene.restart('for file in /data/db/binary.0*; do head -c 4096 /dev/zero >$file; done');
      await scene.untilCrashing(this.says);
    },
  },
};

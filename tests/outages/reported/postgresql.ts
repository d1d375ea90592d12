import { fromSecret, ONCE, type Outage, PASSWORD, type Scene, type Server, secret } from '../../troubles/scene.ts';

const RULES = 'host all all all scram-sha-256\nhost replication all all scram-sha-256';

const startWith = (rules: string) => `${ONCE}
if [ ! -e $PGDATA/PG_VERSION ]; then
  if [ $HOSTNAME = db-0 ]; then
    initdb --no-sync -U postgres --pwfile=<(echo $POSTGRES_PASSWORD) -A trust >/dev/null
    printf 'local all all trust\\n${rules}\\n' >$PGDATA/pg_hba.conf
  else
    until pg_isready -qh db-0.members; do sleep 1; done
    PGPASSWORD=$POSTGRES_PASSWORD pg_basebackup -h db-0.members -U postgres -D $PGDATA -R -c fast --no-sync
  fi
fi
exec postgres -k /tmp -h '*' -c wal_retrieve_retry_interval=1s`;

export const POSTGRESQL: Server = {
  image: 'postgres:15',
  port: 5432,
  start: startWith(RULES),
  env: { PGDATA: '/data/db', POSTGRES_PASSWORD: fromSecret('db') },
  probe: 'pg_isready -h /tmp -U postgres',
};

export const sql = (scene: Scene, ...statements: string[]) =>
  scene.exec('db-0', ['psql', '-XAtq', '-h/tmp', '-Upostgres', ...statements.flatMap((each) => ['-c', each])]);
export const query = (text: string, options = '-U postgres') =>
  `PGPASSWORD=${PASSWORD} psql -h db ${options} -Atc '${text}'`;

export const POSTGRESQL_OUTAGES: Record<string, Outage> = {
  '1 a group-writable data directory': {
    says: /invalid permissions/,
    async cause(scene) {
      await scene.start(POSTGRESQL);
      await scene.restart('chmod 770 $PGDATA');
      await scene.untilCrashing(this.says);
    },
  },
  '2 a catalog file that cannot be opened': {
    says: /pg_filenode\.map/,
    async cause(scene) {
      await scene.start(POSTGRESQL);
      await scene.sh('rm $PGDATA/global/pg_filenode.map');
      await scene.runApplication(query('select 1'), this.says);
    },
  },
  '3 no rule for clients': {
    says: /no pg_hba\.conf entry/,
    async cause(scene) {
      await scene.start({ ...POSTGRESQL, start: startWith('host replication postgres all md5') });
    },
  },
  '4 WAL that was removed': {
    says: /has already been removed/,
    async cause(scene) {
      await scene.start({ ...POSTGRESQL, replicas: 2 });
      await scene.restart('until [ -e /data/go ]; do sleep 0.2; done', 'db-1');
      for (const n of [1, 2, 3]) await sql(scene, `create table t${n} ()`, 'select pg_switch_wal()', 'checkpoint');
      await scene.untilRuns('touch /data/go', 'db-1');
      await scene.untilLogged(this.says, 'db-1', 8);
    },
  },
  '5 a database that was not created': {
    says: /database "shop" does not exist/,
    cause: (scene) => scene.start({ ...POSTGRESQL, env: { ...POSTGRESQL.env, POSTGRES_DB: 'shop' } }),
  },
  '6 no rule for standbys': {
    says: /no pg_hba\.conf entry for replication/,
    async cause(scene) {
      await scene.start({ ...POSTGRESQL, replicas: 2, start: startWith('host all all all scram-sha-256') }, 1);
      await scene.untilCrashing(this.says, 'db-1');
    },
  },
  '7 no right to create tables': {
    says: /permission denied for schema public/,
    async cause(scene) {
      await scene.start(POSTGRESQL);
      await sql(scene, `create role app login password '${PASSWORD}'`);
      await scene.runApplication(query('create table t ()', '-U app -d postgres'), this.says);
    },
  },
  "8 an application's other password": {
    says: /password authentication failed/,
    async cause(scene) {
      await scene.start(POSTGRESQL);
      await scene.kube.apply(secret('app', 'other-password'));
      const env = { DB_HOST: 'db', DB_USER: 'postgres', DB_PASS: fromSecret('app') };
      await scene.runApplication('PGPASSWORD=$DB_PASS psql -h $DB_HOST -U $DB_USER -c ""', this.says, env);
    },
  },
};

import * as common from './common-traits.ts';
import { type PostgresData, PostgresHistory } from './postgres-history.ts';
import { PASSWORD, Setup } from './setup.ts';

class PostgresSetup extends Setup {
  readonly dataMount = { mountPath: '/var/lib/postgresql/data' };
  port = 5432;
  user = 'postgres';
  pgdata = '/var/lib/postgresql/data/pgdata';
  givePassword = () => this.env('POSTGRES_PASSWORD', PASSWORD);
  readonly settings: Record<string, string> = {};
  readonly initdb: string[] = [];
  /** Shell commands that run once, after initdb. */
  readonly afterInitdb: string[] = [];
  readonly data: PostgresData = {
    databases: ['postgres', 'shop'],
    tables: ['orders', 'customers', 'events'],
    tablespaces: [],
    ddl: false,
    checkpoints: false,
    prepare: '',
  };

  authenticate(method: string): void {
    this.initdb.push(`--auth=${method}`);
  }

  #directory(path: string): void {
    common.prepareVolumes(this, `mkdir -p '${path}'; chown 999:999 '${path}'`);
  }

  tablespace(location: string): void {
    this.#directory(location);
    this.data.tablespaces.push(location);
  }

  walVolume(): void {
    this.claimTemplate('wal', '/wal');
    this.#directory('/wal/pg_wal');
    this.initdb.push('--waldir=/wal/pg_wal');
  }

  history(seed: string) {
    const server = ['-h', '127.0.0.1', '-p', String(this.port), '-U', this.user, '-d', 'postgres'];
    return new PostgresHistory(['env', `PGPASSWORD=${PASSWORD}`, 'psql', ...server], this.data, seed);
  }

  protected configure(): void {
    this.givePassword();
    this.env('PGDATA', this.pgdata);
    if (this.initdb.length > 0) this.env('POSTGRES_INITDB_ARGS', this.initdb.join(' '));
    if (this.afterInitdb.length > 0)
      this.mountConfigMap('init', '/docker-entrypoint-initdb.d', { 'init.sh': this.afterInitdb.join('\n') });
    this.container.args = Object.entries(this.settings).flatMap(([name, value]) => ['-c', `${name}=${value}`]);
  }
}

const REMOVE_REPLICATION = `sed -i '/^[a-z]* *replication/d' "$PGDATA/pg_hba.conf"`;

const authentication = {
  scram: (setup) => setup.authenticate('scram-sha-256'),
  'md5-secret-variable'(setup) {
    setup.authenticate('md5');
    setup.givePassword = () => setup.envFromSecret('POSTGRES_PASSWORD', PASSWORD);
  },
  'scram-env-from'(setup) {
    setup.authenticate('scram-sha-256');
    setup.secret('environment', { POSTGRES_PASSWORD: PASSWORD });
    setup.givePassword = () => setup.container.envFrom.push({ secretRef: { name: 'environment' } });
  },
  'scram-password-file'(setup) {
    setup.authenticate('scram-sha-256');
    setup.mountSecret('password', '/secrets', { password: `${PASSWORD}\n` });
    setup.givePassword = () => setup.env('POSTGRES_PASSWORD_FILE', '/secrets/password');
  },
  peer: (setup) => setup.initdb.push('--auth-local=peer', '--auth-host=scram-sha-256'),
  'no-replication-line': (setup) => setup.afterInitdb.push(REMOVE_REPLICATION),
  'hba-in-config-map'(setup) {
    setup.mountConfigMap('hba', '/etc/hba', { 'pg_hba.conf': 'local all all md5\nhost all all all md5\n' });
    setup.settings.hba_file = '/etc/hba/pg_hba.conf';
  },
};

const connection = {
  'other-user'(setup) {
    setup.user = 'Shop Owner';
    setup.env('POSTGRES_USER', setup.user);
  },
  'port-in-variable'(setup) {
    setup.port = 5544;
    setup.env('PGPORT', '5544');
  },
  'port-in-arguments'(setup) {
    setup.port = 6432;
    setup.settings.port = '6432';
  },
  'no-socket'(setup) {
    setup.settings.unix_socket_directories = '';
  },
};

const security = {
  ...common.security,
  'read-only-root-without-tmp'(setup) {
    common.readOnlyRoot(setup);
    setup.mount('socket', '/run/postgresql', { emptyDir: {} });
    setup.notSaved.push('volume socket');
    setup.settings.unix_socket_directories ??= '/run/postgresql';
  },
};

const storage = {
  ...common.storage,
  'data-at-volume-root'(setup) {
    setup.pgdata = setup.dataMount.mountPath;
    // initdb refuses a directory that has lost+found.
    common.prepareVolumes(setup, `rm -rf ${setup.pgdata}/lost+found`);
  },
  'versioned-directory'(setup) {
    setup.dataMount.mountPath = '/var/lib/postgresql';
    setup.pgdata = '/var/lib/postgresql/18/docker';
  },
  'wal-volume': (setup) => setup.walVolume(),
  'tablespace-beside-data': (setup) => setup.tablespace('/var/lib/postgresql/data/space'),
  'tablespace-and-wal-volumes'(setup) {
    setup.walVolume();
    setup.claimTemplate('fast', '/fast');
    setup.tablespace('/fast/space');
    setup.mount('cold', '/cold', setup.existingClaim('cold'));
    setup.tablespace('/cold/old orders');
  },
};

const configuration = {
  'config-file'(setup) {
    const file = "listen_addresses = '*'\nmax_connections = 250\nmax_prepared_transactions = 7\n";
    setup.mountConfigMap('config', '/etc/postgresql', { 'postgresql.conf': file });
    setup.settings.config_file = '/etc/postgresql/postgresql.conf';
    setup.afterInitdb.push('rm "$PGDATA/postgresql.conf"');
  },
  'recycled-wal'(setup) {
    setup.initdb.push('--wal-segsize=1', '--data-checksums');
    Object.assign(setup.settings, { min_wal_size: '2MB', max_wal_size: '2MB' });
    setup.data.checkpoints = true;
  },
};

const data = {
  'odd-names'(setup) {
    setup.data.databases = [`it's "odd" $(id) \\ |`, 'port=1', '-ü *'];
    setup.data.tables = ['Order; "Lines"', "line\nbreak\t'|", 'ü.%s :x \\'];
  },
  ddl(setup) {
    setup.data.ddl = true;
  },
};

const refusals = {
  ...common.refusals,
  'minimal-wal'(setup) {
    Object.assign(setup.settings, { wal_level: 'minimal', max_wal_senders: '0' });
    setup.refused = /wal_level/;
  },
  'outdated-password'(setup) {
    setup.authenticate('scram-sha-256');
    setup.givePassword = () => setup.env('POSTGRES_PASSWORD', 'outdated');
    const change = `alter role postgres password '${PASSWORD.replaceAll("'", "''")}'`;
    setup.afterInitdb.push(`postgres --single postgres <<'END'\n${change}\nEND`);
    setup.refused = /password authentication failed/;
  },
};

const { userland, extras, procedure } = common;

export const POSTGRES = {
  releases: { pg13: 'postgres:13', pg15: 'postgres:15', pg18: 'postgres:18' },
  create: (image: string) => new PostgresSetup(image),
  dimensions: [userland, authentication, connection, security, storage, configuration, data, extras, procedure],
  refusals,
  /** Only root can take over the root directory of a volume. */
  conflicts: Object.keys(security).map((trait) => ['data-at-volume-root', trait]),
};

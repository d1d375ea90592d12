// Stand-ins for the official images, with real servers. The suite contacts no registry.
import { execFileSync } from 'node:child_process';
import { cpSync, existsSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { perdure } from '../../rig/cli.ts';
import { mongoImage } from '../../rig/databases/mongodb.ts';
import { writeFiles } from '../../rig/images/maven.ts';
import { fromConda, KEPT } from '../../rig/images/releases.ts';
import { RootFilesystem } from '../../rig/images/root-filesystem.ts';
import { imageOf } from '../../rig/trials/trial.ts';

export const script = (path: string) => readFileSync(join(import.meta.dirname, path), 'utf8');
const homeOf = (name: string) => join(KEPT, 'chart-images', name);

function withEntrypoint(image, name: string, path: string) {
  writeFiles(homeOf(name), { 'docker-entrypoint.sh': script(path) });
  return { ...image, command: [join(homeOf(name), 'docker-entrypoint.sh')], path: [homeOf(name), ...image.path] };
}

export function postgresEntry(version: string) {
  const fields = { args: ['postgres'], stopSignal: 'SIGINT', env: { LOCPATH: homeOf('postgres') } };
  const server = imageOf(`postgres:${version}`, fromConda(`postgresql=${version}`, 'postgres'), fields);
  const image = withEntrypoint(server, 'postgres', '../../rig/images/postgres-entrypoint.sh');
  const locale = join(homeOf('postgres'), 'en_US.utf8');
  if (!existsSync(locale)) execFileSync('localedef', ['-i', 'en_US', '-f', 'UTF-8', locale]);
  return image;
}

export const redisEntry = (version: string, tag = version) =>
  imageOf(`redis:${tag}`, fromConda(`redis-server=${version}`, 'redis-server'), { workingDir: '/data' });

export const influxEntry = () =>
  imageOf('influxdb', '/usr/bin/influxd', { env: { INFLUXDB_REPORTING_DISABLED: 'true' } });

export function mongoEntry(version: string, tag = version) {
  const image = withEntrypoint(mongoImage(version), 'mongo', 'mongo.sh');
  return { ...image, match: `mongo:${tag}`, args: ['mongod'], env: { ...image.env, HOME: '/data/db' } };
}

/** Fills a root file system, and returns the image's Dockerfile instructions. */
export type Build = (files: RootFilesystem) => string[];

/** The chart mounts its certificates below /etc/redis, which the pod's user may not be allowed to enter on the host. */
export const buildRedis: Build = (files) => {
  const prefix = join(fromConda('redis-server=7.4.0', 'redis-server'), '../..');
  const programs = ['server', 'sentinel', 'cli', 'check-rdb'].map((name) => join(prefix, `bin/redis-${name}`));
  files.addBinaries(programs, '/usr/bin', prefix);
  return ['ENV LD_LIBRARY_PATH=/usr/local/lib', 'WORKDIR /data'];
};

/** The host's own settings must stay out of sight. */
export const buildMariadb: Build = (files) => {
  const tools = ['', '-admin', '-check', '-dump', '-install-db', '-upgrade'].map((name) => `/usr/bin/mariadb${name}`);
  files.addBinaries([...tools, '/usr/bin/my_print_defaults', '/usr/bin/resolveip'], '/usr/bin');
  files.addBinaries(['/usr/sbin/mariadbd'], '/usr/sbin');
  for (const path of ['/usr/share/mysql', '/usr/share/mariadb'].filter(existsSync))
    cpSync(path, join(files.path, path), { recursive: true });
  files.directory('/run/mysqld', 0o1777);
  files.write('/etc/mysql/my.cnf', '[mariadbd]\nskip-name-resolve\n');
  files.write('/usr/bin/docker-entrypoint.sh', script('mariadb.sh'), 0o755);
  const check = "mariadb --defaults-extra-file=/var/lib/mysql/.my-healthcheck.cnf -h 127.0.0.1 -e 'SELECT 1'";
  files.write('/usr/bin/healthcheck.sh', `#!/bin/sh\nexec ${check}\n`, 0o755);
  return ['ENTRYPOINT ["docker-entrypoint.sh"]', 'CMD ["mariadbd"]'];
};

/** MariaDB 10.11 does not create an account for state transfers by itself, so they log in as the server's user. */
export const buildGalera: Build = (files) => {
  const instructions = buildMariadb(files);
  const tools = 'wsrep_sst_common wsrep_sst_mariabackup mariadb-backup mbstream socat ss ps pgrep which logger';
  files.addBinaries(
    tools
      .split(' ')
      .map((name) => `/usr/bin/${name}`)
      .concat('/usr/bin/env'),
    '/usr/bin',
  );
  files.addBinaries(['/usr/lib/galera/libgalera_smm.so'], '/usr/lib/galera');
  files.write(
    '/etc/mysql/my.cnf',
    '[mariadbd]\nskip-name-resolve\nwsrep_sst_auth=server:\n!includedir /etc/mysql/mariadb.conf.d\n',
  );
  const entrypoint = script('mariadb.sh')
    .replace(/--(cross-)?bootstrap/g, '$& --wsrep-on=OFF')
    .replace(/^SQL$/m, 'GRANT ALL ON *.* TO server@localhost IDENTIFIED VIA unix_socket;\n$&');
  files.write('/usr/local/bin/docker-entrypoint.sh', entrypoint, 0o755);
  return instructions;
};

export async function importAs(dataDir: string, names: readonly string[], build: Build): Promise<void> {
  const files = new RootFilesystem('gnu', 'server');
  const archive = `${files.path}.tar`;
  try {
    const changes = [...build(files), 'ENV PATH=/usr/sbin:/usr/bin:/bin'].flatMap((change) => ['-c', change]);
    execFileSync('tar', ['-C', files.path, '-cf', archive, '.']);
    for (const name of names) await perdure('image', 'import', archive, name, ...changes, '--data-dir', dataDir);
  } finally {
    files.remove();
    rmSync(archive, { force: true });
  }
}

import { existsSync, readdirSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import type { ImageEntry } from './entries.ts';
import { POSTGRES_ENTRYPOINT } from './postgres-entrypoint.ts';
import { NGINX_FILES, NSLOOKUP } from './stand-in-files.ts';

/** The base images that include `nslookup`. */
const HAS_NSLOOKUP = new Set(['busybox', 'alpine']);
const USERLAND = ['busybox', 'alpine', 'debian', 'ubuntu', 'bash', 'fedora', 'rockylinux', 'buildpack-deps'];

/** Where to look for host binaries. Defaults to the real host. */
export interface Machine {
  /** Directory of the installed package, which holds `examples/`. */
  readonly packageDirectory: string;
  /** The Node.js binary. */
  readonly node: string;
  readonly exists: (path: string) => boolean;
  readonly list: (directory: string) => readonly string[];
}

export function thisHost(packageDirectory: string): Machine {
  const list = (directory: string): readonly string[] => (existsSync(directory) ? readdirSync(directory) : []);
  return { packageDirectory, node: process.execPath, exists: existsSync, list };
}

const BIN_DIRECTORIES = ['/usr/local/sbin', '/usr/local/bin', '/usr/sbin', '/usr/bin', '/sbin', '/bin'];

/** The built-in catalog: an entry for each known image whose binary is installed on the host. */
export function builtInImages(host: Machine): ImageEntry[] {
  const found = (name: string): boolean => BIN_DIRECTORIES.some((directory) => host.exists(join(directory, name)));
  const nodePath = { path: [dirname(host.node)], expose: [dirname(dirname(host.node))] };
  const ledger = join(host.packageDirectory, 'examples', 'ledger-store', 'server.mjs');
  const entries: ImageEntry[] = ['2.8.1', '2.9.0'].map((version) => ({
    match: `example/ledger-store:${version}`,
    command: [host.node, ledger],
    env: { LEDGER_VERSION: version },
    user: 0,
    workingDir: '/',
    path: nodePath.path,
    expose: [...nodePath.expose, host.packageDirectory],
  }));
  // Find a directory that contains both the Perdure package and its dependencies. If Perdure is installed in a
  // node_modules directory, its dependencies are its siblings. Otherwise they are inside the package.
  const beside = dirname(host.packageDirectory);
  const withDependencies = basename(beside) === 'node_modules' ? beside : host.packageDirectory;
  entries.push({
    match: 'example/perdure',
    command: ['perdure'],
    path: [join(host.packageDirectory, 'bin'), ...nodePath.path],
    expose: [...nodePath.expose, withDependencies],
  });
  for (const name of USERLAND)
    entries.push({
      match: `library/${name}`,
      command: [],
      args: [found('bash') && name === 'bash' ? 'bash' : 'sh'],
      ...(HAS_NSLOOKUP.has(name) && !found('nslookup') ? { files: { '/usr/local/bin/nslookup': NSLOOKUP } } : {}),
      standIn: { name: 'shell' },
    });
  const ownNode = { name: 'Node.js', version: [host.node, '--version'] };
  entries.push({ match: 'library/node', ...openEntry('node'), ...nodePath, standIn: ownNode });
  for (const match of ['registry.k8s.io/pause', 'k8s.gcr.io/pause', 'library/pause'])
    entries.push({ match, command: ['sleep', 'infinity'] });
  if (found('redis-server'))
    entries.push({
      match: 'library/redis',
      ...openEntry('redis-server', '--protected-mode no'),
      workingDir: '/data',
      standIn: { name: 'Redis', version: ['redis-server', '--version'] },
    });
  if (found('restic'))
    entries.push({
      match: 'restic/restic',
      command: ['restic'],
      standIn: { name: 'restic', version: ['restic', 'version'] },
    });
  if (found('nginx'))
    entries.push({
      match: 'library/nginx',
      command: [],
      args: ['nginx', '-g', 'daemon off;'],
      files: NGINX_FILES,
      directories: ['/var/lib/nginx', '/var/log/nginx'],
      accounts: { nginx: 101 },
      stopSignal: 'SIGQUIT',
      standIn: { name: 'nginx', version: ['nginx', '-v'] },
    });
  const postgres = postgresImage(host);
  if (postgres !== null) entries.push(postgres);
  return entries;
}

/**
 * Builds an entrypoint like those of the official Docker images. If the first argument names a command, that command is
 * run. Otherwise all arguments are passed to `program`.
 */
function openEntry(program: string, options = ''): Pick<ImageEntry, 'command' | 'args'> {
  const script = `case "$1" in -*) set -- ${program} "$@" ;; esac
command -v "$1" > /dev/null && [ ! -d "$1" ] || set -- ${program} "$@"
${options === '' ? '' : `[ "$1" != ${program} ] || set -- "$@" ${options}\n`}exec "$@"`;
  return { command: ['/bin/sh', '-c', script, 'entrypoint'], args: [program] };
}

function postgresImage(host: Machine): ImageEntry | null {
  const root = '/usr/lib/postgresql';
  const versions = [...host.list(root)].filter((name) => /^\d+$/.test(name)).sort((a, b) => Number(b) - Number(a));
  const candidates = [
    ...versions.map((version) => join(root, version, 'bin')),
    '/usr/local/pgsql/bin',
    ...BIN_DIRECTORIES,
  ];
  const bin = candidates.find(
    (directory) => host.exists(join(directory, 'postgres')) && host.exists(join(directory, 'initdb')),
  );
  if (bin === undefined) return null;
  const entrypoint = '/usr/local/bin/docker-entrypoint.sh';
  return {
    match: 'library/postgres',
    command: ['/bin/sh', entrypoint],
    args: ['postgres'],
    env: { PGDATA: '/var/lib/postgresql/data', LANG: 'C.UTF-8' },
    path: [bin],
    directories: ['/run/postgresql', '/var/lib/postgresql'],
    accounts: { postgres: 999 },
    files: { [entrypoint]: POSTGRES_ENTRYPOINT },
    stopSignal: 'SIGINT',
    standIn: { name: 'PostgreSQL', version: [join(bin, 'postgres'), '--version'] },
    notice: {
      text:
        'POSTGRES_PASSWORD is not set: the official postgres image would refuse to start. Perdure sets a random password ' +
        'when it initialises the database, and does not show it.',
      unlessSet: ['POSTGRES_PASSWORD', 'POSTGRES_PASSWORD_FILE', 'POSTGRES_HOST_AUTH_METHOD'],
    },
  };
}

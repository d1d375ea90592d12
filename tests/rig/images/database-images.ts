import { execFile } from 'node:child_process';
import { cpSync, readdirSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import type { Perdure } from '../perdure.ts';
import { fromConda } from './releases.ts';
import { hasBusybox, RootFilesystem } from './root-filesystem.ts';

/** Each image also comes with the suffix `-alpine`: then BusyBox is its only userland. */
const RELEASES = {
  'postgres:13': ['postgresql=13.23', 'postgres'],
  'postgres:14': ['postgresql=14.23', 'postgres'],
  'postgres:15': ['postgresql=15.18', 'postgres'],
  'postgres:16': ['postgresql=16.14', 'postgres'],
  'postgres:17': ['postgresql=17.10', 'postgres'],
  'postgres:18': ['postgresql=18.6', 'postgres'],
  'redis:6.2': ['redis-server=6.2.6', 'redis-server'],
  'redis:7.2': ['redis-server=7.2.8', 'redis-server'],
  'valkey/valkey:9': ['valkey-server=9.1.0', 'valkey-server'],
};

const script = (name: string) => readFileSync(join(import.meta.dirname, name), 'utf8');
const inDirectory = (directory: string, pattern: RegExp) =>
  readdirSync(directory)
    .filter((name) => pattern.test(name))
    .map((name) => join(directory, name));

/** A binary whose built-in directories are below /usr/local instead of `prefix`. */
function relocated(path: string, prefix: string): Buffer {
  const binary = readFileSync(path);
  for (let start = binary.indexOf(prefix); start !== -1; start = binary.indexOf(prefix, start + 1)) {
    const end = binary.indexOf(0, start);
    const text = binary.toString('latin1', start, end).replaceAll(prefix, '/usr/local');
    binary.fill(0, start, end).write(text, start, 'latin1');
  }
  return binary;
}

function addPostgres(files: RootFilesystem, prefix: string): string[] {
  const programs = inDirectory(join(prefix, 'bin'), /^(postgres|psql|initdb|vacuumdb|pg_.*)$/);
  files.addBinaries(programs, '/usr/local/bin', prefix);
  files.addBinaries(
    inDirectory(
      join(prefix, 'lib'),
      /^(plpgsql|amcheck|dict_snowball|hstore|pg_stat_statements|adminpack|libpqwalreceiver|utf8_and_iso8859_1)\.so$/,
    ),
    '/usr/local/lib',
    prefix,
  );
  for (const path of inDirectory(
    join(prefix, 'share'),
    /\.(sql|sample|bki|txt)$|^(extension|t.*(sets|data)|zoneinfo)$/,
  ))
    cpSync(path, join(files.path, 'usr/local', path.slice(prefix.length)), { recursive: true, dereference: true });

  for (const path of programs) files.write(`/usr/local/bin/${basename(path)}`, relocated(path, prefix), 0o755);
  files.directory('/var/lib/postgresql', 0o1777);
  files.write('/usr/local/bin/docker-entrypoint.sh', script('postgres-entrypoint.sh'), 0o755);
  return ['CMD ["postgres"]', 'ENV PGDATA=/var/lib/postgresql/data', 'STOPSIGNAL SIGINT'];
}

function addRedis(files: RootFilesystem, prefix: string, name: string): string[] {
  const tools = ['server', 'cli', 'check-rdb', 'check-aof'];
  const programs = tools.map((tool) => join(prefix, 'bin', `${name}-${tool}`));
  files.addBinaries(programs, '/usr/local/bin', prefix);
  if (name === 'valkey')
    for (const tool of tools) symlinkSync(`valkey-${tool}`, join(files.path, `usr/local/bin/redis-${tool}`));
  files.directory('/data', 0o777);
  const entrypoint = script('redis-entrypoint.sh')
    .replaceAll('SERVER_USER', name)
    .replaceAll('SERVER', `${name}-server`);
  files.write('/usr/local/bin/docker-entrypoint.sh', entrypoint, 0o755);
  return [`CMD ["${name}-server"]`, 'WORKDIR /data'];
}

export const versionOf = (image: string): string => RELEASES[image][0].split('=')[1];

function serverOf(image: string): string | null {
  const [release, program] = RELEASES[image.replace(/-alpine$/, '')];
  return fromConda(release, program);
}

/** False without root, without micromamba, or without BusyBox for an `-alpine` image. */
export const canBuild = (image: string): boolean =>
  process.getuid() === 0 && (hasBusybox || !image.endsWith('-alpine')) && serverOf(image) !== null;

/** Builds an image that behaves like the official one of that name from conda-forge's binaries, and imports it. */
export async function importImage(
  perdure: Perdure,
  image: string,
  {
    as = image,
    scripts = {},
    edit,
  }: { as?: string; scripts?: Record<string, string>; edit?: (files: RootFilesystem, prefix: string) => void } = {},
): Promise<void> {
  const prefix = dirname(dirname(serverOf(image)));
  const [name] = image.split(/[/:]/);
  const files = new RootFilesystem(image.endsWith('-alpine') ? 'busybox' : 'gnu', name);
  const archive = `${files.path}.tar`;
  try {
    const changes = [
      ...(name === 'postgres' ? addPostgres(files, prefix) : addRedis(files, prefix, name)),
      'ENTRYPOINT ["docker-entrypoint.sh"]',
      'ENV PATH=/usr/local/bin:/bin',
    ];
    for (const [name, text] of Object.entries(scripts)) files.write(`/usr/local/bin/${name}`, text, 0o755);
    edit?.(files, prefix);
    await promisify(execFile)('tar', ['-C', files.path, '-cf', archive, '.']);
    await perdure.command(['image', 'import', archive, as, ...changes.flatMap((change) => ['-c', change])]);
  } finally {
    files.remove();
    rmSync(archive, { force: true });
  }
}

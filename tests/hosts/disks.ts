import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { copyFileSync, cpSync, existsSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { kubectls } from '../rig/kubectl.ts';
import { pack } from '../rig/pack.ts';
import { root } from '../rig/paths.ts';
import type { Architecture } from './architectures.ts';

export const CACHE = join(process.env.XDG_CACHE_HOME || join(homedir(), '.cache'), 'perdure-hosts');
const GUEST = join(import.meta.dirname, 'guest');
const RELEASE = 'bookworm';
const PACKAGES = [
  ...['systemd-sysv', 'dbus', 'dbus-user-session', 'libpam-systemd', 'nftables', 'iproute2', 'uidmap'],
  ...['postgresql', 'redis-server', 'busybox-static', 'e2fsprogs', 'libatomic1', 'ca-certificates'],
];

export interface Disks {
  readonly kernel: string;
  readonly initrd: string;
  /** The root file system, and /usr/local. */
  readonly images: readonly string[];
}

const run = (program: string, ...args: string[]): string =>
  execFileSync(program, args, { cwd: root, encoding: 'utf8', stdio: ['ignore', 'pipe', 'inherit'] });

/** A cache entry, named after its inputs. An interrupted build leaves none. */
function cached(name: string, inputs: string, build: (path: string) => void): string {
  const path = join(CACHE, `${name}-${createHash('sha256').update(inputs).digest('hex').slice(0, 8)}`);
  if (existsSync(path)) return path;
  console.log(`Building ${path}`);
  const partial = `${path}.${process.pid}`;
  build(partial);
  renameSync(partial, path);
  return path;
}

function debian({ debian: arch }: Architecture): string {
  const include = [`linux-image-cloud-${arch}`, ...PACKAGES].join();
  return cached(`debian-${arch}`, `${RELEASE} ${include}`, (path) =>
    run(
      'mmdebstrap',
      '--variant=important',
      '--format=directory',
      `--arch=${arch}`,
      `--include=${include}`,
      RELEASE,
      path,
    ),
  );
}

function rootImage(tree: string): string {
  const script = join(GUEST, 'configure.sh');
  return cached('root', `${tree} ${readFileSync(script, 'utf8')}`, (path) => {
    run('sh', script, tree);
    run('mkfs.ext4', '-q', '-L', 'root', '-d', tree, path, '6G');
  });
}

function programsFor(arch: Architecture): Record<string, string> {
  const directory = process.env.PERDURE_HOSTS_BIN;
  if (directory !== undefined) return { node: join(directory, 'node'), kubectl: join(directory, 'kubectl') };
  const [kubectl] = arch.node === process.arch ? kubectls(['1.33']) : [];
  if (kubectl === undefined)
    throw new Error(`set PERDURE_HOSTS_BIN to a directory with node and kubectl for Linux on ${arch.node}.`);
  return { node: process.execPath, kubectl: kubectl.path };
}

/** /usr/local, with Perdure installed from the tarball as a user would install it. */
function localImage(arch: Architecture, directory: string): string {
  const prefix = join(directory, 'local');
  mkdirSync(join(prefix, 'bin'), { recursive: true });
  for (const [name, path] of Object.entries(programsFor(arch))) copyFileSync(path, join(prefix, 'bin', name));
  cpSync(GUEST, prefix, { recursive: true });
  const tarball = process.env.PERDURE_HOSTS_TARBALL ?? pack(directory);
  const flags = ['--ignore-scripts', '--prefer-offline', '--no-audit', '--no-fund', '--loglevel=error'];
  run('npm', 'install', '--global', '--prefix', prefix, `--cpu=${arch.node}`, ...flags, tarball);
  const image = join(directory, 'local.img');
  run('mkfs.ext4', '-q', '-L', 'local', '-d', prefix, image, '1G');
  rmSync(prefix, { recursive: true });
  return image;
}

/** Creates the disks of a host that has never booted, in an empty directory. */
export function makeDisks(arch: Architecture, directory: string): Disks {
  const local = localImage(arch, directory);
  const tree = debian(arch);
  const image = join(directory, 'root.img');
  run('cp', '--sparse=always', rootImage(tree), image);
  const bootFile = (prefix: string): string =>
    join(tree, 'boot', readdirSync(join(tree, 'boot')).find((name) => name.startsWith(prefix))!);
  return { kernel: bootFile('vmlinuz-'), initrd: bootFile('initrd.img-'), images: [image, local] };
}

import { existsSync, readdirSync, readFileSync, realpathSync, statSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { type ArchiveEntry, writeTar } from '../tar/writer.ts';

const PACKAGE_ROOT = 'usr/local/lib/node_modules/perdure';
/**
 * This dependency is left out of the image, because it has a native binary for each platform and only `perdure up`
 * loads it.
 */
const NATIVE_DEPENDENCY = 'lmdb';
/**
 * The files of the Perdure package that go into the image. The single-file build is left out, because its V8 code cache
 * works only with the Node.js that built it.
 */
const OWN_FILES = /^(package\.json|LICENSE|NOTICE|bin\/[^/]+|dist\/[^/]+\.js|dist\/(ui|libraries)\/.+)$/;
const NEVER_LOADED = /\.(d\.[cm]?ts|map)$|(^|\/)(readme|changelog)\.md$/i;

interface Placed {
  /** The package's directory on this host, with symlinks resolved. */
  readonly directory: string;
  /** The package's path in the archive, followed by the paths of the packages it is nested in. */
  readonly paths: readonly string[];
}

/** Lists the files below `directory` as sorted relative paths with slashes. Skips node_modules and dotfiles. */
const filesIn = (directory: string, prefix = ''): readonly string[] =>
  readdirSync(directory)
    .filter((name) => name !== 'node_modules' && !name.startsWith('.'))
    .sort()
    .flatMap((name) =>
      statSync(join(directory, name)).isDirectory()
        ? filesIn(join(directory, name), `${prefix}${name}/`)
        : `${prefix}${name}`,
    );

/** Finds a package as Node.js does. `require.resolve` does not work, because most packages do not export package.json. */
function findDependency(name: string, dependent: string): string {
  for (let directory = dependent; ; directory = dirname(directory)) {
    const candidate = join(directory, 'node_modules', name);
    if (existsSync(join(candidate, 'package.json'))) return realpathSync(candidate);
    if (directory === dirname(directory))
      throw new Error(`${name}, a dependency of ${dependent}, is not installed. Install Perdure again`);
  }
}

/**
 * Lays out dependencies as npm does, regardless of how they are installed on this host. Each goes in the top-level
 * node_modules. If that would conflict with another version, the dependency is nested in the package that needs it.
 */
function placeDependencies(root: Placed): readonly Placed[] {
  const queue = [root];
  const taken = new Map<string, string>();
  for (const { directory, paths } of queue) {
    const { dependencies = {} } = JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8'));
    for (const name of Object.keys(dependencies).filter((each) => each !== NATIVE_DEPENDENCY)) {
      const found = findDependency(name, directory);
      const visible = paths.map((path) => taken.get(`${path}/node_modules/${name}`)).find(Boolean);
      if (visible === found) continue;
      const parents = visible === undefined ? root.paths : paths;
      const path = `${parents[0]}/node_modules/${name}`;
      taken.set(path, found);
      queue.push({ directory: found, paths: [path, ...parents] });
    }
  }
  return queue.slice(1);
}

function directoriesOf(files: readonly ArchiveEntry[]): readonly ArchiveEntry[] {
  const parents = files.flatMap(({ name }) => [...name.matchAll(/\//g)].map(({ index }) => name.slice(0, index + 1)));
  return [...new Set(parents)].filter((name) => name.startsWith(PACKAGE_ROOT)).map((name) => ({ name }));
}

/**
 * Packs the built package in `directory` and its dependencies into a tar archive that installs
 * `/usr/local/bin/perdure`. The installed program runs on any architecture, and has every command that needs only an
 * API server. The archive's bytes depend only on the contents of the files.
 * @throws Error if the package is not built, or a dependency is missing
 */
export function packageArchive(directory: string): Buffer {
  if (!existsSync(join(directory, 'dist', 'cli.js'))) throw new Error(`${directory} is not built. Run "npm run build"`);
  const read = ({ directory: from, paths: [path] }: Placed, names: readonly string[]): readonly ArchiveEntry[] =>
    names.map((name) => ({
      name: `${path}/${name}`,
      data: readFileSync(join(from, name)),
      isExecutable: name === 'bin/perdure',
    }));
  const root = { directory: realpathSync(directory), paths: [PACKAGE_ROOT] };
  const own = [
    ...readdirSync(directory).sort(),
    ...['bin', 'dist'].flatMap((name) => filesIn(join(directory, name), `${name}/`)),
  ].filter((name) => OWN_FILES.test(name));
  const files = [
    ...read(root, own),
    ...placeDependencies(root).flatMap((each) =>
      read(
        each,
        filesIn(each.directory).filter((name) => !NEVER_LOADED.test(name)),
      ),
    ),
  ];
  const command = { name: 'usr/local/bin/perdure', target: '../lib/node_modules/perdure/bin/perdure' };
  return writeTar([...directoriesOf(files), ...files, command]);
}

import { spawnSync } from 'node:child_process';
import { closeSync, existsSync, mkdirSync, openSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';

/** Kept from run to run. */
export const KEPT = join(tmpdir(), 'perdure-releases');

export function provide(name: string, program: string, commands: (prefix: string) => string[][]): string | null {
  const prefix = join(KEPT, name.replace(/[^\w.]+/g, '-'));
  const path = join(prefix, 'bin', program);
  const cwd = `${prefix}.work`;
  mkdirSync(cwd, { recursive: true });
  // Tests in other processes may be installing the same release, and two installations would corrupt each other.
  const lock = openSync(cwd, 'r');
  spawnSync('flock', ['0'], { stdio: [lock, 'ignore', 'ignore'] });
  try {
    if (!existsSync(path))
      for (const [command, ...args] of commands(prefix)) spawnSync(command, args, { cwd, stdio: 'ignore' });
  } finally {
    closeSync(lock);
  }
  return existsSync(path) ? path : null;
}

/** The path of a program of conda-forge, such as of `redis-server=7.2.8`; null without micromamba. */
export const fromConda = (release: string, program: string) =>
  provide(release, program, (prefix) => [['micromamba', 'create', '-y', '-p', prefix, '-c', 'conda-forge', release]]);

/** The same, built from a Go module; null without Go. */
export const fromGo = (module: string, version: string, program: string) =>
  provide(`${program}-${version}`, program, (prefix) => [
    ['go', 'mod', 'init', 'release'],
    ['go', 'get', `${module}@${version}`],
    ['go', 'build', '-gcflags=all=-dwarf=false', '-ldflags=-s -w', '-o', join(prefix, 'bin', program), module],
  ]);

/** The same, from an npm package such as `mongosh@2.12.0`. The date `before` pins the versions of its dependencies. */
export const fromNpm = (release: string, program: string, before: string) =>
  provide(release, program, (prefix) => [
    ['npm', 'install', '--global', '--ignore-scripts', `--before=${before}`, '--prefix', prefix, release],
  ]);

/** An images.yaml in which each image is a program of the machine. `tools` are further directories for its PATH. */
export function imagesOf(name: string, programs: Record<string, string>, tools: readonly string[] = []): string {
  const images = Object.entries(programs).map(([match, path]) => ({
    match,
    command: [path],
    path: [dirname(path), ...tools],
    expose: [KEPT],
  }));
  const file = join(KEPT, `${name}.yaml`);
  mkdirSync(KEPT, { recursive: true });
  writeFileSync(file, JSON.stringify({ images }));
  return file;
}

import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { isWindows } from '../host/platform.ts';
import { procEntries, processStat } from '../host/proc.ts';
import { removeTreeSync } from '../node/runtimes/process/others-files.ts';
import { isAlive } from '../node/runtimes/process/processes.ts';
import { readIfThere, writeDurably } from './durable-file.ts';

/** Returns an ID that distinguishes a directory from its copies and does not depend on the path. Null if it does not exist. */
export function placeOf(path: string): string | null {
  const info = statSync(path, { throwIfNoEntry: false, bigint: true });
  // The birth time guards against inode reuse. It is not used on Windows, where a birth time can be changed and the
  // file ID already includes a reuse count.
  return info === undefined ? null : `${info.dev}:${info.ino}:${isWindows ? 0 : info.birthtimeNs}`;
}

/**
 * A cluster's identity at its last start. `path` is the data directory, and `place` is its ID from `placeOf`. The
 * cluster's networks and cgroups are named after `instance`.
 */
export interface Place {
  readonly path: string;
  readonly place: string;
  readonly instance: string;
}

const RECORDS = ['containers', 'positions', 'sandboxes'];

const folders = (path: string): string[] =>
  readdirSync(path, { withFileTypes: true }).flatMap((entry) => (entry.isDirectory() ? [entry.name] : []));

/**
 * Works out the cluster's identity, given that its data directory may have been moved or copied since the last start:
 * - A moved directory keeps its instance ID and its pods.
 * - A copy gets a new instance ID. Its pod records are deleted, because those pods belong to the original cluster.
 *
 * `before` is the identity at the last start. Perdure's first release recorded only a path, so for its directories
 * `before` is null and `dataDir` has that path.
 */
export function settle(path: string, before: Place | null, dataDir: string | null): Place {
  const place = placeOf(path)!;
  if (before?.place === place) {
    if (before.path !== path) rewriteRecords(path, before.path);
    return { ...before, path };
  }
  if (before === null && (dataDir === null || placeOf(dataDir) === place)) return { path, place, instance: path };
  const from = before?.path ?? dataDir!;
  if (hasPodsOfItsOwn(path)) {
    rewriteRecords(path, from);
    return { path, place, instance: before?.instance ?? from };
  }
  for (const node of nodesOf(path)) for (const name of RECORDS) removeTreeSync(join(node, name));
  return { path, place, instance: `${path} ${place}` };
}

function nodesOf(path: string): string[] {
  const nodes = join(path, 'nodes');
  return statSync(nodes, { throwIfNoEntry: false }) === undefined
    ? []
    : folders(nodes).map((name) => join(nodes, name));
}

function recordsOf(path: string): string[] {
  return nodesOf(path).flatMap((node) => {
    const names = readdirSync(node);
    return [
      ...(names.includes('sandboxes')
        ? readdirSync(join(node, 'sandboxes')).map((name) => join(node, 'sandboxes', name))
        : []),
      ...(names.includes('containers')
        ? folders(join(node, 'containers')).map((id) => join(node, 'containers', id, 'state.json'))
        : []),
    ];
  });
}

/** Updates the absolute paths in the pod records after a move. */
function rewriteRecords(path: string, from: string): void {
  const inJson = (text: string): string => JSON.stringify(`${text}/`).slice(0, -1);
  for (const file of recordsOf(path)) {
    const text = readIfThere(file);
    if (text?.includes(inJson(from))) writeDurably(file, text.replaceAll(inJson(from), inJson(path)));
  }
}

/**
 * Tells a moved data directory from a copy, by whether any running container still uses it. Each container's parent
 * process, the shim, keeps an `exit` file open. After a move, the open file is in this directory. After a copy, it is
 * still in the original.
 */
function hasPodsOfItsOwn(path: string): boolean {
  return recordsOf(path).some((file) => {
    const [pid = '', startTime = ''] = (readIfThere(join(file, '..', 'pid')) ?? '').trim().split(' ');
    if (!isAlive({ pid: Number(pid), startTime })) return false;
    const exit = placeOf(join(file, '..', 'exit'));
    const open = procEntries(`${processStat(Number(pid))?.[1]}/fd`) ?? [];
    try {
      return open.some((path) => placeOf(path) === exit);
    } catch {
      return false;
    }
  });
}

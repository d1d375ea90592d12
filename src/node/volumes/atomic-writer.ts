import type { FileSystem } from '../files.ts';
import type { Payload } from './payload.ts';

const DATA = '..data';
const DATA_NEW = '..data_tmp';
const firstPart = (path: string): string => path.split('/')[0] ?? path;

async function unchanged(
  files: FileSystem,
  root: string,
  payload: Payload,
  kept: ReadonlySet<string>,
): Promise<boolean> {
  if ((await files.info(`${root}/${DATA}`)) === null) return false;
  const wanted = new Set([...payload.keys()].map(firstPart));
  const names = (await files.list(root)).filter(
    (name) => !name.startsWith('..') && (wanted.has(name) || !kept.has(name)),
  );
  if (names.length !== wanted.size || names.some((name) => !wanted.has(name))) return false;
  for (const [path, { content }] of payload) {
    const now = await files.read(`${root}/${path}`).catch(() => null);
    if (now === null || Buffer.compare(now, content) !== 0) return false;
  }
  return true;
}

/**
 * Writes a volume's files so that readers see either all old or all new content (pkg/volume/util/atomic_writer.go).
 * Each visible entry is a symlink, such as `token -> ..data/token`. The files are written to a new directory, and then
 * the `..data` symlink is switched to that directory. `root` must exist, and its `mountPoints` are left alone. Returns
 * false if nothing changed.
 */
export async function writeAtomically(
  files: FileSystem,
  root: string,
  payload: Payload,
  version: string,
  owner: { readonly gid: number } | null,
  mountPoints: readonly string[] = [],
): Promise<boolean> {
  const kept = new Set(mountPoints.map(firstPart));
  if (await unchanged(files, root, payload, kept)) return false;
  const directory = `..${version}`;
  await files.makeDirectory(`${root}/${directory}`, 0o755);
  for (const [path, { content, mode, uid }] of payload) {
    const target = `${root}/${directory}/${path}`;
    const slash = target.lastIndexOf('/');
    if (path.includes('/')) await files.makeDirectory(target.slice(0, slash), 0o755);
    await files.write(target, content, owner === null ? mode : mode | ((mode & 0o400) >> 3));
    if (owner !== null || uid !== undefined) await files.setOwner(target, uid ?? -1, owner?.gid ?? -1);
  }
  const before = await files.list(root);
  await files.remove(`${root}/${DATA_NEW}`);
  await files.link(directory, `${root}/${DATA_NEW}`);
  await files.rename(`${root}/${DATA_NEW}`, `${root}/${DATA}`);
  const wanted = new Set([...payload.keys()].map(firstPart));
  for (const name of wanted) {
    if (!before.includes(name)) await files.link(`${DATA}/${name}`, `${root}/${name}`);
  }
  for (const name of before) {
    const stale = name.startsWith('..') ? name !== DATA && name !== directory : !wanted.has(name) && !kept.has(name);
    if (stale) await files.remove(`${root}/${name}`);
  }
  return true;
}

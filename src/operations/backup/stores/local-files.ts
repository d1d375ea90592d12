import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync } from 'node:fs';
import { lstat, mkdir, open, readdir, realpath, rename, rm } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { isInside } from '../../../host/paths.ts';

/**
 * Unpacks one path of an archive with this host's `tar`. The whole archive is unpacked if that path contains a hard
 * link to a file outside the path.
 */
export async function untar(open: () => AsyncIterable<Buffer>, path: string, directory: string): Promise<void> {
  await runTar(open(), path, directory).catch((error: Error) => {
    if (path === '.' || !/hard.link/i.test(error.message)) throw error;
    return runTar(open(), '.', directory);
  });
}

async function runTar(archive: AsyncIterable<Buffer>, path: string, directory: string): Promise<void> {
  const members = path === '.' ? [] : [`./${path}`];
  const child = spawn('tar', ['-xf', '-', '--numeric-owner', '-C', directory, ...members], {
    stdio: ['pipe', 'ignore', 'pipe'],
    env: { ...process.env, LC_ALL: 'C' },
  });
  await once(child, 'spawn');
  const sending = pipeline(Readable.from(archive), child.stdin).catch((error: NodeJS.ErrnoException) => error);
  const [errors, [status], failure] = await Promise.all([text(child.stderr), once(child, 'close'), sending]);
  // A closed pipe is not an error, because tar stops reading at the end of the archive, before the trailing padding.
  if (failure && failure.code !== 'EPIPE' && failure.code !== 'ERR_STREAM_PREMATURE_CLOSE') throw failure;
  if (status !== 0) throw new Error(errors.trim().split('\n').slice(0, 5).join('\n'));
}

function unlessAbsent(error: Error): void {
  if (!/not found in archive/i.test(error.message)) throw error;
}

/**
 * Calls `unpack`, which fills a temporary directory and returns a path inside it. Moves that path to `name` in the
 * directory `to`, and returns the new path. A SQLite database is complete only with its WAL or journal, so `unpack` is
 * then called for these suffixes too.
 */
export async function extractInto(
  to: string,
  name: string,
  unpack: (directory: string, suffix?: string) => Promise<string>,
): Promise<string> {
  if (existsSync(to) && (await readdir(to)).length > 0)
    throw new Error(`${to} is not empty, and a restore never overwrites`);
  const temporary = resolve(to, '.perdure-extract');
  const root = join(temporary, 'root');
  await mkdir(root, { recursive: true });
  try {
    const found = join(root, await unpack(root));
    const parent = await realpath(dirname(found)).catch(() => '');
    // Check that the resolved path is inside the temporary directory, because a symbolic link in the backup could point
    // to a file on this host.
    const isOwn = parent !== '' && isInside(parent, await realpath(temporary));
    if (!isOwn || (await lstat(found).catch(() => null)) === null) throw new Error('the backup has no such path');
    // A file that cannot be read may be a database.
    const suffixes = (await isSqliteFile(found).catch(() => true)) ? ['-wal', '-journal'] : [];
    for (const suffix of suffixes) await unpack(root, suffix).catch(unlessAbsent);
    for (const suffix of suffixes)
      if (existsSync(found + suffix)) await rename(found + suffix, join(to, name + suffix));
    await rename(found, join(to, name));
    return join(to, name);
  } finally {
    await rm(temporary, { recursive: true, force: true });
  }
}

const SQLITE_HEADER = Buffer.from('SQLite format 3\0');

async function isSqliteFile(path: string): Promise<boolean> {
  if (!(await lstat(path)).isFile()) return false;
  const file = await open(path);
  const { buffer } = await file.read(Buffer.alloc(SQLITE_HEADER.length)).finally(() => file.close());
  return buffer.equals(SQLITE_HEADER);
}

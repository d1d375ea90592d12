import { createHash } from 'node:crypto';
import {
  appendFileSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { isAlive } from '../../host/processes.ts';
import type { HistoryStore } from '../../operations/index.ts';
import { KEEP_MS } from '../../operations/monitor/recording.ts';

const OWN_FILE = /^[0-9a-f]{32}\.jsonl(\.lock|\.new)?$/;
const PRIVATE = { mode: 0o600 };

const textOf = (lines: readonly string[]): string => lines.map((line) => `${line}\n`).join('');

function readOrEmpty(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return '';
    throw error;
  }
}

function isLocked(path: string): boolean {
  const pid = Number(readOrEmpty(`${path}.lock`));
  return pid > 0 && isAlive(pid);
}

/** Deletes the expired history files of all clusters. Otherwise the file of a deleted cluster would stay forever. */
function removeExpired(directory: string): void {
  for (const name of readdirSync(directory).filter((each) => OWN_FILE.test(each))) {
    const path = join(directory, name);
    const ageMs = Date.now() - (statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0);
    if (ageMs > KEEP_MS && !isLocked(path.replace(/\.(lock|new)$/, ''))) rmSync(path, { force: true });
  }
}

/**
 * Stores the recorded history of the cluster named by `identity`, in a file that only the user can read. If another
 * process is writing the file, or the file cannot be written, `warn` is called and the history is kept in memory only.
 */
export function historyFile(
  directory: string,
  identity: string,
  warn: (message: string) => void,
): HistoryStore & { readonly path: string; close(): void } {
  const path = join(directory, `${createHash('sha256').update(identity).digest('hex').slice(0, 32)}.jsonl`);
  let [isWritable, hasLock, text] = [true, false, ''];
  const attempt = (write: () => void): void => {
    try {
      if (isWritable) write();
    } catch (error) {
      isWritable = false;
      warn(`cannot write ${path}: ${(error as Error).message}. The history is kept in memory only.`);
    }
  };
  attempt(() => {
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    removeExpired(directory);
    text = readOrEmpty(path);
    if (isLocked(path)) throw new Error('another perdure ui is recording this cluster');
    rmSync(`${path}.lock`, { force: true });
    writeFileSync(`${path}.lock`, String(process.pid), { ...PRIVATE, flag: 'wx' });
    hasLock = true;
  });
  return {
    path,
    read() {
      const lines = text.split('\n');
      text = '';
      return lines;
    },
    append: (lines) => attempt(() => appendFileSync(path, textOf(lines), PRIVATE)),
    replace: (lines) =>
      attempt(() => {
        writeFileSync(`${path}.new`, textOf(lines), PRIVATE);
        renameSync(`${path}.new`, path);
      }),
    close() {
      isWritable = false;
      if (hasLock) rmSync(`${path}.lock`, { force: true });
    },
  };
}

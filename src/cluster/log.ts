import { closeSync, openSync, writeSync } from 'node:fs';
import type { Clock } from '../base/clock.ts';
import { rfc3339 } from '../base/time.ts';

/** The control plane's log. Each entry is `<time> <level> <text>`. Further lines of the text are indented. */
export interface Log {
  write(level: 'info' | 'warn' | 'error', text: string): void;
  close(): void;
}

/** Appends to a file that only its owner can read. Write errors are ignored. */
export function openLog(path: string, clock: Clock): Log {
  let fd: number | null = openSync(path, 'a', 0o600);
  return {
    write(level, text) {
      if (fd === null) return;
      try {
        writeSync(fd, `${rfc3339(clock.now())} ${level.padEnd(5)} ${text.replaceAll('\n', '\n  ')}\n`);
      } catch {
        // A full disk must not stop the cluster.
      }
    },
    close() {
      if (fd !== null) closeSync(fd);
      fd = null;
    },
  };
}

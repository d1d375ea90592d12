import { closeSync, createReadStream, existsSync, openSync, readSync, statSync, watch } from 'node:fs';
import type { Command } from 'commander';
import { type CommonOptions, dataDirectory, withCommon } from './common.ts';
import { UserError } from './output.ts';

const TAIL_BLOCK_BYTES = 64 * 1024;

/** Byte offset at which the last `lines` lines of a file begin. */
function tailOffset(path: string, lines: number): number {
  const fd = openSync(path, 'r');
  try {
    let end = statSync(path).size;
    let left = lines + 1;
    const block = Buffer.alloc(TAIL_BLOCK_BYTES);
    while (end > 0) {
      const start = Math.max(0, end - TAIL_BLOCK_BYTES);
      const length = readSync(fd, block, 0, end - start, start);
      for (let i = length - 1; i >= 0; i--) if (block[i] === 10 && --left === 0) return start + i + 1;
      end = start;
    }
    return 0;
  } finally {
    closeSync(fd);
  }
}

export function registerLogs(program: Command): void {
  withCommon(program.command('logs').description("print the local cluster's log"))
    .option('-f, --follow', 'keep printing new lines')
    .option('-n, --lines <count>', 'number of lines to print from the end', '100')
    .action(async (options: CommonOptions & { readonly follow?: boolean; readonly lines: string }) => {
      const lines = Number(options.lines);
      if (!Number.isInteger(lines) || lines < 0)
        throw new UserError(`--lines must be a non-negative integer, not "${options.lines}".`);
      const { log } = dataDirectory(options);
      if (!existsSync(log))
        throw new UserError(`${log} does not exist: no cluster has been started in this data directory.`);
      let position = tailOffset(log, lines);
      const print = async (): Promise<void> => {
        for await (const chunk of createReadStream(log, { start: position })) {
          position += (chunk as Buffer).length;
          process.stdout.write(chunk as Buffer);
        }
      };
      await print();
      if (options.follow !== true) return;
      let last = Promise.resolve();
      watch(log, () => {
        last = last.then(print);
      });
    });
}

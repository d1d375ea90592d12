import { existsSync } from 'node:fs';
import { constants } from 'node:os';
import { runnableShim } from '../../node/runtimes/process/shim.ts';
import type { DataDirectory } from '../data-directory.ts';
import { imageOf } from '../loop-volumes.ts';
import { Refusal } from './attempt.ts';
import { Helper } from './helper.ts';

/**
 * Injects faults into a volume that has its own file system on a loop device. The work is done by the shim
 * (disk-faults.c). To protect the host's file system, the shim first checks that the directory really is on that
 * device.
 */
export class Volume {
  readonly name: string;
  readonly path: string;
  readonly #shim: string;

  constructor(directory: DataDirectory, name: string) {
    this.name = name;
    this.path = directory.file('volumes', name);
    this.#shim = runnableShim(directory.path);
  }

  get isLoop(): boolean {
    return existsSync(imageOf(this.path));
  }

  /** The name under which a fault reserves this volume, so that no other fault uses it (see `Attempt.hold`). */
  get resource(): string {
    return `volume ${this.name}`;
  }

  /** Returns the `MAJOR:MINOR` number of the volume's loop device. */
  device(): Promise<string> {
    return this.#run('device').line();
  }

  /** Stops the file system without flushing anything. */
  shutDown(): Promise<void> {
    return this.#run('shutdown').end();
  }

  thaw(): Promise<void> {
    return this.#run('thaw').end();
  }

  /** Freezes or fills the file system. The effect lasts until the returned helper process is ended. */
  async hold(action: 'freeze' | 'fill'): Promise<Helper> {
    const helper = this.#run(action);
    await helper.line();
    return helper;
  }

  /** Starts a process for test writes. When `write` is called, the process makes synced writes to an unlinked file. */
  async writer(): Promise<Writer> {
    const helper = this.#run('write');
    await helper.line();
    return {
      pid: helper.pid,
      async write(count) {
        helper.send(count);
        const [errno = 0, tookMs = 0] = await helper.numbers();
        await helper.end();
        const name = Object.entries(constants.errno).find(([, number]) => number === errno)?.[0];
        return { error: errno === 0 ? null : (name ?? `errno ${errno}`), tookMs };
      },
    };
  }

  /** The error of one synced write, such as `EIO`, or null. */
  async writeError(): Promise<string | null> {
    return (await (await this.writer()).write(1)).error;
  }

  #run(action: string): Helper {
    return new Helper(this.#shim, ['disk', action, this.path, imageOf(this.path)]);
  }
}

interface Writer {
  readonly pid: number;
  /** Makes `count` synced writes. Each Writer must get exactly one call of this method. */
  write(count: number): Promise<{ readonly error: string | null; readonly tookMs: number }>;
}

export function requireLoop(volumes: readonly Volume[]): void {
  const plain = volumes.find((volume) => !volume.isLoop);
  if (plain === undefined) return;
  throw new Refusal(
    'NeedsLoopVolume',
    `volume ${plain.name} is a plain directory. Create the claim under "perdure up --loop-volumes", or with a StorageClass that has enforce: loop.`,
  );
}

import { lstat, mkdir, open, readdir, rename, rm, rmdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { foregroundClock, sleep, systemClock } from '../base/clock.ts';
import { VolumeFault } from '../controllers/framework/volume-backend.ts';
import { type HostTool, hostTool, ToolFailed } from './host-tool.ts';
import { LOST_AND_FOUND, layOut } from './volume-root.ts';

const IMAGE = '.img';
/** Beside an image that is larger than the file system in it. */
const GROWS = '.grows';
/** Room is made only for what is written; what is deleted gives its room back. A sparse file needs no zeroing. */
const MOUNT_OPTIONS = 'loop,discard,noinit_itable,nosuid,nodev';
/** Exit status of e2fsck when it has put something right. */
const CORRECTED = 1;
/** Pods that are being set up have everything mounted for a moment. */
const LOOKS = 20;
const PAUSE_MS = 50;
/** The kernel usually releases a loop device within a second of the unmount. */
const RELEASE_LOOKS = 400;

/** File of the volume whose directory is given. */
export const imageOf = (path: string): string => `${path}${IMAGE}`;

const exists = async (path: string): Promise<boolean> => (await lstat(path).catch(() => null)) !== null;

/** A directory on another device than the one it stands in. */
async function isMounted(path: string): Promise<boolean> {
  const outside = await lstat(dirname(path));
  return lstat(path).then(
    (inside) => inside.dev !== outside.dev,
    // A file system that was shut down may fail every call.
    (error: NodeJS.ErrnoException) => error.code === 'EIO',
  );
}

/** The directories of all loop volumes below a root. */
export async function loopVolumesIn(root: string): Promise<string[]> {
  const names = await readdir(root).catch(() => []);
  return names.filter((name) => name.endsWith(IMAGE)).map((name) => join(root, name.slice(0, -IMAGE.length)));
}

/**
 * Volumes with a file system of their own, in a sparse file beside their directory: they cannot grow beyond their
 * size, whatever file system the data directory is on. Needs root, loop devices and mkfs.ext4.
 */
export class LoopVolumes {
  readonly #tool: HostTool;
  /** Work under way, by directory: one thing at a time. */
  readonly #busy = new Map<string, Promise<void>>();

  /** Volumes whose file system was shut down: mounting one would bring the dead file system back. */
  readonly #dead = new Set<string>();

  constructor(tool: HostTool = hostTool) {
    this.#tool = tool;
  }

  /** Whether a volume is of this kind. */
  has(path: string): Promise<boolean> {
    return exists(imageOf(path));
  }

  /** Makes the volume, filled by `fill`, and mounts it. One that is there is only mounted. */
  create(path: string, sizeBytes: number, fill: ((directory: string) => Promise<void>) | null): Promise<void> {
    return this.#alone(path, async () => {
      if (!(await this.has(path))) await this.#make(path, sizeBytes, fill);
      await this.#mount(imageOf(path), path);
    });
  }

  /**
   * Mounts the volume unless it is: after the machine was started again it is not. A file system that could not be
   * grown in use is grown now, if nobody uses it. No-op for other volumes.
   */
  async stage(path: string): Promise<void> {
    if (!(await this.has(path))) return;
    await this.#alone(path, async () => {
      if (this.#dead.has(path)) await this.#release(path);
      if (await exists(path + GROWS)) await this.#growUnused(path);
      await this.#mount(imageOf(path), path);
    });
  }

  /**
   * Mounts a volume again after `crash` has shut its file system down and ended its users. Nothing else touches the volume
   * meanwhile. If the old mount cannot be released, this rejects, and so does `stage` until it can.
   */
  remountAfter(path: string, crash: () => Promise<unknown>): Promise<void> {
    return this.#alone(path, async () => {
      this.#dead.add(path);
      await crash();
      await this.#release(path);
      await this.#mount(imageOf(path), path);
    });
  }

  /** Unmounts a volume everywhere, and waits until no loop device has its image. */
  release(path: string): Promise<void> {
    return this.#alone(path, () => this.#release(path));
  }

  async #release(path: string): Promise<void> {
    for (let look = 1; ; look++) {
      // Removing a mount point also detaches the copies of the mount in other mount namespaces.
      await this.#unmount(path)
        .then(() => rmdir(path))
        .catch(() => undefined);
      if ((await this.#deviceOf(path)) === '') break;
      if (look === RELEASE_LOOKS)
        throw new Error(`${imageOf(path)} is still in use; find its user with "losetup --list"`);
      await sleep(foregroundClock, PAUSE_MS);
    }
    this.#dead.delete(path);
  }

  /** Makes the device larger; the file system has still to be grown. */
  async expand(path: string, sizeBytes: number): Promise<void> {
    const file = await open(imageOf(path), 'r+');
    try {
      if ((await file.stat()).size >= sizeBytes) return;
      await writeFile(path + GROWS, '');
      await file.truncate(sizeBytes);
    } finally {
      await file.close();
    }
  }

  /**
   * Grows the file system to its device, while it is in use. Rejects with `in-use` where that is not allowed, as in
   * containers without CAP_SYS_RESOURCE: then the next `stage` does it.
   */
  growFileSystem(path: string): Promise<void> {
    return this.#alone(path, async () => {
      await this.#mount(imageOf(path), path);
      const device = await this.#deviceOf(path);
      if (device === '') throw new Error(`no loop device is attached to ${imageOf(path)}`);
      await this.#tool('losetup', ['--set-capacity', device]);
      await this.#tool('resize2fs', [device]).catch((error: Error) => {
        if (!error.message.includes('Permission denied')) throw error;
        throw new VolumeFault('in-use', `the file system can be grown only while no pod uses it (${error.message})`);
      });
      await rm(path + GROWS, { force: true });
    });
  }

  /** The loop device that has the image, '' when none has. */
  async #deviceOf(path: string): Promise<string> {
    const devices = await this.#tool('losetup', ['--noheadings', '--output', 'NAME', '--associated', imageOf(path)]);
    return devices.trim().split('\n')[0] ?? '';
  }

  /** A pod may have it mounted where we do not see it; as long as one has, so has a loop device. */
  async #growUnused(path: string): Promise<void> {
    await this.#mount(imageOf(path), path);
    const hadLostAndFound = await exists(join(path, LOST_AND_FOUND));
    await this.#unmount(path);
    for (let look = 1; (await this.#deviceOf(path)) !== ''; look++) {
      if (look === LOOKS) return;
      await sleep(systemClock, PAUSE_MS);
    }
    await this.#tool('e2fsck', ['-f', '-p', imageOf(path)]).catch((error: unknown) => {
      if (!(error instanceof ToolFailed && error.status === CORRECTED)) throw error;
    });
    await this.#tool('resize2fs', [imageOf(path)]);
    await this.#mount(imageOf(path), path);
    if (!hadLostAndFound) await rmdir(join(path, LOST_AND_FOUND)).catch(() => undefined);
    await rm(path + GROWS, { force: true });
  }

  /** Deletes the volume. Rejects, with nothing deleted, while it cannot be unmounted. */
  remove(path: string): Promise<void> {
    return this.#alone(path, async () => {
      for (const each of [path, `${path}.partial`]) {
        await this.#unmount(each);
        await rm(imageOf(each), { force: true });
      }
      await rm(path + GROWS, { force: true });
      await rm(`${path}.partial`, { recursive: true, force: true });
    });
  }

  /** Unmounts all volumes below a directory that are not in use; the data stays. */
  async unmountAll(root: string): Promise<void> {
    for (const path of await loopVolumesIn(root)) await this.#unmount(path).catch(() => undefined);
  }

  async #make(path: string, sizeBytes: number, fill: ((directory: string) => Promise<void>) | null): Promise<void> {
    const partial = `${path}.partial`;
    await this.#unmount(partial);
    await rm(partial, { recursive: true, force: true });
    const file = await open(imageOf(partial), 'w', 0o600);
    await file
      .truncate(0)
      .then(() => file.truncate(sizeBytes))
      .finally(() => file.close());
    await this.#tool('mkfs.ext4', ['-q', '-F', '-m', '0', '-E', 'nodiscard,lazy_journal_init=1', imageOf(partial)]);
    await this.#mount(imageOf(partial), partial);
    // Whether the volume has one is up to `fill`; fsck makes it again when it needs it.
    await rmdir(join(partial, LOST_AND_FOUND));
    try {
      await layOut(partial, 'open');
      await fill?.(partial);
    } finally {
      await this.#unmount(partial);
    }
    await rmdir(partial);
    await rename(imageOf(partial), imageOf(path));
  }

  async #mount(image: string, path: string): Promise<void> {
    if (await isMounted(path)) return;
    await mkdir(path, { recursive: true });
    await this.#tool('mount', ['-t', 'ext4', '-o', MOUNT_OPTIONS, image, path]);
  }

  async #unmount(path: string): Promise<void> {
    if (await isMounted(path)) await this.#tool('umount', [path]);
  }

  async #alone(path: string, work: () => Promise<void>): Promise<void> {
    const before = this.#busy.get(path);
    const mine = (before ?? Promise.resolve()).catch(() => undefined).then(work);
    this.#busy.set(path, mine);
    try {
      await mine;
    } finally {
      if (this.#busy.get(path) === mine) this.#busy.delete(path);
    }
  }
}

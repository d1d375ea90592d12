import { lstat, mkdir, open, readdir, rename, rm, rmdir, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { foregroundClock, sleep, systemClock } from '../base/clock.ts';
import { VolumeFault } from '../controllers/framework/volume-backend.ts';
import { type HostTool, hostTool, ToolFailed } from './host-tool.ts';
import { LOST_AND_FOUND, layOut } from './volume-root.ts';

const IMAGE = '.img';
/**
 * The suffix of a marker file. The marker means that the disk image was enlarged, but its file system has yet to grow.
 */
const GROWS = '.grows';
/** `discard` keeps the image sparse by freeing deleted blocks. `noinit_itable` skips zeroing, which a sparse file does not need. */
const MOUNT_OPTIONS = 'loop,discard,noinit_itable,nosuid,nodev';
/** The exit status of e2fsck when it has corrected errors. */
const CORRECTED = 1;
/**
 * How many times `#growUnused` checks that the loop device is gone before it treats the volume as in use. One check is
 * not enough: every starting pod briefly holds a copy of all mounts, which keeps even an unused device attached.
 */
const MAX_POLLS = 20;
const PAUSE_MS = 50;
/**
 * How many times `#release` checks that the loop device is gone before it fails. The kernel usually releases the device
 * within a second of the unmount.
 */
const MAX_RELEASE_POLLS = 400;

/** The image file of the volume at `path`. */
export const imageOf = (path: string): string => `${path}${IMAGE}`;

const exists = async (path: string): Promise<boolean> => (await lstat(path).catch(() => null)) !== null;

/** A directory is a mount point if it is on a different device than its parent. */
async function isMounted(path: string): Promise<boolean> {
  const outside = await lstat(dirname(path));
  return lstat(path).then(
    (inside) => inside.dev !== outside.dev,
    // EIO counts as mounted: a file system that a power-off fault has shut down may fail every call.
    (error: NodeJS.ErrnoException) => error.code === 'EIO',
  );
}

/** The directories of all loop volumes below a root. */
export async function loopVolumesIn(root: string): Promise<string[]> {
  const names = await readdir(root).catch(() => []);
  return names.filter((name) => name.endsWith(IMAGE)).map((name) => join(root, name.slice(0, -IMAGE.length)));
}

/**
 * Volumes with their own file system, in a sparse image next to the volume directory. Their size is enforced on any
 * host file system. Needs root, loop devices and mkfs.ext4.
 */
export class LoopVolumes {
  readonly #tool: HostTool;
  /** The running operation of each volume directory. Operations on a volume are serialized. */
  readonly #busy = new Map<string, Promise<void>>();

  /**
   * Volumes whose file system was shut down (see `remountAfter`). Their loop device must be released before the next
   * mount, which would otherwise reuse the dead file system.
   */
  readonly #dead = new Set<string>();

  constructor(tool: HostTool = hostTool) {
    this.#tool = tool;
  }

  /** Whether this is a loop volume. */
  has(path: string): Promise<boolean> {
    return exists(imageOf(path));
  }

  /** Creates the volume, populates it with `fill`, and mounts it. An existing volume is only mounted. */
  create(path: string, sizeBytes: number, fill: ((directory: string) => Promise<void>) | null): Promise<void> {
    return this.#withLock(path, async () => {
      if (!(await this.has(path))) await this.#make(path, sizeBytes, fill);
      await this.#mount(imageOf(path), path);
    });
  }

  /**
   * Mounts the volume if needed, for example after a reboot. Completes a pending offline resize if no pod uses the
   * volume. Does nothing for other kinds of volume.
   */
  async stage(path: string): Promise<void> {
    if (!(await this.has(path))) return;
    await this.#withLock(path, async () => {
      if (this.#dead.has(path)) await this.#release(path);
      if (await exists(path + GROWS)) await this.#growUnused(path);
      await this.#mount(imageOf(path), path);
    });
  }

  /**
   * Calls `crash`, which shuts down the volume's file system and kills the processes that use it. Then remounts the
   * volume. No other operation runs on the volume meanwhile. Rejects if the old mount cannot be released. In that case,
   * `stage` also rejects until the mount is released.
   */
  remountAfter(path: string, crash: () => Promise<unknown>): Promise<void> {
    return this.#withLock(path, async () => {
      this.#dead.add(path);
      await crash();
      await this.#release(path);
      await this.#mount(imageOf(path), path);
    });
  }

  /** Unmounts a volume everywhere, and waits until no loop device has its image. */
  release(path: string): Promise<void> {
    return this.#withLock(path, () => this.#release(path));
  }

  async #release(path: string): Promise<void> {
    for (let attempt = 1; ; attempt++) {
      // Removing a mount point also detaches the copies of the mount in other mount namespaces.
      await this.#unmount(path)
        .then(() => rmdir(path))
        .catch(() => undefined);
      if ((await this.#deviceOf(path)) === '') break;
      if (attempt === MAX_RELEASE_POLLS)
        throw new Error(`${imageOf(path)} is still in use; find its user with "losetup --list"`);
      await sleep(foregroundClock, PAUSE_MS);
    }
    this.#dead.delete(path);
  }

  /** Enlarges the image. The file system must be grown separately. */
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
   * Grows the file system online to fill its device. Rejects with `in-use` if online resize is not permitted, as in
   * containers without CAP_SYS_RESOURCE. The next `stage` then resizes it offline.
   */
  growFileSystem(path: string): Promise<void> {
    return this.#withLock(path, async () => {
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

  /** The loop device attached to the image, or '' if there is none. */
  async #deviceOf(path: string): Promise<string> {
    const devices = await this.#tool('losetup', ['--noheadings', '--output', 'NAME', '--associated', imageOf(path)]);
    return devices.trim().split('\n')[0] ?? '';
  }

  /**
   * Unmounts the volume and grows its file system offline. Skips the resize if the loop device stays attached after the
   * unmount, which means that a pod still has the volume mounted in its own mount namespace.
   */
  async #growUnused(path: string): Promise<void> {
    await this.#mount(imageOf(path), path);
    const hadLostAndFound = await exists(join(path, LOST_AND_FOUND));
    await this.#unmount(path);
    for (let attempt = 1; (await this.#deviceOf(path)) !== ''; attempt++) {
      if (attempt === MAX_POLLS) return;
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

  /** Deletes the volume. If the volume cannot be unmounted, rejects and deletes nothing. */
  remove(path: string): Promise<void> {
    return this.#withLock(path, async () => {
      for (const each of [path, `${path}.partial`]) {
        await this.#unmount(each);
        await rm(imageOf(each), { force: true });
      }
      await rm(path + GROWS, { force: true });
      await rm(`${path}.partial`, { recursive: true, force: true });
    });
  }

  /** Unmounts all unused volumes under a directory. Their data is kept. */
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
    // mkfs always creates lost+found. Remove it, so that the volume holds only what `fill` puts there. fsck recreates
    // the directory when needed.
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

  async #withLock(path: string, work: () => Promise<void>): Promise<void> {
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

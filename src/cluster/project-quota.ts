import { lstat, readFile, statfs } from 'node:fs/promises';
import { type HostTool, hostTool } from './host-tool.ts';
import { mountOf, parseMounts } from './mounts.ts';

const KIBIBYTE = 1024;
/** Project IDs are 32-bit. */
const NUMBERS = 2 ** 32;
/**
 * A quota tool can succeed without setting any limit, so `limit` verifies the quota with statfs. This tolerance allows
 * for statfs rounding the size to blocks.
 */
const ROUNDING_BYTES = 64 * KIBIBYTE;

/**
 * Finds the file system that contains `path`. Returns its mount point if it enforces project quotas, otherwise null.
 * `mountinfo` is the text of `/proc/self/mountinfo` (proc(5)).
 */
export function quotaMount(mountinfo: string, path: string): string | null {
  const found = mountOf(parseMounts(mountinfo), path);
  if (found === null || !['xfs', 'ext4'].includes(found.type)) return null;
  return found.options.some((option) => ['prjquota', 'pquota'].includes(option)) ? found.at : null;
}

/**
 * Limits directory sizes with project quotas. Support is detected once, when the first volume is created. A volume's
 * project ID is the inode number of its directory, so no IDs need to be stored.
 */
export class ProjectQuota {
  readonly #root: string;
  readonly #tool: HostTool;
  readonly #mountinfo: () => Promise<string>;
  #mount: Promise<string | null> | null = null;

  constructor(
    root: string,
    tool: HostTool = hostTool,
    mountinfo: () => Promise<string> = () => readFile('/proc/self/mountinfo', 'utf8'),
  ) {
    this.#mountinfo = mountinfo;
    this.#root = root;
    this.#tool = tool;
  }

  /**
   * Sets a quota on a directory tree. Returns true if statfs then reports the limit as the size. Returns false if
   * project quotas, their tools or the permission to use them are missing.
   */
  async limit(path: string, sizeBytes: number): Promise<boolean> {
    const mount = await this.#enforcing();
    if (mount === null) return false;
    try {
      const project = await this.#projectOf(path);
      await this.#tool('chattr', ['-R', '-p', project, '+P', path]);
      await this.#set(mount, project, Math.ceil(sizeBytes / KIBIBYTE));
      const { blocks, bsize } = await statfs(path);
      return Math.abs(blocks * bsize - sizeBytes) < ROUNDING_BYTES;
    } catch {
      return false;
    }
  }

  /** Clears the quota of a directory that is about to be deleted. */
  async forget(path: string): Promise<void> {
    const mount = await this.#enforcing();
    if (mount !== null) await this.#set(mount, await this.#projectOf(path), 0).catch(() => undefined);
  }

  async #projectOf(path: string): Promise<string> {
    return String((await lstat(path)).ino % NUMBERS);
  }

  #set(mount: string, project: string, kibibytes: number): Promise<string> {
    return this.#tool('setquota', ['-P', project, '0', String(kibibytes), '0', '0', mount]);
  }

  #enforcing(): Promise<string | null> {
    this.#mount ??= this.#mountinfo().then(
      (text) => quotaMount(text, this.#root),
      () => null,
    );
    return this.#mount;
  }
}

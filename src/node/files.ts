/** File metadata, as from lstat(2). */
export interface FileInfo {
  readonly kind: 'file' | 'directory' | 'symlink' | 'socket' | 'block' | 'character' | 'other';
  readonly size: number;
  /** The bytes allocated on disk, which is less than `size` for a sparse file. Defaults to `size`. */
  readonly diskBytes?: number;
  readonly mode: number;
  readonly uid: number;
  readonly gid: number;
  /** Identifies the file. It changes when the path refers to a different file, as after log rotation. */
  readonly id: string;
}

/** The host file operations that the agent uses for volumes and logs. Paths are absolute. Platform errors are passed on. */
export interface FileSystem {
  /** Creates parents too. Succeeds if the directory exists. */
  makeDirectory(path: string, mode?: number): Promise<void>;
  /**
   * Resolves `path` under `root`, creating missing directories. Returns the result relative to `root` with symlinks
   * resolved, or null if it escapes. Concurrent renames and symlink swaps cannot redirect it.
   */
  makeBeneath(root: string, path: string, mode: number): Promise<string | null>;
  /** Reads a file, resolving its path like `makeBeneath`. Returns null if the path escapes or is not a file. */
  readBeneath(root: string, path: string): Promise<Uint8Array | null>;
  /** Changes the group of a directory tree to `gid`, and lets that group read and write. Does not follow symlinks. */
  giveToGroup(root: string, gid: number): Promise<void>;
  write(path: string, content: string | Uint8Array, mode?: number): Promise<void>;
  read(path: string): Promise<Uint8Array>;
  /** Reads `length` bytes from `offset`, or fewer at the end of the file. */
  readRange(path: string, offset: number, length: number): Promise<Uint8Array>;
  /** The last `length` bytes. */
  readTail(path: string, length: number): Promise<Uint8Array>;
  list(path: string): Promise<readonly string[]>;
  /** Does not follow a final symlink. Returns null if the path does not exist. */
  info(path: string): Promise<FileInfo | null>;
  realPath(path: string): Promise<string>;
  link(target: string, path: string): Promise<void>;
  rename(from: string, to: string): Promise<void>;
  /** Removes recursively. Succeeds if the path does not exist. */
  remove(path: string): Promise<void>;
  setMode(path: string, mode: number): Promise<void>;
  /** Changes a file's owner and group. Pass -1 as `uid` or `gid` to keep the current value. */
  setOwner(path: string, uid: number, gid: number): Promise<void>;
  /** Empties the file. An appending writer continues at offset 0. */
  truncate(path: string): Promise<void>;
  /** Calls `changed` after writes to the file or directory. Returns a function that stops watching. */
  watch(path: string, changed: () => void): () => void;
}

import type { ImageNotice } from '../runtimes/runtime.ts';

/** An image catalog entry, which maps an image reference to a host command. */
export interface ImageEntry {
  /** A pattern such as `library/postgres:*`, optionally with a registry. `*` is a wildcard. Without a tag, all tags match. */
  readonly match: string;
  readonly command: readonly string[];
  readonly args?: readonly string[];
  readonly env?: Readonly<Record<string, string>>;
  /** The numeric UID. */
  readonly user?: number;
  readonly workingDir?: string;
  /** Directories prepended to PATH. */
  readonly path?: readonly string[];
  /** Host directories mounted read-only at the same path in the container. */
  readonly expose?: readonly string[];
  /** Files to create in the container, as a map from path to content. */
  readonly files?: Readonly<Record<string, string>>;
  /** Empty, world-writable directories to create in the container. */
  readonly directories?: readonly string[];
  /** Users to add to /etc/passwd and /etc/group, as a map from name to numeric ID. */
  readonly accounts?: Readonly<Record<string, number>>;
  /** Recorded as a Warning event when a container starts from this image. */
  readonly notice?: ImageNotice;
  readonly stopSignal?: string;
  /**
   * Present if the entry runs a host binary in place of a real image. The binary is used whichever image version the
   * pod requests.
   */
  readonly standIn?: StandIn;
}

export interface StandIn {
  readonly name: string;
  /** The command that prints the host binary's version. If omitted, the operating system's version is reported. */
  readonly version?: readonly string[];
}

export const DEFAULT_PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';

/** Whether a pattern with `*` wildcards matches the whole text. */
export function globMatches(pattern: string, text: string): boolean {
  const escaped = pattern.split('*').map((part) => part.replace(/[.+?^${}()|[\]\\]/g, '\\$&'));
  return new RegExp(`^${escaped.join('.*')}$`).test(text);
}

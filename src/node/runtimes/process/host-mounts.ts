import { readFileSync } from 'node:fs';

/**
 * File system types that are left out when a container runs on the host's files instead of an image:
 * - file systems that hold no binaries;
 * - kernel file systems, which a container mounts itself;
 * - network file systems, where an unreachable server would block every container start.
 */
const NOT_FILES = new Set(
  (
    'afs autofs binfmt_misc bpf ceph cgroup cgroup2 cifs configfs debugfs devpts devtmpfs efivarfs fusectl hugetlbfs ' +
    'mqueue nfs nfs4 nsfs proc pstore rpc_pipefs securityfs selinuxfs smb3 sysfs tracefs'
  ).split(' '),
);

/**
 * An overlay mount under one of these paths is a system extension (systemd-sysext(8)), so containers should see it. Any
 * other overlay mount on the host is taken to be a container's root file system.
 */
const SYSTEM = ['/etc', '/opt', '/usr'];

export interface HostMount {
  readonly path: string;
  /** Whether the mount may hold binaries and can be accessed without blocking. */
  readonly files: boolean;
}

/** Whether a path equals one of `directories` or is below one of them. */
export const isUnder = (path: string, directories: readonly string[]): boolean =>
  directories.some((directory) => path === directory || path.startsWith(`${directory}/`));

/** Parses /proc/self/mountinfo (proc(5)) into all host mounts except the root, outer mounts first. */
export function parseMounts(mountinfo: string): HostMount[] {
  const found = new Map<string, HostMount>();
  for (const line of mountinfo.split('\n')) {
    const words = line.split(' ');
    const separator = words.indexOf('-', 6);
    if (separator < 0 || words[4] === '/') continue;
    const path = words[4]!.replace(/\\([0-7]{3})/g, (_, octal: string) =>
      String.fromCharCode(Number.parseInt(octal, 8)),
    );
    const type = words[separator + 1]!;
    // `found` is keyed by path, because a later mount on the same path hides earlier ones.
    const files = type === 'overlay' ? isUnder(path, SYSTEM) : !NOT_FILES.has(type) && !type.startsWith('fuse');
    found.set(path, { path, files });
  }
  return [...found.values()].sort((a, b) => (a.path < b.path ? -1 : 1));
}

/** The host mounts to show in a container: all except those under `hidden`. */
export function mountsToShow(all: readonly HostMount[], hidden: readonly string[]): HostMount[] {
  return all.filter((mount) => !isUnder(mount.path, hidden));
}

export const hostMounts = (): HostMount[] => parseMounts(readFileSync('/proc/self/mountinfo', 'utf8'));

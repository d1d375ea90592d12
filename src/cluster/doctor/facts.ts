import type { PackageManager } from './packages.ts';

/** The facts that `perdure doctor` collects. Each `…Failure` is a test's error message, or null if it passed or was skipped. */
export interface HostFacts {
  readonly platform: string;
  readonly architecture: string;
  readonly hasShim: boolean;
  readonly user: string;
  /** `root` is the host's root user. `namespace-root` has UID 0 only inside a user namespace. */
  readonly privilege: 'root' | 'namespace-root' | 'user';
  readonly inContainer: boolean;
  readonly hasSystemd: boolean;
  /** Whether this process runs in a cgroup v2 subtree that is delegated to its user. */
  readonly isDelegated: boolean;
  readonly packageManager: PackageManager | null;
  /** The binaries that Perdure needs and that are not installed. */
  readonly missingPrograms: readonly string[];
  /** Values by name. Sysctls that the kernel lacks are omitted. */
  readonly sysctls: Readonly<Record<string, number>>;
  readonly namespaceFailure: string | null;
  readonly overlayFailure: string | null;
  readonly networkFailure: string | null;
  readonly policyFailure: string | null;
  readonly egressFailure: string | null;
  /** `isWritable` is true if the test succeeded in creating a cgroup with memory and CPU limits. */
  readonly cgroups: { readonly version: 1 | 2 | null; readonly isWritable: boolean };
  readonly hasSubordinateIds: boolean;
  /** The first ID after all ranges in /etc/subuid and /etc/subgid. */
  readonly firstFreeId: number;
  /** Whether both /etc/subuid and /etc/subgid have a range for the user. */
  readonly isListedInSubIds: boolean;
  readonly hasLoopDevices: boolean;
  /**
   * Whether the data directory's file system can hold containers' writable overlay layers. Null if the test could not
   * run.
   */
  readonly holdsLayers: boolean | null;
  /** Ports on which another process listens on all addresses. */
  readonly wildcardPorts: readonly number[];
}

const LISTENING = { tcp: '0A', udp: '07' };

/** The ports that are bound to all addresses, from a file such as /proc/net/tcp (proc_net(5)). */
export function wildcardPortsIn(table: string, protocol: 'tcp' | 'udp'): number[] {
  return [...table.matchAll(/^\s*\d+: 0+:([0-9A-F]{4}) \S+ ([0-9A-F]{2})/gm)]
    .filter(([, , state]) => state === LISTENING[protocol])
    .map(([, port]) => Number.parseInt(port!, 16));
}

/** Returns the first ID above all ranges in `text`, which has the format of /etc/subuid (subuid(5)). */
export const firstFreeIdIn = (text: string): number =>
  Math.max(
    100_000,
    ...[...text.matchAll(/^[^:\n]+:(\d+):(\d+)$/gm)].map(([, first, count]) => Number(first) + Number(count)),
  );

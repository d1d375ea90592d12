import { LINUX_ADVICE } from '../../host/platform.ts';
import { shellQuote } from '../../operations/base/text.ts';
import type { HostFacts } from './facts.ts';
import { installCommands } from './packages.ts';

export const SYSCTLS = {
  apparmor: 'kernel.apparmor_restrict_unprivileged_userns',
  clone: 'kernel.unprivileged_userns_clone',
  maximum: 'user.max_user_namespaces',
  ports: 'net.ipv4.ip_unprivileged_port_start',
} as const;

interface Outcome {
  /** `limited`: real pods run, with a feature missing. `blocked`: they cannot run. `unknown`: the check could not run. */
  readonly status: 'ok' | 'limited' | 'blocked' | 'unknown';
  readonly reason: string;
  readonly message: string;
  /** The feature that is unavailable as a result. */
  readonly cost?: string;
  /** Shell commands that fix the problem, in order. */
  readonly fix?: readonly string[];
}

export interface HostCheck extends Outcome {
  readonly id: string;
}

const NOT_TRIED: Outcome = { status: 'unknown', reason: 'NotTried', message: 'could not be tried' };
const ok = (message: string): Outcome => ({ status: 'ok', reason: 'Available', message });
const limited = (reason: string, message: string, cost: string, fix: readonly string[]): Outcome => ({
  status: 'limited',
  reason,
  message,
  cost,
  fix,
});
const blocked = (reason: string, message: string, fix: readonly string[]): Outcome => ({
  status: 'blocked',
  reason,
  message,
  cost: 'only simulated pods can run',
  fix,
});

/**
 * The command that starts Perdure as root. It passes PATH on, because sudo resets PATH and may then not find Node.js or
 * Perdure.
 */
const AS_ROOT = ['sudo env "PATH=$PATH" perdure up'];
const IN_PRIVILEGED_CONTAINER = [
  'docker run --privileged --volume /var/lib/perdure --env PERDURE_DATA_DIR=/var/lib/perdure IMAGE',
];
const needsRoot = (cost: string): Outcome => limited('NeedsRoot', 'needs root of the host', cost, AS_ROOT);
const setSysctl = (name: string, value: number): string[] => [
  `echo ${name}=${value} | sudo tee -a /etc/sysctl.d/60-perdure.conf`,
  'sudo sysctl --load /etc/sysctl.d/60-perdure.conf',
];

function missingPrograms(facts: HostFacts, programs: readonly string[], cost: string): Outcome | null {
  const missing = programs.filter((program) => facts.missingPrograms.includes(program));
  if (missing.length === 0) return null;
  return limited(
    'ProgramMissing',
    `not installed: ${missing.join(', ')}`,
    cost,
    installCommands(missing, facts.packageManager),
  );
}

function platform({ platform, architecture, hasShim }: HostFacts): Outcome {
  if (platform === 'linux' && hasShim) return ok(`Linux on ${architecture}`);
  const message = `real pods need Linux on x64, arm64 or arm, and this is ${platform} on ${architecture}`;
  return blocked('PlatformUnsupported', platform === 'linux' ? message : `${message}. ${LINUX_ADVICE}`, [
    'perdure up --runtime simulated',
  ]);
}

function namespaces({ namespaceFailure: failure, privilege, sysctls, inContainer }: HostFacts): Outcome {
  if (failure === null) return ok(privilege === 'root' ? 'root can create them' : 'user namespaces are allowed');
  if (privilege !== 'root') {
    if (sysctls[SYSCTLS.maximum] === 0)
      return blocked('UserNamespacesDisabled', `${SYSCTLS.maximum} is 0`, setSysctl(SYSCTLS.maximum, 15_000));
    // ENOSPC means that a limit on namespaces was reached. The limit may be set in an outer user namespace, where this
    // process cannot read it.
    if (failure.includes('no space left'))
      return blocked(
        'UserNamespacesExhausted',
        `the limit ${SYSCTLS.maximum} is reached`,
        setSysctl(SYSCTLS.maximum, 100_000),
      );
    if (sysctls[SYSCTLS.clone] === 0)
      return blocked('UserNamespacesDisabled', `${SYSCTLS.clone} is 0`, setSysctl(SYSCTLS.clone, 1));
    if (sysctls[SYSCTLS.apparmor] === 1)
      return blocked(
        'AppArmorRestricted',
        `AppArmor restricts user namespaces: ${SYSCTLS.apparmor} is 1`,
        setSysctl(SYSCTLS.apparmor, 0),
      );
  }
  if (inContainer)
    return blocked(
      'ContainerRestricted',
      `this container may not create namespaces (${failure})`,
      IN_PRIVILEGED_CONTAINER,
    );
  return privilege === 'root'
    ? blocked('NamespacesDenied', `root may not create namespaces; it needs CAP_SYS_ADMIN (${failure})`, [])
    : blocked('NamespacesDenied', `the kernel refuses a user namespace (${failure})`, AS_ROOT);
}

function overlayfs({ namespaceFailure, overlayFailure: failure, privilege }: HostFacts): Outcome {
  if (namespaceFailure !== null) return NOT_TRIED;
  if (failure === null) return ok('available');
  // ENODEV: the file system type is unknown.
  if (failure.includes('no such device'))
    return blocked('OverlayMissing', 'the kernel has no overlayfs, and did not load it', ['sudo modprobe overlay']);
  return privilege === 'root'
    ? blocked('OverlayDenied', failure, [])
    : blocked('OverlayDenied', `${failure}; without root, overlayfs needs Linux 5.11`, AS_ROOT);
}

function writableLayers({ holdsLayers }: HostFacts): Outcome {
  if (holdsLayers === null) return NOT_TRIED;
  if (holdsLayers) return ok('on disk, in the data directory');
  return limited(
    'LayersInMemory',
    "the data directory's file system cannot hold an overlay's upper layer",
    "files outside volumes count as the container's memory, not as ephemeral storage",
    ['perdure up --data-dir DIRECTORY_ON_EXT4_OR_XFS'],
  );
}

const DELEGATE_CONTROLLERS = [
  'sudo mkdir -p /etc/systemd/system/user@.service.d',
  "printf '[Service]\\nDelegate=cpu memory pids\\n' | sudo tee /etc/systemd/system/user@.service.d/60-perdure.conf",
  'sudo reboot',
];

function cgroups(facts: HostFacts): Outcome {
  const { privilege, inContainer, hasSystemd, isDelegated } = facts;
  const { version, isWritable } = facts.cgroups;
  if (isWritable) return ok(`version ${version}, writable`);
  const cost = 'CPU limits are not enforced, memory limits are polled once a second, and a JVM does not see its limits';
  if (version === null)
    return limited('CgroupsMissing', 'not mounted', cost, ['sudo mount -t cgroup2 none /sys/fs/cgroup']);
  if (version === 2 && privilege === 'user' && hasSystemd)
    return isDelegated
      ? limited(
          'ControllersNotDelegated',
          'version 2, without the cpu or memory controller',
          cost,
          DELEGATE_CONTROLLERS,
        )
      : limited('CgroupsNotDelegated', "version 2, writable only under the user's systemd instance", cost, [
          'perdure service install',
        ]);
  const fix =
    privilege !== 'root'
      ? AS_ROOT
      : inContainer
        ? IN_PRIVILEGED_CONTAINER
        : ['sudo mount -o remount,rw /sys/fs/cgroup'];
  return limited('CgroupsReadOnly', `version ${version}, not writable`, cost, fix);
}

function subordinateIds(facts: HostFacts): Outcome {
  const { privilege, hasSubordinateIds, isListedInSubIds, firstFreeId, user, packageManager } = facts;
  if (privilege === 'root') return ok('not needed as root');
  if (hasSubordinateIds) return ok('containers can switch users');
  const cost = 'images that switch user or call chown fail, as most database images do, unless the pod sets runAsUser';
  if (privilege === 'namespace-root')
    return limited('SingleIdMapped', 'this user namespace has only one ID', cost, [
      'unshare --map-root-user --map-auto --net --mount',
    ]);
  const range = `${firstFreeId}-${firstFreeId + 65_535}`;
  const missing = facts.missingPrograms.filter((program) => program === 'newuidmap');
  const fix = [
    ...installCommands(missing, packageManager),
    ...(isListedInSubIds ? [] : [`sudo usermod --add-subuids ${range} --add-subgids ${range} ${shellQuote(user)}`]),
  ];
  if (missing.length > 0) return limited('ProgramMissing', 'not installed: newuidmap', cost, fix);
  if (!isListedInSubIds)
    return limited('NoSubordinateIds', `/etc/subuid or /etc/subgid has no range for ${user}`, cost, fix);
  return facts.namespaceFailure === null
    ? limited('MappingRefused', 'newuidmap refuses the ranges; it may lack its setuid bit', cost, AS_ROOT)
    : NOT_TRIED;
}

function podNetwork(facts: HostFacts): Outcome {
  const cost = "pods share the host's network, each with a loopback address";
  if (facts.privilege === 'user') return needsRoot(cost);
  const missing = missingPrograms(facts, ['ip', 'nsenter'], cost);
  if (missing !== null || facts.networkFailure === null) return missing ?? ok('a network namespace for each pod');
  const fix = facts.inContainer ? IN_PRIVILEGED_CONTAINER : ['sudo modprobe --all veth bridge'];
  return limited('NetworkDenied', facts.networkFailure, cost, fix);
}

function nftables(facts: HostFacts): Outcome {
  const cost = 'NetworkPolicies are not enforced, and partitions and power cuts cannot be injected';
  if (facts.privilege === 'user') return needsRoot(cost);
  const missing = missingPrograms(facts, ['nft'], cost);
  if (missing !== null || facts.policyFailure === null) return missing ?? ok('NetworkPolicies are enforced');
  return limited('RulesRejected', facts.policyFailure, cost, ['sudo modprobe --all nf_tables nft_ct nft_reject_inet']);
}

function egress(facts: HostFacts): Outcome {
  if (facts.privilege === 'user') return ok("not needed: pods share the host's network");
  const cost = 'perdure up --egress fails';
  const missing = missingPrograms(facts, ['nft'], cost);
  if (missing !== null || facts.egressFailure === null) return missing ?? ok('perdure up --egress is available');
  return limited('RulesRejected', facts.egressFailure, cost, ['sudo modprobe --all nft_tproxy nft_reject_ipv4']);
}

function loopDevices(facts: HostFacts): Outcome {
  const cost = 'volumes cannot have their own file system, which power cuts and disk faults need';
  if (facts.privilege !== 'root') return needsRoot(cost);
  const missing = missingPrograms(facts, ['mkfs.ext4', 'losetup'], cost);
  if (missing !== null || facts.hasLoopDevices) return missing ?? ok('available');
  const fix = facts.inContainer ? IN_PRIVILEGED_CONTAINER : ['sudo modprobe loop'];
  return limited('NoLoopDevices', '/dev/loop-control cannot be opened', cost, fix);
}

const NEEDED_PORTS = { 53: 'cluster DNS', 443: 'the Service "kubernetes"' };

function ports({ privilege, sysctls, wildcardPorts }: HostFacts): Outcome {
  const needed = Object.entries(NEEDED_PORTS).map(([port, user]) => ({ port: Number(port), user }));
  const cost = (lost: typeof needed): string => `${lost.map(({ user }) => user).join(' and ')} cannot listen`;
  const first = privilege === 'user' ? (sysctls[SYSCTLS.ports] ?? 1024) : 0;
  const privileged = needed.filter(({ port }) => port < first);
  if (privileged.length > 0)
    return limited(
      'PortsPrivileged',
      `ports below ${first} need root`,
      `${cost(privileged)}, nor can pods on such ports`,
      setSysctl(SYSCTLS.ports, 0),
    );
  const taken = needed.filter(({ port }) => wildcardPorts.includes(port));
  if (taken.length === 0) return ok('53 and 443 can be used');
  return limited(
    'PortsTaken',
    `another process listens on port ${taken.map(({ port }) => port).join(' and ')} of all addresses; bind it to one address`,
    cost(taken),
    taken.map(({ port }) => `sudo ss --listening --tcp --udp --processes 'sport = :${port}'`),
  );
}

const ON_LINUX: Readonly<Record<string, (facts: HostFacts) => Outcome>> = {
  namespaces,
  overlayfs,
  'writable-layers': writableLayers,
  cgroups,
  'subordinate-ids': subordinateIds,
  'pod-network': podNetwork,
  nftables,
  egress,
  'loop-devices': loopDevices,
  ports,
};

/** Runs all checks. Each result has a status and, for a problem, its impact and the fix. */
export function checkHost(facts: HostFacts): HostCheck[] {
  const first = { id: 'platform', ...platform(facts) };
  if (first.status === 'blocked') return [first];
  return [first, ...Object.entries(ON_LINUX).map(([id, check]) => ({ id, ...check(facts) }))];
}

export const blockersOf = (checks: readonly HostCheck[]): HostCheck[] =>
  checks.filter(({ status }) => status === 'blocked');

/** The error message of `perdure up` when real pods cannot start. */
export function cannotStartMessage(checks: readonly HostCheck[]): string {
  const causes = blockersOf(checks).flatMap(({ message, fix = [] }) => [
    `  ${message}`,
    ...fix.map((command) => `    ${command}`),
  ]);
  return [
    'real pods cannot start on this host:',
    ...causes,
    'Run "perdure doctor" for all checks, or use --runtime simulated.',
  ].join('\n');
}

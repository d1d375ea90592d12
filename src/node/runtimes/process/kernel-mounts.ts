import { basename, dirname } from 'node:path';
import type { Sysctl } from '../../sysctls.ts';
import type { ContainerSpec } from '../runtime.ts';
import { type PodIpc, SHM_OPTIONS } from './pod-ipc.ts';
import type { Step } from './steps.ts';
import type { Support } from './support.ts';

/** The settings that determine a container's /dev, /sys, /proc and sysctls. */
export interface KernelView {
  readonly spec: ContainerSpec;
  readonly support: Support;
  readonly hostname: string;
  readonly netns: string | null;
  /** The pod's shared IPC, or null if the container has its own. */
  readonly ipc: PodIpc | null;
  readonly cgroups: readonly string[];
  /** The sysctls to set in the container's namespaces. */
  readonly sysctls: readonly Sysctl[];
}

const DEVICES = ['null', 'zero', 'full', 'random', 'urandom', 'tty'];
/** The parts of /proc that affect the whole host. */
const READ_ONLY = ['bus', 'fs', 'irq', 'sys', 'sysrq-trigger'].map((name) => `/proc/${name}`);
const MASKED = [
  ...[
    'acpi',
    'asound',
    'interrupts',
    'scsi',
    'kcore',
    'keys',
    'latency_stats',
    'sched_debug',
    'timer_list',
    'timer_stats',
  ].map((name) => `/proc/${name}`),
  '/sys/firmware',
];
/**
 * In a user namespace, the kernel allows mounting proc only if another proc mount is already visible. A rootless
 * container therefore has the host's /proc at this path until it has mounted its own.
 */
const OUTER_PROC = '/dev/.proc';

/** A temporary mount point for assembling an image volume. `insideSteps` unmounts it once the volume is in place. */
export const imagePlace = (index: number): string => `/dev/.image${index}`;

/**
 * Sets up /dev and /sys. The container's first process mounts /proc later, because /proc must show the container's PID
 * namespace.
 */
export function kernelSteps({ support, cgroups, spec, ipc }: KernelView): Step[] {
  const links = { fd: '/proc/self/fd', stdin: '/proc/self/fd/0', stdout: '/proc/self/fd/1', stderr: '/proc/self/fd/2' };
  return [
    ['mkdir', '/proc', '555'],
    support.root ? ['mount', 'sysfs', '/sys', 'sdxr', ''] : ['bind', '/sys', '', '/sys', 'r'],
    ...(support.root || cgroups.length === 1 ? cgroupSteps(cgroups) : []),
    ['mount', 'tmpfs', '/dev', 'sd', 'mode=755,size=65536k'],
    ['mount', 'devpts', '/dev/pts', 'sx', `newinstance,ptmxmode=0666,mode=620${support.root ? ',gid=5' : ''}`],
    ipc === null
      ? ['mount', 'tmpfs', '/dev/shm', 'sdx', `mode=1777,${SHM_OPTIONS}`]
      : ['bind', ipc.shm, '', '/dev/shm', ''],
    ['mount', 'mqueue', '/dev/mqueue', 'sdxo', ''],
    ...DEVICES.map((name): Step => ['bind', `/dev/${name}`, '', `/dev/${name}`, '']),
    ['link', 'pts/ptmx', '/dev/ptmx'],
    ...Object.entries(links).map(([name, target]): Step => ['link', target, `/dev/${name}`]),
    ...(spec.procUnmasked === true || spec.privileged ? [['link', '/proc/kcore', '/dev/core'] as const] : []),
    ...(support.root ? [] : [['bind', '/proc', '', OUTER_PROC, ''] as const]),
  ];
}

/** Mounts the container's own cgroups, where applications look for their limits. */
function cgroupSteps(cgroups: readonly string[]): Step[] {
  if (cgroups.length === 1) return [['bind', cgroups[0]!, '', '/sys/fs/cgroup', 'r']];
  if (cgroups.length === 0) return [];
  return [
    ['mount', 'tmpfs', '/sys/fs/cgroup', 'sdx', 'mode=755'],
    ...cgroups.flatMap((path): Step[] => {
      // The path is /sys/fs/cgroup/<controllers>/<instance>/<container>. Most hosts mount cpu and cpuacct together.
      const hierarchy = basename(dirname(dirname(path)));
      const aliases = hierarchy.includes(',') ? hierarchy.split(',') : [];
      return [
        ['bind', path, '', `/sys/fs/cgroup/${hierarchy}`, 'sdr'],
        ...aliases.map((name): Step => ['link', hierarchy, `/sys/fs/cgroup/${name}`]),
      ];
    }),
  ];
}

const isOfNetwork = ({ name }: Sysctl): boolean => /^net[./]/.test(name);

const sysctlSteps = (sysctls: readonly Sysctl[]): Step[] => [
  ...sysctls.flatMap(({ name, value }): Step[] => [
    ['label', `sysctl ${JSON.stringify(name)}`],
    ['sysctl', name.replace(/[./]/g, (one) => (one === '.' ? '/' : '.')), value],
  ]),
  ['label', ''],
];

/**
 * Returns the steps that set the network sysctls, if the pod has its own network namespace. By default, any user in the
 * pod may bind ports below 1024, as with container engines.
 */
export const networkSysctlSteps = ({ netns, sysctls }: KernelView): Step[] =>
  netns === null
    ? []
    : sysctlSteps([{ name: 'net.ipv4.ip_unprivileged_port_start', value: '0' }, ...sysctls.filter(isOfNetwork)]);

/** The steps that only the container's first process can run, after the root has been switched. */
export function insideSteps(view: KernelView): Step[] {
  const { support, spec, hostname, sysctls, cgroups } = view;
  const masked = !spec.privileged && spec.procUnmasked !== true;
  return [
    ['mount', 'proc', '/proc', 'sdx', ''],
    ...(support.root ? [] : [['unmount', OUTER_PROC] as const]),
    ...spec.mounts.filter(({ layers }) => layers !== undefined).map((_, index): Step => ['unmount', imagePlace(index)]),
    ...(hostname === '' ? [] : [['hostname', hostname] as const]),
    ...(support.root ? networkSysctlSteps(view) : []),
    ...sysctlSteps(sysctls.filter((sysctl) => !isOfNetwork(sysctl))),
    ...(support.root && cgroups.length > 1 ? [['readonly', '/sys/fs/cgroup'] as const] : []),
    ...(masked ? READ_ONLY.map((path): Step => ['readonly', path]) : []),
    ...(masked ? MASKED.map((path): Step => ['mask', path]) : []),
  ];
}

import { chmodSync, mkdirSync, statSync, writeFileSync } from 'node:fs';
import { dirname, normalize } from 'node:path';
import type { ImageEntry } from '../../images/entries.ts';
import type { FolderOwner } from '../../images/store/implied-folders.ts';
import { asText } from '../../images/store/owners.ts';
import { type MountSpec, RuntimeError } from '../runtime.ts';
import { filesOf } from './image-files.ts';
import { imagePlace, insideSteps, type KernelView, kernelSteps, networkSysctlSteps } from './kernel-mounts.ts';
import { LOG_BYTES, LOG_FILES } from './log-pump.ts';
import { isUnder, machineMounts } from './machine-mounts.ts';
import { rootOfImage, rootOfMachine, rootOfUser, upperSteps } from './machine-root.ts';
import { type OtherUsers, ownerAmong } from './other-users.ts';
import { namespaceSteps, type SharedProcesses } from './pid-namespaces.ts';
import { rightsOf, userSteps } from './privileges.ts';
import { containerEnvironment, identityOf, programOf } from './program.ts';
import { startShim } from './shim.ts';
import type { Step } from './steps.ts';
import type { WritableLayer } from './writable-layers.ts';

export interface Launch extends KernelView {
  readonly directory: string;
  /** Path of the program beside the container. */
  readonly shim: string;
  readonly entry: ImageEntry;
  /** Folders of the image's files, the uppermost first; null: it shows the machine's. */
  readonly layers: readonly string[] | null;
  /** Folders of the image that an overlay of its layers does not show as they are. */
  readonly owners: readonly FolderOwner[];
  /** What of its volumes is not root's. */
  readonly volumeOwners: readonly FolderOwner[];
  /** Whom its files can belong to beside root, where that is not everybody; null: nobody. */
  readonly others: OtherUsers | null;
  readonly writable: WritableLayer;
  /** `none`: it has processes of its own. */
  readonly processes: SharedProcesses | 'none';
  /** Files of the pod, such as its hosts file. */
  readonly podMounts: readonly MountSpec[];
  /** Host directories hidden from containers. */
  readonly hidden: readonly string[];
  readonly environment: readonly (readonly [string, string])[];
  /** Of the pod, where its network is the machine's. */
  readonly address?: string | undefined;
}

const TEMPORARY = ['/tmp', '/var/tmp'];

/** Starts the shim, which outlives us. Throws RuntimeError for what no container can be. */
export function launch(what: Launch): { onExit(callback: () => void): void } {
  const { child, channel } = startShim(what.shim, containerSteps(what), what.directory);
  child.unref();
  channel.unref();
  return { onExit: (callback) => void child.once('exit', callback) };
}

function containerSteps(what: Launch): Step[] {
  const { spec, entry, support } = what;
  const identity = identityOf(spec);
  const environment = containerEnvironment(entry, spec, [['HOSTNAME', what.hostname], ...what.environment]);
  const stdin = spec.tty || !spec.stdin ? 0 : spec.stdinOnce === true ? 2 : 1;
  const shared = what.processes !== 'none';
  const workingDir = spec.workingDir ?? entry.workingDir ?? '/';
  return [
    ['log', spec.logPath, LOG_BYTES, LOG_FILES],
    ['files', shared ? 1 : 0],
    ...(spec.tty ? [] : [['pipes', identity.uid, identity.gid, stdin] as const]),
    ['listen'],
    ...what.cgroups.map((directory): Step => ['cgroup', `${directory}/cgroup.procs`]),
    ['fork'],
    ...(what.netns === null ? [] : [['join', what.netns] as const]),
    // In a user namespace of its own, the container has no say in the pod's network.
    ...(support.root ? [] : networkSysctlSteps(what)),
    ...(what.ipc === null ? [] : [['join', what.ipc.namespace] as const]),
    ...namespaceSteps(support, identity, what.processes, what.ipc === null ? 'mui' : 'mu'),
    what.writable.stage,
    ...rootSteps(what),
    ['label', `workingDir ${JSON.stringify(workingDir)}`],
    ['mkdir', workingDir, '755'],
    ['label', ''],
    ...(spec.readOnlyRoot ? [['seal'] as const] : []),
    ['pivot'],
    ...((what.cgroups.length > 0 ? [['grouped'], ['unshare', 'c']] : []) as Step[]),
    ['init'],
    ...insideSteps(what),
    ...(spec.tty ? [['terminal', identity.uid, 1] as const] : []),
    ['label', `workingDir ${JSON.stringify(workingDir)}`],
    ['chdir', workingDir],
    ['label', ''],
    ...userSteps(support, identity, rightsOf(spec), what.address),
    ['env', environment.map(([name, value]) => `${name}=${value}`)],
    ['exec', programOf(entry, spec)],
  ];
}

/** Everything that is mounted or written before the container's first process is there. */
function rootSteps(what: Launch): Step[] {
  return what.layers === null ? machineRootSteps(what) : imageRootSteps(what, what.layers);
}

/** Files of an image, and nothing of the machine's but what is the pod's own. */
function imageRootSteps(what: Launch, layers: readonly string[]): Step[] {
  return [
    ...rootOfImage(layers, what.spec.privileged, what.writable),
    ...what.owners.map((folder) => ownStep(what, { ...folder, path: asText(folder.path) })),
    ...kernelSteps(what),
    ...volumeSteps(what, []),
    ...what.volumeOwners.map((file) => ownStep(what, file)),
  ];
}

function ownStep({ support, others }: Launch, { path, mode, uid, gid }: FolderOwner): Step {
  const owner = support.root ? [uid, gid] : others === null ? [-1, -1] : ownerAmong(others, [uid, gid]);
  return ['own', path, mode.toString(8), ...owner];
}

function volumeSteps(what: Launch, absent: readonly string[]): Step[] {
  return mountSteps(what, allMounts(what, absent));
}

function machineRootSteps(what: Launch): Step[] {
  const { spec, entry, support, hidden, writable } = what;
  const identity = identityOf(spec);
  const mounts = machineMounts();
  const root = support.root
    ? rootOfMachine(mounts, hidden, spec.privileged, writable)
    : rootOfUser(mounts, hidden, writable);
  const files = filesOf(entry, identity);
  const volumes = allMounts(what, [...hidden, ...mounts.filter(({ files }) => !files).map(({ path }) => path)]);
  const directories = entry.directories ?? [];
  const workingDir = spec.workingDir ?? entry.workingDir ?? '/';
  const own = support.root
    ? []
    : upperSteps(root, [
        ...files.map(({ path }) => ({ path, directory: false })),
        ...directories.map((path) => ({ path, directory: true })),
        ...volumes.map((mount) => ({ path: mount.containerPath, directory: isDirectory(mount) })),
        { path: workingDir, directory: true },
      ]);
  return [
    ...own,
    ...root.steps,
    ...hidden
      .filter((path) => statSync(path, { throwIfNoEntry: false })?.isDirectory())
      .map((path) => writable.emptyAt(path, TEMPORARY.includes(path) ? 0o1777 : 0o755, spec.privileged ? 'k' : 'sdk')),
    ['mkdir', '/run/lock', '755'],
    ...kernelSteps(what),
    ...files.map(({ path, mode, text }): Step => ['write', path, mode, text]),
    ...directories.map((path) => writable.emptyAt(path, 0o1777, 'sdk')),
    ...mountSteps(what, volumes),
  ];
}

function mountSteps({ spec: { privileged }, writable }: Launch, mounts: readonly MountSpec[]): Step[] {
  const images = mounts.filter(({ layers }) => layers !== undefined);
  const mountStep = (mount: MountSpec): Step[] => {
    const { layers, within, hostPath, containerPath, readOnly } = mount;
    if (layers !== undefined) {
      const place = imagePlace(images.indexOf(mount));
      return [
        ['overlay', place.slice(place.lastIndexOf('.')), place, writable.options, 0, 'drx', layers],
        // The shim works in the stage, where the root is `m`. A link in the image leads nowhere else.
        ['bind', `m${place}`, hostPath, containerPath, 'rd'],
      ];
    }
    const below = within === undefined ? '' : hostPath.slice(within.length + 1);
    return [['bind', within ?? hostPath, below, containerPath, `${readOnly ? 'r' : ''}${privileged ? '' : 'd'}`]];
  };
  return [
    ...mounts.flatMap((mount): Step[] => [
      ['label', `mountPath ${JSON.stringify(mount.containerPath)}`],
      ...mountStep(mount),
    ]),
    ['label', ''],
  ];
}

const isDirectory = (mount: MountSpec): boolean =>
  mount.layers !== undefined || statSync(mount.hostPath, { throwIfNoEntry: false })?.isDirectory() === true;
const depth = (mount: MountSpec): number => normalize(`/${mount.containerPath}/`).split('/').length;

/** `absent`: directories of the machine that a container does not show. */
function allMounts(what: Launch, absent: readonly string[]): MountSpec[] {
  const { spec, entry } = what;
  const exposed = [...new Set(entry.expose ?? [])]
    .filter((path) => isUnder(path, absent))
    .map((path) => ({ hostPath: path, containerPath: path, readOnly: true }));
  const own = new Set(spec.mounts.map((mount) => mount.containerPath));
  // The kubelet mounts /etc/hosts, and the runtime the others.
  const pod = what.podMounts
    .filter((mount) => !own.has(mount.containerPath))
    .map((mount) => ({ ...mount, readOnly: spec.readOnlyRoot && mount.containerPath !== '/etc/hosts' }));
  for (const path of [spec.logPath, spec.terminationLogPath]) mkdirSync(dirname(path), { recursive: true });
  writeFileSync(spec.terminationLogPath, '', { flag: 'a' });
  // Whoever the container runs as writes to it.
  chmodSync(spec.terminationLogPath, 0o666);
  const termination = {
    hostPath: spec.terminationLogPath,
    containerPath: spec.terminationMessagePath,
    readOnly: false,
  };
  // Outer directories first, so that a mount inside another is not covered by it.
  const volumes = [...spec.mounts].sort((a, b) => depth(a) - depth(b));
  const whole = volumes.find(({ containerPath }) => normalize(`/${containerPath}/`) === '/');
  if (whole !== undefined)
    throw new RuntimeError('CreateContainerError', 'mountPath "/": a volume cannot be the root of a container');
  for (const { containerPath } of [...volumes, termination])
    if (isUnder(normalize(`/${containerPath}`), ['/proc']))
      throw new RuntimeError(
        'CreateContainerError',
        `mountPath ${JSON.stringify(containerPath)}: nothing can be mounted in /proc`,
      );
  return [...exposed, ...pod, ...volumes, termination].map((mount) => ({
    ...mount,
    containerPath: mount.containerPath.replace(/\/+$/, '') || '/',
  }));
}

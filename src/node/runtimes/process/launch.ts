import { chmodSync, mkdirSync, statSync, writeFileSync } from 'node:fs';
import { dirname, normalize } from 'node:path';
import type { ImageEntry } from '../../images/entries.ts';
import type { FolderOwner } from '../../images/store/implied-folders.ts';
import { asText } from '../../images/store/owners.ts';
import { type MountSpec, RuntimeError } from '../runtime.ts';
import { hostMounts, isUnder } from './host-mounts.ts';
import { hostRoot, rootOfImage, rootOfUser, upperSteps } from './host-root.ts';
import { filesOf } from './image-files.ts';
import { imagePlace, insideSteps, type KernelView, kernelSteps, networkSysctlSteps } from './kernel-mounts.ts';
import { type OtherUsers, ownerAmong } from './other-users.ts';
import { namespaceSteps, type SharedProcesses } from './pid-namespaces.ts';
import { privilegesOf, userSteps } from './privileges.ts';
import { containerEnvironment, identityOf, programOf } from './program.ts';
import { startShim } from './shim.ts';
import type { Step } from './steps.ts';
import type { WritableLayer } from './writable-layers.ts';

/** The kubelet's default log rotation: five files of 10 MiB. */
const LOG_BYTES = 10 * 1024 * 1024;
const LOG_FILES = 5;

export interface Launch extends KernelView {
  readonly directory: string;
  /** The path of the shim binary. */
  readonly shim: string;
  readonly entry: ImageEntry;
  /** The image's layer directories, top first. Null if the container uses the host's files. */
  readonly layers: readonly string[] | null;
  /**
   * The image's directories whose owner and mode must be corrected. For example, one layer sets the owner of /data, and
   * a higher layer only adds /data/file. Overlayfs takes the owner and mode of /data from the higher layer, which never
   * specified them.
   */
  readonly owners: readonly FolderOwner[];
  /** The files in image-declared volumes that must get a non-root owner. */
  readonly volumeOwners: readonly FolderOwner[];
  /** The subordinate IDs that can own a rootless container's files. Null if there are none, or when running as root. */
  readonly others: OtherUsers | null;
  readonly writable: WritableLayer;
  /** The PID namespace to join, or `none` for a private one. */
  readonly processes: SharedProcesses | 'none';
  /** Mounts for the pod's generated files, such as /etc/hosts. */
  readonly podMounts: readonly MountSpec[];
  /** Host directories hidden from containers. */
  readonly hidden: readonly string[];
  readonly environment: readonly (readonly [string, string])[];
  /** The pod's address, if it shares the host's network. */
  readonly address?: string | undefined;
}

const TEMPORARY = ['/tmp', '/var/tmp'];

/**
 * Starts a container through the shim, the native helper that sets it up and supervises it. The shim keeps running if
 * this process exits. Throws RuntimeError for an invalid container spec.
 */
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
    // A rootless container must set the network sysctls before it enters its own user namespace. Afterwards it lacks
    // permission to configure the pod's network.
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
    ...userSteps(support, identity, privilegesOf(spec), what.address),
    ['env', environment.map(([name, value]) => `${name}=${value}`)],
    ['exec', programOf(entry, spec)],
  ];
}

/** The mounts and files that are set up before the container's first process starts. */
function rootSteps(what: Launch): Step[] {
  return what.layers === null ? hostRootSteps(what) : imageRootSteps(what, what.layers);
}

/**
 * Builds a container's root file system from an image. The container sees no host files, except through the pod's
 * mounts.
 */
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

function hostRootSteps(what: Launch): Step[] {
  const { spec, entry, support, hidden, writable } = what;
  const identity = identityOf(spec);
  const mounts = hostMounts();
  const root = support.root
    ? hostRoot(mounts, hidden, spec.privileged, writable)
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
        // `m` is the container's new root, relative to the shim's working directory. Symlinks in the image cannot lead
        // out of that root.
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

/** Collects a container's mounts. `absent` lists the host directories that the container would not otherwise see. */
function allMounts(what: Launch, absent: readonly string[]): MountSpec[] {
  const { spec, entry } = what;
  const exposed = [...new Set(entry.expose ?? [])]
    .filter((path) => isUnder(path, absent))
    .map((path) => ({ hostPath: path, containerPath: path, readOnly: true }));
  const own = new Set(spec.mounts.map((mount) => mount.containerPath));
  // readOnlyRootFilesystem also makes the pod's generated files read-only, except /etc/hosts. This matches Kubernetes:
  // the container runtime applies the setting only to the mounts that it adds, and the kubelet adds /etc/hosts.
  const pod = what.podMounts
    .filter((mount) => !own.has(mount.containerPath))
    .map((mount) => ({ ...mount, readOnly: spec.readOnlyRoot && mount.containerPath !== '/etc/hosts' }));
  for (const path of [spec.logPath, spec.terminationLogPath]) mkdirSync(dirname(path), { recursive: true });
  writeFileSync(spec.terminationLogPath, '', { flag: 'a' });
  // The container must be able to write the termination log as any user.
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

// Prepares a container to start. From the spec, it builds the state file to save and the arguments for `launch`.
import type { Clock } from '../../../base/clock.ts';
import { requireBoot } from '../../../host/proc.ts';
import type { ImageCatalog } from '../../images/catalog.ts';
import type { ImageEntry } from '../../images/entries.ts';
import type { ImageSource } from '../../images/image-source.ts';
import type { ContainerSpec } from '../runtime.ts';
import type { Cgroups } from './cgroups.ts';
import type { ContainerFile } from './container.ts';
import { hiddenFrom } from './hidden.ts';
import { programOfImage } from './image-program.ts';
import { imageVolumes } from './image-volumes.ts';
import { launch } from './launch.ts';
import { mayHaveOthers, type SharedProcesses } from './pid-namespaces.ts';
import { privilegesOf } from './privileges.ts';
import { containerEnvironment, identityOf } from './program.ts';
import type { Sandboxes, SandboxRecord } from './sandboxes.ts';
import type { SharedNetwork } from './shared-network.ts';
import type { Support } from './support.ts';
import { takeVolumes } from './volume-owners.ts';
import type { WritableLayers } from './writable-layers.ts';

/** The dependencies and settings that all containers of a runtime share. */
export interface ContainerHost {
  readonly clock: Clock;
  readonly catalog: ImageCatalog;
  readonly images: ImageSource;
  readonly support: Support;
  readonly shim: string;
  readonly network: SharedNetwork;
  readonly sandboxes: Sandboxes;
  readonly cgroups: Cgroups;
  readonly writable: WritableLayers;
  /** Perdure's data directory, which is hidden from containers. */
  readonly dataDirectory: string;
}

interface ContainerRequest {
  readonly id: string;
  /** The name of the container's files and cgroup. */
  readonly key: string;
  readonly spec: ContainerSpec;
  readonly sandbox: SandboxRecord;
  readonly processes: SharedProcesses | 'none';
}

interface PreparedContainer {
  readonly file: ContainerFile;
  /** Launches the shim. Save `file` first, so that a restarted Perdure finds the container. */
  start(directory: string): ReturnType<typeof launch>;
}

const stopSignalOf = (stopSignal: string | undefined): { stopSignal?: string } =>
  stopSignal === undefined ? {} : { stopSignal };

function programOf(
  host: ContainerHost,
  spec: ContainerSpec,
): { readonly entry: ImageEntry; readonly spec: ContainerSpec } {
  const { stored, image } = spec.image;
  if (stored === undefined) return { entry: host.catalog.resolve(image).entry, spec };
  return programOfImage(stored, spec, host.images.reader(stored.layers));
}

/** Replaces the layer digests of image volumes with their directories. */
function withPaths(host: ContainerHost, spec: ContainerSpec): ContainerSpec {
  if (!spec.mounts.some((mount) => mount.layers !== undefined)) return spec;
  const mounts = spec.mounts.map((mount) =>
    mount.layers === undefined ? mount : { ...mount, layers: host.images.paths(mount.layers) },
  );
  return { ...spec, mounts };
}

function volumesOf(
  host: ContainerHost,
  spec: ContainerSpec,
  layers: readonly string[],
  directory: string,
  withOwners: boolean,
) {
  const { stored } = spec.image;
  const wanted = Object.keys(stored?.config.Volumes ?? {});
  if (stored === undefined || wanted.length === 0) return null;
  const source = {
    layers,
    owners: host.images.owners(stored.layers),
    root: host.support.root,
    ownerOf: withOwners ? host.images.ownerOf(stored.layers) : null,
  };
  return imageVolumes(wanted, source, spec.mounts, directory);
}

export async function prepareContainer(host: ContainerHost, request: ContainerRequest): Promise<PreparedContainer> {
  const { id, key, sandbox, processes } = request;
  const { entry, spec } = programOf(host, request.spec);
  const { stored } = spec.image;
  const layers = stored === undefined ? null : host.images.paths(stored.layers);
  const identity = identityOf(spec);
  // In rootless mode, file ownership depends on the container's user. If that user is root, files keep the owners that
  // the image specifies. Otherwise, all files appear to belong to the container's user.
  const others = identity.uid === 0 && mayHaveOthers(processes) ? (host.support.others ?? null) : null;
  const shown =
    stored === undefined || others === null ? layers : await host.images.pathsWithOwners(stored.layers, others);
  if (identity.uid !== 0 && host.support.others) await takeVolumes(spec.mounts, identity, host.support.others);
  const address = host.network.mode === 'loopback' && !sandbox.hostNetwork ? sandbox.network.ip : undefined;
  const podIp: [string, string][] = address === undefined ? [] : [['POD_IP', address]];
  const file: ContainerFile = {
    boot: requireBoot(),
    state: {
      id,
      podUid: spec.podUid,
      name: spec.name,
      attempt: spec.attempt,
      phase: 'created',
      startedAt: host.clock.now(),
      image: spec.image,
      user: { ...identity, groups: [...new Set([identity.gid, ...identity.groups])] },
    },
    logPath: spec.logPath,
    environment: containerEnvironment(entry, spec, [['HOSTNAME', sandbox.hostname], ...podIp]),
    uid: identity.uid,
    gid: identity.gid,
    groups: identity.groups,
    rights: privilegesOf(spec),
    ...(address === undefined ? {} : { address }),
    workingDir: spec.workingDir ?? entry.workingDir ?? '/',
    ...stopSignalOf(spec.stopSignal ?? (stored === undefined ? undefined : entry.stopSignal)),
    ...(spec.limits.memoryBytes === undefined ? {} : { memoryBytes: spec.limits.memoryBytes }),
    mountedImages: spec.mounts.flatMap(({ layers }) => (layers === undefined ? [] : [layers])),
    stdin: spec.stdin,
    tty: spec.tty,
    stdinOnce: spec.stdinOnce === true,
  };
  const start: PreparedContainer['start'] = (directory) => {
    const volumes = layers === null ? null : volumesOf(host, spec, layers, directory, others !== null);
    return launch({
      directory,
      shim: host.shim,
      spec: withPaths(host, { ...spec, mounts: [...spec.mounts, ...(volumes?.mounts ?? [])] }),
      entry,
      layers: shown,
      volumeOwners: volumes?.owners ?? [],
      others,
      owners: stored === undefined ? [] : host.images.owners(stored.layers),
      support: host.support,
      writable: host.writable.create(key),
      ipc: host.sandboxes.ipcOf(sandbox),
      hostname: sandbox.hostNetwork ? '' : sandbox.hostname,
      netns: sandbox.network.namespace,
      processes,
      podMounts: sandbox.mounts,
      hidden: hiddenFrom(host.dataDirectory),
      cgroups: host.cgroups.create(key, spec.limits),
      environment: podIp,
      address,
      sysctls: sandbox.sysctls ?? [],
    });
  };
  return { file, start };
}

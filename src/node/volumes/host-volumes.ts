import { HOST_PATH_NOT_ALLOWED } from '../../api/shared/host-path.ts';
import { isProvisionedHere } from '../../api/shared/provisioned-volume.ts';
import type { Clock } from '../../base/clock.ts';
import { nameSuffix, type Random } from '../../base/random.ts';
import type { Client } from '../../client/client.ts';
import type { KubeObject } from '../../schema/object.ts';
import { expand } from '../env/expand.ts';
import type { FileSystem } from '../files.ts';
import { ConfigError, type Lookup } from '../lookup.ts';
import type { ContainerTemplate } from '../pod/container-record.ts';
import { pullPolicy, pullSecrets } from '../pod/pull-request.ts';
import type { MountSpec, Runtime } from '../runtimes/runtime.ts';
import { writeAtomically } from './atomic-writer.ts';
import { checkReferences, referencesOf } from './checked-volumes.ts';
import { prepareHostPath } from './host-path.ts';
import { kubeletPath, linkVolume, onHost } from './kubelet-directory.ts';
import { type MemoryVolumes, memorySize } from './memory-volumes.ts';
import { nestedMountPoints } from './nested-mounts.ts';
import { applyFsGroup } from './ownership.ts';
import { isPayloadVolume, volumePayload } from './payload.ts';
import { PodTokens } from './tokens.ts';
import { type ClaimOfPod, type Environment, VolumeError, type VolumeManager } from './volume-manager.ts';
import { volumePath } from './volume-path.ts';

interface HostVolumesOptions {
  readonly client: Client;
  readonly clock: Clock;
  readonly random: Random;
  readonly files: FileSystem;
  readonly lookup: Lookup;
  /** Makes a PersistentVolume available for mounting. Omit it if volumes need no staging. */
  readonly stage?: (volume: string) => Promise<void>;
  /** Data directory of the node: pods live in `pods/<uid>`, provisioned volumes in `volumes/<name>`. */
  readonly directory: string;
  /** The directory that holds provisioned volumes, one subdirectory each. */
  readonly provisioned?: string;
  readonly hostIPs: readonly string[];
  /** Returns a pod's IPs, once it has any. */
  readonly podIPs: (pod: KubeObject) => readonly string[];
  readonly allocatable: () => Readonly<Record<string, string>>;
  /** hostPath volumes reach outside the data directory; they are refused unless this is true. */
  readonly allowHostPath: boolean;
  /** False when not running as root. fsGroup is then ignored. */
  readonly canChangeOwner: boolean;
  /** If omitted, emptyDir volumes with medium Memory are ordinary directories. */
  readonly memory?: MemoryVolumes;
  /** If omitted, image volumes are not supported. */
  readonly pullImage?: Runtime['pullImage'];
}

// biome-ignore lint/suspicious/noExplicitAny: volumes as stored
type Volume = any;

interface PreparedVolumes {
  pod: KubeObject;
  /** Host path of each volume. */
  readonly roots: Map<string, string>;
  /** The layers of each image volume. */
  readonly images: Map<string, readonly string[]>;
}

/** The volume manager for real pods. It creates their volumes in the node's data directory. */
export function hostVolumes(options: HostVolumesOptions): VolumeManager {
  return new HostVolumes(options);
}

class HostVolumes implements VolumeManager {
  readonly #options: HostVolumesOptions;
  readonly #prepared = new Map<string, PreparedVolumes>();
  /** The pods whose volumes use each ConfigMap or Secret, by `Kind/namespace/name`. */
  readonly #users = new Map<string, Set<string>>();
  readonly #preparing = new Map<string, Promise<void>>();
  readonly #refreshing = new Map<string, Promise<void>>();
  readonly #refreshAgain = new Set<string>();
  readonly #tokens: PodTokens;

  constructor(options: HostVolumesOptions) {
    this.#options = options;
    this.#tokens = new PodTokens(options.client, options.clock, (uid) => void this.#refresh(uid));
  }

  prepare(pod: KubeObject, claims: readonly ClaimOfPod[] = []): Promise<void> | null {
    const volumes: readonly Volume[] = pod.spec.volumes ?? [];
    if (volumes.length === 0) return null;
    const uid = pod.metadata.uid ?? '';
    const pass = this.#prepareAll(pod, volumes, claims).finally(() => this.#preparing.delete(uid));
    this.#preparing.set(uid, pass);
    return pass;
  }

  async #prepareAll(pod: KubeObject, volumes: readonly Volume[], claims: readonly ClaimOfPod[]): Promise<void> {
    const uid = pod.metadata.uid ?? '';
    const prepared: PreparedVolumes = this.#prepared.get(uid) ?? { pod, roots: new Map(), images: new Map() };
    this.#prepared.set(uid, prepared);
    for (const volume of volumes) {
      try {
        if (volume.image) prepared.images.set(volume.name, await this.#image(pod, volume.image));
        else prepared.roots.set(volume.name, await this.#makeAndLink(pod, volume, claims));
      } catch (error) {
        if (error instanceof VolumeError) throw error;
        const { message } = error as Error;
        throw new VolumeError(message, `MountVolume.SetUp failed for volume "${volume.name}" : ${message}`);
      }
    }
  }

  async #makeAndLink(pod: KubeObject, volume: Volume, claims: readonly ClaimOfPod[]): Promise<string> {
    const { files, allowHostPath } = this.#options;
    const root = await this.#make(pod, volume, claims);
    // Add a symlink where a real kubelet would keep the volume. A pod can reach that location only through a hostPath
    // volume, so skip the symlink if hostPath is not allowed.
    const link = allowHostPath ? kubeletPath(volume, claims.find(({ name }) => name === volume.name)?.volume) : null;
    if (link !== null) await linkVolume(files, root, `${this.#podDirectory(pod)}/volumes/${link}`);
    return root;
  }

  async #make(pod: KubeObject, volume: Volume, claims: readonly ClaimOfPod[]): Promise<string> {
    const { files, lookup } = this.#options;
    const root = `${this.#podDirectory(pod)}/volumes/${volume.name}`;
    if (isPayloadVolume(volume)) {
      checkReferences(pod, volume, lookup);
      this.#use(pod, volume);
      await this.#writePayload(pod, volume, root);
      return root;
    }
    if (volume.hostPath) {
      if (!this.#options.allowHostPath) throw new ConfigError(HOST_PATH_NOT_ALLOWED);
      const path = onHost(volume.hostPath.path, this.#options.directory);
      await prepareHostPath(files, path, volume.hostPath.type ?? '');
      return path;
    }
    const bound = claims.find(({ name }) => name === volume.name);
    if (bound !== undefined) {
      const path = await this.#persistent(bound.volume);
      await this.#fsGroup(pod, volume, path);
      return path;
    }
    if (volume.emptyDir === undefined)
      throw new ConfigError(`volume "${volume.name}" has a type that this node does not support`);
    if ((await files.info(root)) === null) await files.makeDirectory(root, 0o777);
    if (volume.emptyDir.medium === 'Memory')
      this.#options.memory?.mount(root, memorySize(pod, volume, this.#options.allocatable()));
    await this.#fsGroup(pod, volume, root);
    return root;
  }

  /** Pulls the image of an image volume and returns its layers. */
  async #image(pod: KubeObject, image: { reference: string; pullPolicy?: string }): Promise<readonly string[]> {
    const { reference } = image;
    const { credentials } = pullSecrets(pod, this.#options.lookup);
    const resolved = await this.#options.pullImage?.(reference, pullPolicy(reference, image.pullPolicy), {
      pod,
      container: '',
      credentials,
    });
    if (resolved?.stored !== undefined) return resolved.stored.layers;
    throw new ConfigError(
      `volumes of type image cannot be mounted on this node: "${reference}" maps to a host binary and has no image files`,
    );
  }

  async #persistent(volume: KubeObject): Promise<string> {
    const { files, directory, provisioned, stage } = this.#options;
    if (volume.spec.volumeMode === 'Block')
      throw new ConfigError(`volume ${volume.metadata.name} has volumeMode Block, which this node does not support`);
    const path = volumePath(volume, directory, provisioned);
    if (isProvisionedHere(volume)) await this.#refuseMissing(volume, path);
    await stage?.(volume.metadata.name ?? '');
    if ((await files.info(path)) === null) {
      if (volume.spec.local) throw new ConfigError(`path "${path}" does not exist`);
      await files.makeDirectory(path, 0o777);
    }
    return path;
  }

  /**
   * Throws if a provisioned volume's data is missing. Creating an empty directory instead would hide the loss, and the
   * pod would start without its data.
   */
  async #refuseMissing({ metadata }: KubeObject, path: string): Promise<void> {
    const stored = metadata.annotations?.['perdure.dev/size-limit'] === 'file-system' ? `${path}.img` : path;
    if ((await this.#options.files.info(stored)) !== null) return;
    throw new ConfigError(
      `the data of volume ${metadata.name} is gone: ${stored} does not exist, and Perdure does not replace it with an empty volume. Restore it from a backup, or delete the claim to start with an empty one`,
    );
  }

  /**
   * Applies fsGroup once per pod, even across Perdure restarts. Applying it again would overwrite the application's own
   * file modes. For example, a private key would become group-readable, and many programs refuse such a key.
   *
   * A memory-backed volume does not survive a power loss. It therefore gets fsGroup again if its root directory has the
   * wrong group or mode.
   */
  async #fsGroup(pod: KubeObject, volume: Volume, path: string): Promise<void> {
    const { files, canChangeOwner } = this.#options;
    const { fsGroup, fsGroupChangePolicy } = pod.spec.securityContext ?? {};
    if (fsGroup === undefined || fsGroup === null || !canChangeOwner) return;
    const given = `${this.#podDirectory(pod)}/given-to-group`;
    const before = (await files.info(`${given}/${volume.name}`)) !== null;
    const inMemory = volume.emptyDir?.medium === 'Memory';
    if (before && !inMemory) return;
    await applyFsGroup(files, path, fsGroup, before ? 'OnRootMismatch' : (fsGroupChangePolicy ?? 'Always'));
    if (before) return;
    await files.makeDirectory(given);
    await files.write(`${given}/${volume.name}`, '');
  }

  async #writePayload(pod: KubeObject, volume: Volume, root: string): Promise<void> {
    const { files, lookup, clock, random, hostIPs } = this.#options;
    const payload = await volumePayload(volume, {
      pod,
      lookup,
      addresses: { podIPs: this.#options.podIPs(pod), hostIPs },
      allocatable: this.#options.allocatable(),
      canChangeOwner: this.#options.canChangeOwner,
      token: (audience, seconds, path) => this.#tokens.get(pod, audience, seconds, path),
    });
    const stamp = new Date(clock.now()).toISOString().slice(0, 19).replace(/[-:T]/g, '_');
    const gid: number | undefined = pod.spec.securityContext?.fsGroup;
    const owner = gid === undefined || gid === null || !this.#options.canChangeOwner ? null : { gid };
    if ((await files.info(root)) === null) {
      // Use the kubelet's modes: 0777 for a ConfigMap volume, and 1777 for the volumes that the kubelet puts on a
      // tmpfs. Do not tighten them for programs such as ssh, which reject world-writable directories. A pod that fails
      // on a real cluster should fail here too.
      await files.makeDirectory(root, (volume.configMap ? 0o777 : 0o1777) | (owner === null ? 0 : 0o2000));
      if (owner !== null) await files.setOwner(root, -1, owner.gid);
    }
    const mountPoints = nestedMountPoints(pod, volume.name);
    await writeAtomically(files, root, payload, `${stamp}.${nameSuffix(random, 9)}`, owner, mountPoints);
    for (const path of mountPoints)
      if ((await files.info(`${root}/${path}`)) === null) await files.makeDirectory(`${root}/${path}`, 0o755);
  }

  async mounts(pod: KubeObject, template: ContainerTemplate, env: Environment): Promise<readonly MountSpec[]> {
    const { roots, images } = this.#prepared.get(pod.metadata.uid ?? '') ?? {};
    const out: MountSpec[] = [];
    for (const mount of template.volumeMounts ?? []) {
      const volume: Volume = (pod.spec.volumes ?? []).find((candidate: Volume) => candidate.name === mount.name);
      const layers = images?.get(mount.name);
      if (layers !== undefined) {
        const hostPath = mount.subPathExpr ? expand(mount.subPathExpr, (name) => env.get(name)) : (mount.subPath ?? '');
        out.push({ hostPath, containerPath: mount.mountPath, readOnly: true, layers });
        continue;
      }
      const root = roots?.get(mount.name);
      if (root === undefined || volume === undefined) throw new ConfigError(`volume "${mount.name}" is not mounted`);
      const readOnly =
        mount.readOnly === true || isPayloadVolume(volume) || volume.persistentVolumeClaim?.readOnly === true;
      const sub = await this.#subPath(root, mount, env, template.name);
      const hostPath = sub === null ? root : `${root}/${sub}`;
      out.push({ hostPath, containerPath: mount.mountPath, readOnly, ...(sub === null ? {} : { within: root }) });
    }
    return out;
  }

  /** Resolves a mount's subPath relative to its volume. Returns null for the volume root. */
  async #subPath(
    root: string,
    mount: { name: string; subPath?: string; subPathExpr?: string },
    env: Environment,
    container: string,
  ): Promise<string | null> {
    const { files } = this.#options;
    const sub = mount.subPathExpr ? expand(mount.subPathExpr, (name) => env.get(name)) : (mount.subPath ?? '');
    if (sub === '') return null;
    const failed = `failed to prepare subPath for volumeMount "${mount.name}" of container "${container}"`;
    if (sub.includes('$(') || sub.startsWith('/') || sub.split('/').includes('..')) throw new ConfigError(failed);
    const { mode } = (await files.info(root)) ?? { mode: 0o750 };
    const found = await files.makeBeneath(root, sub, mode).catch((error: Error) => {
      throw new ConfigError(`${failed}: ${error.message.replace(/\/proc\/self\/fd\/\d+/, '')}`);
    });
    if (found === null) throw new ConfigError(failed);
    return found === '' ? null : found;
  }

  async readFile(pod: KubeObject, volume: string, path: string): Promise<string | null> {
    const root = this.#prepared.get(pod.metadata.uid ?? '')?.roots.get(volume);
    if (root === undefined) return null;
    const content = await this.#options.files.readBeneath(root, path);
    return content === null ? null : Buffer.from(content).toString('utf8');
  }

  async teardown(pod: KubeObject): Promise<void> {
    const uid = pod.metadata.uid ?? '';
    // Wait for pending writes, so that none lands in a directory that is being removed.
    await this.#preparing.get(uid)?.catch(() => undefined);
    this.#prepared.delete(uid);
    await this.#refreshing.get(uid);
    this.#tokens.forget(uid);
    for (const [key, users] of this.#users) if (users.delete(uid) && users.size === 0) this.#users.delete(key);
    for (const { name, emptyDir } of pod.spec.volumes ?? [])
      if (emptyDir?.medium === 'Memory') this.#options.memory?.unmount(`${this.#podDirectory(pod)}/volumes/${name}`);
    await this.#options.files.remove(this.#podDirectory(pod));
  }

  sourceChanged(kind: 'ConfigMap' | 'Secret', namespace: string, name: string): void {
    for (const uid of this.#users.get(`${kind}/${namespace}/${name}`) ?? []) void this.#refresh(uid);
  }

  podChanged(pod: KubeObject): void {
    const prepared = this.#prepared.get(pod.metadata.uid ?? '');
    if (prepared === undefined) return;
    prepared.pod = pod;
    const downward = (volume: Volume): boolean =>
      Boolean(volume.downwardAPI) || (volume.projected?.sources ?? []).some((source: Volume) => source.downwardAPI);
    if ((pod.spec.volumes ?? []).some(downward)) void this.#refresh(pod.metadata.uid ?? '');
  }

  stop(): void {
    this.#tokens.stop();
  }

  /**
   * Rewrites a pod's configMap, secret, downwardAPI and projected volumes. A call during a rewrite queues one more
   * rewrite. A volume whose source is unavailable is left unchanged.
   */
  #refresh(uid: string): Promise<void> {
    if (this.#refreshing.has(uid)) {
      this.#refreshAgain.add(uid);
      return this.#refreshing.get(uid)!;
    }
    const pass = this.#rewrite(uid).finally(() => {
      this.#refreshing.delete(uid);
      if (this.#refreshAgain.delete(uid)) void this.#refresh(uid);
    });
    this.#refreshing.set(uid, pass);
    return pass;
  }

  async #rewrite(uid: string): Promise<void> {
    const prepared = this.#prepared.get(uid);
    if (prepared === undefined) return;
    for (const volume of prepared.pod.spec.volumes ?? []) {
      const root = prepared.roots.get(volume.name);
      if (root === undefined || !isPayloadVolume(volume) || this.#prepared.get(uid) !== prepared) continue;
      await this.#writePayload(prepared.pod, volume, root).catch(() => undefined);
    }
  }

  #use(pod: KubeObject, volume: Volume): void {
    for (const { kind, name } of referencesOf(volume)) {
      const key = `${kind}/${pod.metadata.namespace}/${name}`;
      const users = this.#users.get(key) ?? new Set<string>();
      users.add(pod.metadata.uid ?? '');
      this.#users.set(key, users);
    }
  }

  #podDirectory(pod: KubeObject): string {
    return `${this.#options.directory}/pods/${pod.metadata.uid}`;
  }
}

import { createHash } from 'node:crypto';
import { gzipSync } from 'node:zlib';
import { resticArchive } from './restic.ts';
import { type Descriptor, type ImageConfiguration, readPlatform, type SourceImage } from './source.ts';

const OCI = 'application/vnd.oci.image';
const DOCKER_LAYER = 'application/vnd.docker.image.rootfs.diff.tar.gzip';
const COMMANDS = '/usr/local/bin';

interface AssembleOptions {
  /** The base image, which must have Node.js on its PATH. */
  readonly base: SourceImage;
  /** A tar archive of the Perdure package and its dependencies, from `packageArchive`. */
  readonly archive: Buffer;
  readonly version: string;
  /** An image to copy the restic binary from. If omitted, backup Jobs cannot use `restic:` stores. */
  readonly restic?: SourceImage | undefined;
  /**
   * The architectures to build, each of which must be in the base image. By default, amd64 and arm64 are built if the
   * base image has them.
   */
  readonly architectures?: readonly string[] | undefined;
}

export interface Content {
  readonly descriptor: Descriptor;
  /** Returns the content. A layer of the base image is not downloaded until this method is called. */
  read(): Promise<Buffer>;
}

export interface AssembledImage {
  readonly index: Content;
  readonly manifests: readonly Content[];
  /** Layers and configurations. */
  readonly blobs: readonly Content[];
}

const digestOf = (bytes: Buffer): string => `sha256:${createHash('sha256').update(bytes).digest('hex')}`;

const contentOf = (mediaType: string, bytes: Buffer): Content => ({
  descriptor: { mediaType, digest: digestOf(bytes), size: bytes.length },
  read: async () => bytes,
});

const documentOf = (mediaType: string, fields: object): Content =>
  contentOf(mediaType, Buffer.from(JSON.stringify({ schemaVersion: 2, mediaType, ...fields })));

const inherited = ({ repository }: SourceImage, { mediaType, digest, size }: Descriptor): Content => ({
  descriptor: { mediaType: mediaType === DOCKER_LAYER ? `${OCI}.layer.v1.tar+gzip` : mediaType, digest, size },
  async read() {
    const parts: Buffer[] = [];
    for await (const part of repository.blob({ digest, size }, () => {})) parts.push(part);
    return Buffer.concat(parts);
  },
});

/** Applies the same image configuration as examples/operator/Dockerfile. */
function configurationWith(base: ImageConfiguration, archives: readonly Buffer[], version: string): object {
  const { config = {}, rootfs, history } = base;
  const withCommands = (variable: string): string =>
    variable.startsWith('PATH=') && !variable.split(/[=:]/).includes(COMMANDS) ? `${variable}:${COMMANDS}` : variable;
  const labels = { 'org.opencontainers.image.title': 'perdure', 'org.opencontainers.image.version': version };
  return {
    ...base,
    config: {
      ...{ ...config, Env: config.Env?.map(withCommands), Labels: { ...config.Labels, ...labels } },
      ...{ User: '65532', Entrypoint: ['perdure'], Cmd: undefined },
    },
    rootfs: { ...rootfs, diff_ids: [...rootfs.diff_ids, ...archives.map(digestOf)] },
    history: history && [...history, ...archives.map(() => ({ created_by: `perdure ${version}` }))],
  };
}

/**
 * The operator's image for several architectures (OCI image-spec): the base image's layers, and the package on top. Nothing is run,
 * so it needs no container engine or emulator. Pass the result to `pushImage` or `writeLayout`.
 * @throws Error if the base image lacks an architecture, or cannot be read
 */
export async function assembleImage(options: AssembleOptions): Promise<AssembledImage> {
  const { base, archive, version, restic, architectures } = options;
  const layerOf = (tar: Buffer): Content => contentOf(`${OCI}.layer.v1.tar+gzip`, gzipSync(tar));
  const packageLayer = layerOf(archive);
  const manifests: Content[] = [];
  const blobs = new Map<string, Content>();
  for (const architecture of architectures ?? ['amd64', 'arm64']) {
    const image = await readPlatform(base, architecture);
    if (image === null && architectures !== undefined) throw new Error(`${base.name} has no linux/${architecture}`);
    if (image === null) continue;
    const tools = restic === undefined ? [] : [await resticArchive(restic, architecture)];
    const configuration = configurationWith(image.configuration, [...tools, archive], version);
    const config = contentOf(`${OCI}.config.v1+json`, Buffer.from(JSON.stringify(configuration)));
    const layers = [...image.layers.map((layer) => inherited(base, layer)), ...tools.map(layerOf), packageLayer];
    for (const blob of [...layers, config]) blobs.set(blob.descriptor.digest, blob);
    const { descriptor, read } = documentOf(`${OCI}.manifest.v1+json`, {
      config: config.descriptor,
      layers: layers.map((layer) => layer.descriptor),
    });
    manifests.push({ descriptor: { ...descriptor, platform: { os: 'linux', architecture } }, read });
  }
  if (manifests.length === 0) throw new Error(`${base.name} has neither linux/amd64 nor linux/arm64`);
  const index = documentOf(`${OCI}.index.v1+json`, { manifests: manifests.map(({ descriptor }) => descriptor) });
  return { index, manifests, blobs: [...blobs.values()] };
}

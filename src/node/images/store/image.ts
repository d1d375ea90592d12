/** The execution parameters of an image (OCI image-spec, "Image Configuration"). */
export interface ImageConfig {
  readonly Entrypoint?: readonly string[] | null;
  readonly Cmd?: readonly string[] | null;
  readonly Env?: readonly string[] | null;
  readonly User?: string;
  readonly WorkingDir?: string;
  readonly StopSignal?: string;
  readonly Volumes?: Readonly<Record<string, object>> | null;
}

/** A named image in the store. */
export interface StoredImage {
  /** The full name, with registry and tag or digest. */
  readonly name: string;
  /** The digest of the image configuration, `sha256:…`. It is the same wherever the image is stored. */
  readonly id: string;
  /** The manifest digest in the registry. May be missing for an image loaded from a file. */
  readonly digest?: string;
  /** The digests of the uncompressed layers, bottom first. */
  readonly layers: readonly string[];
  /** The total size of the image's files. */
  readonly sizeBytes: number;
  readonly config: ImageConfig;
  /** Milliseconds since the epoch. */
  readonly addedAt: number;
}

/** The parsed configuration document of an image. */
export interface Configuration {
  readonly os: string;
  readonly architecture: string;
  readonly config: ImageConfig;
  readonly layers: readonly string[];
}

export const DIGEST = /^sha256:[0-9a-f]{64}$/;
const ARCHITECTURES: Readonly<Record<string, string>> = { x64: 'amd64', ia32: '386', ppc64: 'ppc64le' };

/** The host's architecture as images name it (Go's GOARCH): for example `amd64`, where Node.js says `x64`. */
export const ARCHITECTURE = ARCHITECTURES[process.arch] ?? process.arch;

/** Thrown for an image that was built for a different platform than this host's. */
export class OtherPlatform extends Error {
  readonly platform: string;

  constructor(message: string, platform: string) {
    super(message);
    this.platform = platform;
  }
}

const isList = (value: unknown): boolean =>
  value === undefined || value === null || (Array.isArray(value) && value.every((one) => typeof one === 'string'));
const isText = (value: unknown): boolean => value === undefined || value === null || typeof value === 'string';

/** Parses an image configuration. Throws if it is invalid. Throws OtherPlatform if it is not for this host. */
export function readConfiguration(text: string, name: string): Configuration {
  // biome-ignore lint/suspicious/noExplicitAny: the fields are validated below
  let document: any;
  try {
    document = JSON.parse(text);
  } catch {}
  const { os, architecture, config, rootfs } = document ?? {};
  const { Entrypoint, Cmd, Env, User, WorkingDir, StopSignal, Volumes } = config ?? {};
  const layers: unknown = rootfs?.diff_ids ?? [];
  const whole =
    typeof os === 'string' &&
    Array.isArray(layers) &&
    layers.every((one) => typeof one === 'string' && DIGEST.test(one)) &&
    [Entrypoint, Cmd, Env].every(isList) &&
    [User, WorkingDir, StopSignal].every(isText) &&
    (Volumes === undefined || Volumes === null || typeof Volumes === 'object');
  if (!whole) throw new Error(`${name} has no readable configuration`);
  if (os !== 'linux' || architecture !== ARCHITECTURE)
    throw new OtherPlatform(
      `${name} is for ${os}/${architecture}, and this host is linux/${ARCHITECTURE}`,
      `${os}/${architecture}`,
    );
  return { os, architecture, layers, config: { Entrypoint, Cmd, Env, User, WorkingDir, StopSignal, Volumes } };
}

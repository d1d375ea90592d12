/** What an image says of the program in it, as in its configuration (OCI image-spec, "Image Configuration"). */
export interface ImageConfig {
  readonly Entrypoint?: readonly string[] | null;
  readonly Cmd?: readonly string[] | null;
  readonly Env?: readonly string[] | null;
  readonly User?: string;
  readonly WorkingDir?: string;
  readonly StopSignal?: string;
  readonly Volumes?: Readonly<Record<string, object>> | null;
}

/** An image of the store: a name, and what it stands for. */
export interface StoredImage {
  /** With registry and tag, or with a digest. */
  readonly name: string;
  /** Of its configuration, `sha256:…`: the same image has it everywhere. */
  readonly id: string;
  /** What a registry has it as; left out for one from a file. */
  readonly digest?: string;
  /** Digests of its layers without compression, the lowest first. */
  readonly layers: readonly string[];
  /** Of its files. */
  readonly sizeBytes: number;
  readonly config: ImageConfig;
  /** Milliseconds since the epoch. */
  readonly addedAt: number;
}

/** A configuration as it stands in an image. */
export interface Configuration {
  readonly os: string;
  readonly architecture: string;
  readonly config: ImageConfig;
  readonly layers: readonly string[];
}

export const DIGEST = /^sha256:[0-9a-f]{64}$/;
const ARCHITECTURES: Readonly<Record<string, string>> = { x64: 'amd64', ia32: '386', ppc64: 'ppc64le' };

/** Of this machine, by the names of Go, which images use. */
export const ARCHITECTURE = ARCHITECTURES[process.arch] ?? process.arch;

/** The image may be sound, but is not for this host. */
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

/** Throws Error for what is no configuration of an image, or of one for other machines. */
export function readConfiguration(text: string, name: string): Configuration {
  // biome-ignore lint/suspicious/noExplicitAny: what is in it is looked at below
  let document: any;
  try {
    document = JSON.parse(text);
  } catch {}
  const { os, architecture, config, rootfs } = document ?? {};
  const { Entrypoint, Cmd, Env, User, WorkingDir, StopSignal, Volumes } = config ?? {};
  const layers: unknown = rootfs?.diff_ids ?? [];
  const whole =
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

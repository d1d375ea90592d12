// Finds the image for this host in a manifest or index (OCI image-spec), from a registry or an archive.
import { parsedObject } from '../../../base/json.ts';
import { ARCHITECTURE, type Configuration, DIGEST, OtherPlatform, readConfiguration } from './image.ts';

export interface Descriptor {
  readonly digest: string;
  readonly size?: number;
  readonly mediaType?: string;
  readonly platform?: { readonly os?: string; readonly architecture?: string; readonly variant?: string };
  readonly annotations?: Readonly<Record<string, string>>;
}

interface Manifest {
  readonly schemaVersion: number;
  readonly mediaType: string;
  readonly manifests: readonly Descriptor[];
  readonly config: Descriptor;
  readonly layers: readonly Descriptor[];
}

/** Reads documents by digest, and verifies the digest. */
interface Documents {
  manifest(digest: string): Promise<string>;
  config(digest: string): Promise<string>;
  /**
   * Whether the document is present. An archive may list every platform of an image but contain only some. If this
   * method is omitted, all documents count as present.
   */
  has?(digest: string): Promise<boolean>;
}

interface HostImage {
  /** The digest of the image's configuration. */
  readonly id: string;
  readonly configuration: Configuration;
  readonly layers: readonly Descriptor[];
  /** The digests of the index entries that lead to this image, outermost first. */
  readonly through: readonly string[];
}

/**
 * The maximum number of manifests to read for one image. Nested indexes and entries without a platform have to be read
 * one by one.
 */
const MOST_MANIFESTS = 64;
const IMAGE_CONFIG = /image\.config|container\.image/;

const platformOf = ({ platform }: Descriptor): string => `${platform?.os}/${platform?.architecture}`;

/** The entries that may match this host, best first. An entry without a platform may match any host. */
function candidates(entries: readonly Descriptor[]): Descriptor[] {
  const fitting = entries.filter((entry) => platformOf(entry) === `linux/${ARCHITECTURE}`);
  // On 32-bit ARM, prefer the variant v7, which most such hosts run. Elsewhere, prefer an entry without a variant,
  // which runs on every host of that architecture.
  const isUsual = ({ platform }: Descriptor): boolean => (platform?.variant ?? 'v7') === 'v7';
  return [...new Set([...fitting.filter(isUsual), ...fitting, ...entries.filter(({ platform }) => !platform)])];
}

function checked(descriptors: readonly Descriptor[], name: string): readonly Descriptor[] {
  const invalid = descriptors.findIndex((one) => typeof one?.digest !== 'string' || !DIGEST.test(one.digest));
  if (invalid >= 0) throw new Error(`${name} has the digest "${descriptors[invalid]?.digest}", which is not SHA-256`);
  return descriptors;
}

async function imageOf({ config, layers, ...manifest }: Partial<Manifest>, documents: Documents, name: string) {
  if (manifest.schemaVersion === 1)
    throw new Error(
      `${name} has a Docker schema 1 manifest, which is not supported. Push it again with a current tool`,
    );
  if (!config || !Array.isArray(layers ?? []))
    throw new Error(`${name} is not a container image: its manifest has the media type ${manifest.mediaType ?? '""'}`);
  const blobs = checked([config, ...(layers ?? [])], name).slice(1);
  if (config.mediaType !== undefined && !IMAGE_CONFIG.test(config.mediaType))
    throw new OtherPlatform(`${name} is not a container image, but ${config.mediaType}`, config.mediaType);
  const configuration = readConfiguration(await documents.config(config.digest), name);
  if (blobs.some(({ mediaType }) => mediaType?.endsWith('+encrypted')))
    throw new Error(`${name} has encrypted layers, which are not supported`);
  if (configuration.layers.length !== blobs.length)
    throw new Error('the number of layers does not match the image configuration');
  return { id: config.digest, configuration, layers: blobs };
}

/**
 * Drops the index entries whose manifests are missing, because an archive may omit some platforms. If all are missing,
 * the archive is damaged. Nothing is dropped in that case, so that the caller fails with an error about a missing
 * manifest.
 */
async function presentAmong(entries: readonly Descriptor[], documents: Documents): Promise<readonly Descriptor[]> {
  if (documents.has === undefined || entries.length > MOST_MANIFESTS) return entries;
  const present: Descriptor[] = [];
  for (const entry of entries)
    if (!DIGEST.test(entry.digest) || (await documents.has(entry.digest))) present.push(entry);
  return present.length === 0 ? entries : present;
}

/**
 * Finds the image for this host's platform, starting from `text`, the manifest or index that `name` refers to. If there
 * is none, throws an error that says why.
 */
export async function imageForHost(text: string, documents: Documents, name: string): Promise<HostImage> {
  const others = new Set<string>();
  let reads = 0;
  const search = async (document: string, through: readonly string[]): Promise<HostImage | null> => {
    const manifest = parsedObject<Manifest>(document);
    if (manifest === null) throw new Error(`the manifest of ${name} is not valid JSON`);
    if (!Array.isArray(manifest.manifests)) {
      try {
        return { ...(await imageOf(manifest, documents, name)), through };
      } catch (error) {
        if (!(error instanceof OtherPlatform) || through.length === 0) throw error;
        others.add(error.platform);
        return null;
      }
    }
    const all = manifest.manifests.filter((entry: Descriptor | null) => typeof entry === 'object' && entry !== null);
    const entries = await presentAmong(all, documents);
    const wanted = checked(candidates(entries), name);
    // Collect the other platforms that the image supports. Skip entries with the OS `unknown`, which are attestations
    // and not images.
    for (const entry of entries)
      if (!wanted.includes(entry) && entry.platform?.os !== 'unknown') others.add(platformOf(entry));
    for (const { digest } of wanted) {
      if (++reads > MOST_MANIFESTS) throw new Error(`${name} has more than ${MOST_MANIFESTS} manifests to search`);
      const found = await search(await documents.manifest(digest), [...through, digest]);
      if (found !== null) return found;
    }
    return null;
  };
  const found = await search(text, []);
  if (found !== null) return found;
  throw new Error(
    `no match for platform in manifest: ${name} is for ${[...others].join(', ') || 'no platform'}, and this host is linux/${ARCHITECTURE}`,
  );
}

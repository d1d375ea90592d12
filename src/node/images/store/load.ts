import { createHash } from 'node:crypto';
import { type ImageReference, parseImageReference } from '../reference.ts';
import { type Files, textOf } from './archive.ts';
import { type Configuration, DIGEST, readConfiguration, type StoredImage } from './image.ts';
import { type ImageStore, nameOf, pinnedTo } from './image-store.ts';
import { type Descriptor, imageForHost } from './manifests.ts';

/** An image in an archive, before its layers are read. */
interface Found {
  readonly names: readonly string[];
  readonly id: string;
  readonly digest?: string;
  readonly configuration: Configuration;
  /** The archive path of each layer. */
  readonly files: readonly string[];
}

const sha256 = (bytes: Buffer): string => `sha256:${createHash('sha256').update(bytes).digest('hex')}`;
const blob = (digest: string): string => `blobs/${digest.replace(':', '/')}`;

// biome-ignore lint/suspicious/noExplicitAny: callers validate the content
async function document(files: Files, name: string): Promise<any> {
  const text = await textOf(files, name);
  if (text === null) return null;
  try {
    return JSON.parse(text.toString('utf8'));
  } catch {
    throw new Error(`${name} in the archive is not valid JSON`);
  }
}

async function contentOf(files: Files, digest: unknown): Promise<Buffer> {
  if (typeof digest !== 'string' || !DIGEST.test(digest))
    throw new Error(`the archive has an invalid digest "${digest}"`);
  const bytes = await textOf(files, blob(digest));
  if (bytes === null) throw new Error(`the archive does not contain ${digest}`);
  if (sha256(bytes) !== digest) throw new Error(`the archive is damaged: ${digest} does not match its content`);
  return bytes;
}

/** Reads the format of `docker save` and `podman save`. */
async function ofDocker(files: Files, manifest: unknown): Promise<Found[]> {
  if (!Array.isArray(manifest)) throw new Error('manifest.json in the archive is not a list of images');
  return Promise.all(
    manifest.map(async ({ Config, RepoTags, Layers }) => {
      const text = typeof Config === 'string' ? await textOf(files, Config) : null;
      if (text === null || !Array.isArray(Layers)) throw new Error('the archive has no image configuration');
      const names: string[] = RepoTags ?? [];
      const configuration = readConfiguration(text.toString('utf8'), names[0] ?? 'the image');
      return { names, id: sha256(text), configuration, files: Layers };
    }),
  );
}

/** Reads an OCI layout (OCI image-spec, "Image Layout"). Entries with the same name are the platforms of one image. */
async function ofLayout(files: Files, index: { readonly manifests?: unknown }): Promise<Found[]> {
  const byName = new Map<string | undefined, Descriptor[]>();
  for (const descriptor of Array.isArray(index.manifests) ? (index.manifests as Descriptor[]) : []) {
    const notes = descriptor?.annotations ?? {};
    const name = notes['io.containerd.image.name'] ?? notes['org.opencontainers.image.ref.name'];
    byName.set(name, [...(byName.get(name) ?? []), descriptor]);
  }
  const read = async (digest: string): Promise<string> => (await contentOf(files, digest)).toString('utf8');
  const found: Found[] = [];
  for (const [name, all] of byName) {
    const arePlatforms = all.length > 1 && all.some((one) => one?.platform !== undefined);
    for (const manifests of arePlatforms ? [all] : all.map((one) => [one])) {
      const text = JSON.stringify({ manifests });
      const { id, configuration, layers, through } = await imageForHost(
        text,
        { manifest: read, config: read, has: async (digest) => (await textOf(files, blob(digest))) !== null },
        name ?? 'the image',
      );
      const sources = layers.map(({ digest }) => blob(digest));
      found.push({ names: name === undefined ? [] : [name], id, digest: through[0]!, configuration, files: sources });
    }
  }
  return found;
}

/**
 * Returns the names under which to store an image: `given` if it is set, and otherwise the names in the archive. Some
 * tools write only a tag, such as `latest`, as the name. Such names are skipped.
 */
function namesOf({ names }: Found, given: string | null): ImageReference[] {
  const all = given === null ? names.filter((name) => /[/:]/.test(name)) : [given];
  return all.map(parseImageReference);
}

/**
 * Adds the images of an archive to the store, under their own names. If the archive has a single image, `name` can
 * override its names. Throws an error that explains what is wrong with the archive.
 */
export async function loadImages(store: ImageStore, files: Files, name: string | null): Promise<StoredImage[]> {
  const manifest = await document(files, 'manifest.json');
  const index = manifest === null ? await document(files, 'index.json') : null;
  if (manifest === null && index === null)
    throw new Error(
      'it contains no image: neither manifest.json, as docker save writes it, nor index.json of an OCI layout. ' +
        'If it contains a root file system, use: perdure image import FILE IMAGE',
    );
  const found = manifest === null ? await ofLayout(files, index) : await ofDocker(files, manifest);
  if (found.length === 0) throw new Error('it contains no image');
  if (name !== null && found.length > 1)
    throw new Error(`it has ${found.length} images, so they cannot all be named "${name}"`);
  const nameless = found.find((image) => namesOf(image, name).length === 0);
  if (nameless !== undefined) {
    const tag = nameless.names[0];
    throw new Error(
      `an image in it has no name${tag === undefined ? '' : `, only the tag "${tag}"`}. Set one with --name`,
    );
  }
  return store.add(async ({ layer }) => {
    for (const { configuration, files: sources } of found) {
      if (sources.length !== configuration.layers.length)
        throw new Error('the number of layers does not match the image configuration');
      for (const [at, digest] of configuration.layers.entries())
        await layer(digest, () => {
          const source = files.open(sources[at]!);
          if (source === null) throw new Error(`the archive does not contain ${sources[at]}`);
          return source;
        });
    }
    return found.flatMap((image) =>
      namesOf(image, name).map((each) => ({
        name: nameOf(each),
        id: image.id,
        ...(image.digest === undefined ? {} : { digest: image.digest }),
        ...pinnedTo(each),
        layers: image.configuration.layers,
        config: image.configuration.config,
      })),
    );
  });
}

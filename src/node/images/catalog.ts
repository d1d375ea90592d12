import { createHash } from 'node:crypto';
import { type ResolvedImage, RuntimeError } from '../runtimes/runtime.ts';
import { globMatches, type ImageEntry } from './entries.ts';
import { type ImageReference, parseImageReference } from './reference.ts';

interface CatalogImage {
  readonly image: ResolvedImage;
  readonly entry: ImageEntry;
}

/** Maps image references to host binaries. The user's entries come before the built-in ones, and the first match wins. */
export class ImageCatalog {
  readonly #entries: readonly ImageEntry[];
  readonly #userFile: string;

  /** `userFile` is the name of the user's catalog file. It appears in the error message when an image is not found. */
  constructor(entries: readonly ImageEntry[], userFile = 'images.yaml') {
    this.#entries = entries;
    this.#userFile = userFile;
  }

  /** Finds the catalog entry for an image. Throws a RuntimeError with the reason InvalidImageName or ErrImagePull. */
  resolve(reference: string): CatalogImage {
    const found = this.find(parseReference(reference));
    if (found === null) throw this.missing(parseReference(reference));
    return found;
  }

  /** Builds the error for an unavailable image. The message lists every way to provide the image. */
  missing({ normalised, repository }: ImageReference, similar?: string): RuntimeError {
    return new RuntimeError(
      'ErrImagePull',
      `image "${normalised}" is not in the local store, and pulling is disabled: ` +
        (similar === undefined ? '' : `use "${similar}", which is in the store, `) +
        'load it with "perdure image load FILE", or enable pulling with "perdure up --pull". Alternatively, ' +
        `map it to a host binary in ${this.#userFile} (images: [{match: "${repository}:*", command: [...]}]), or start with --runtime simulated`,
    );
  }

  /** Returns null if no entry matches. */
  find(parsed: ImageReference): CatalogImage | null {
    const entry = this.#entries.find((candidate) => covers(candidate.match, parsed));
    if (entry === undefined) return null;
    const { standIn: _, ...declared } = entry;
    const digest = createHash('sha256').update(JSON.stringify(declared)).digest('hex');
    const named = parsed.normalised.replace(/(:[^/:@]+)?(@.*)?$/, '');
    const image: ResolvedImage = {
      image: parsed.normalised,
      imageId: `${named}@sha256:${digest}`,
      sizeBytes: 0,
      present: true,
      user: entry.user ?? 0,
      ...(entry.notice === undefined ? {} : { notice: entry.notice }),
    };
    return { image, entry };
  }
}

/** Parses an image reference. Throws a RuntimeError with the reason InvalidImageName if it is invalid. */
export function parseReference(reference: string): ImageReference {
  try {
    return parseImageReference(reference);
  } catch (error) {
    throw new RuntimeError('InvalidImageName', (error as Error).message);
  }
}

function covers(match: string, reference: ImageReference): boolean {
  const colon = match.lastIndexOf(':');
  const tagged = colon > match.lastIndexOf('/');
  const name = tagged ? match.slice(0, colon) : match;
  const tag = tagged ? match.slice(colon + 1) : '*';
  if (!globMatches(tag, reference.tag)) return false;
  const short = reference.repository.replace(/^library\//, '');
  const names = [`${reference.registry}/${reference.repository}`, reference.repository];
  if (reference.registry === 'docker.io') names.push(short);
  return names.some((candidate) => globMatches(name, candidate));
}

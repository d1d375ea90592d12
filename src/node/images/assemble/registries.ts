import type { Clock } from '../../../base/clock.ts';
import { parseImageReference } from '../reference.ts';
import { RepositoryClient } from '../registry/client.ts';
import { credentialsFor } from '../registry/credentials.ts';
import { endpointsOf, type RegistrySettings } from '../registry/settings.ts';
import type { AssembledImage } from './assemble.ts';
import type { SourceImage } from './source.ts';

/** Creates a registry client for the image `name`, with credentials from the user's Docker configuration. Sends no request. */
export async function imageInRegistry(
  clock: Clock,
  name: string,
  settings: RegistrySettings = {},
): Promise<SourceImage & { readonly repository: RepositoryClient }> {
  const { registry, repository, tag, normalised } = parseImageReference(name);
  const [credential = null] = await credentialsFor([], registry, repository);
  const client = new RepositoryClient(clock, endpointsOf(settings, registry).at(-1)!, repository, credential);
  return { name, reference: normalised.split('@')[1] ?? tag, repository: client };
}

/**
 * Uploads the parts of the image that the repository lacks. The tag is set last, so that an interrupted push leaves no
 * incomplete image.
 */
export async function pushImage(
  { index, manifests, blobs }: AssembledImage,
  repository: RepositoryClient,
  tag: string,
  onUpload: (bytes: number) => void = () => {},
): Promise<void> {
  for (const { descriptor, read } of blobs) {
    if (await repository.hasBlob(descriptor.digest)) continue;
    await repository.putBlob(descriptor.digest, await read());
    onUpload(descriptor.size);
  }
  for (const { descriptor, read } of manifests)
    await repository.putManifest(descriptor.digest, descriptor.mediaType, await read());
  await repository.putManifest(tag, index.descriptor.mediaType, await index.read());
}

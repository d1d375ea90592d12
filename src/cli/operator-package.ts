import { systemClock } from '../base/clock.ts';
import { packageDirectory } from '../cluster/package-directory.ts';
import { assembleImage, imageInRegistry, packageArchive, pushImage } from '../node/images/assemble/index.ts';
import { parseImageReference } from '../node/images/reference.ts';
import { type OperationContext, unlessCancelled } from '../operations/base/context.ts';
import type { ImageSource, PackageSupplier } from '../operations/operator/install/index.ts';
import { UserError } from './output.ts';

const withTag = (name: string, tag: string): string => (/:[^/]+$/.test(name) ? name : `${name}:${tag}`);

async function push(source: ImageSource, version: string, { onProgress }: OperationContext): Promise<string> {
  const { baseImage = '', push: repository = '', image = repository, resticImage, plainHttp } = source;
  if (`${repository}${image}`.includes('@')) throw new UserError('with --push, name the image without a digest');
  const { registry, tag } = parseImageReference(withTag(repository, version));
  const open = (name: string) => imageInRegistry(systemClock, name, plainHttp ? { [registry]: { http: true } } : {});
  const assembled = await assembleImage({
    ...{ base: await open(baseImage), archive: packageArchive(packageDirectory()), version },
    restic: resticImage === undefined ? undefined : await open(resticImage),
  }).catch(({ message }: Error) => {
    throw new UserError(`cannot read ${[baseImage, resticImage ?? []].flat().join(' or ')}: ${message}`);
  });
  let bytes = 0;
  await pushImage(assembled, (await open(repository)).repository, tag, (more) => {
    bytes += more;
    onProgress?.({ kind: 'bytes', bytes });
  });
  // Add the digest to the image name. With the tag alone, a node that has cached an older image under that tag would
  // not pull the new image.
  return `${withTag(image, tag)}@${assembled.index.descriptor.digest}`;
}

/**
 * Gives the operator's installer access to the Perdure package that this command runs from, either as an archive or as
 * an image pushed to a registry.
 */
export const installedPackage = (version: string, context: OperationContext): PackageSupplier => ({
  archive: () => packageArchive(packageDirectory()),
  push: (source) =>
    unlessCancelled(context.signal ?? new AbortController().signal, push(source, version, context)).catch(
      ({ message }: Error) => {
        // For a registry without TLS, the error message suggests editing images.yaml. That file configures `perdure up`
        // and has no effect on this command, so suggest `--plain-http` instead.
        throw new UserError(message.replace(/add this to images\.yaml: .*/, 'pass --plain-http'));
      },
    ),
});

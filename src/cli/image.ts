import { rmSync } from 'node:fs';
import { join } from 'node:path';
import type { Command } from 'commander';
import { bytesText } from '../base/bytes.ts';
import type { DataDirectory } from '../cluster/data-directory.ts';
import type { StoredImage } from '../node/images/store/image.ts';
import type { ImageStore } from '../node/images/store/image-store.ts';
import { type CommonOptions, dataDirectory, withCommon } from './common.ts';
import { type Output, outputFor, UserError } from './output.ts';

async function storeOf(directory: DataDirectory) {
  const { imageStoreOf } = await import('../cluster/image-store.ts');
  directory.begin();
  return imageStoreOf(directory);
}

/** Adds images from a file; `-` is standard input. */
async function add(
  directory: DataDirectory,
  output: Output,
  file: string,
  read: (store: ImageStore, path: string | null, spool: string) => Promise<readonly StoredImage[]>,
): Promise<void> {
  const started = performance.now();
  const store = await storeOf(directory);
  const spool = join(directory.ensure('images'), `load.${process.pid}.tmp`);
  try {
    const images = await read(store, file === '-' ? null : file, spool);
    await store.settled();
    for (const image of images)
      output.step(`Loaded ${image.name} (${bytesText(image.sizeBytes)})`, performance.now() - started);
    output.result({ images: images.map(shown) });
  } catch (error) {
    throw new UserError(`cannot load ${file === '-' ? 'standard input' : file}: ${(error as Error).message}`);
  } finally {
    rmSync(spool, { force: true });
  }
}

async function load(directory: DataDirectory, output: Output, file: string, name: string | null): Promise<void> {
  const { openFiles } = await import('../node/images/store/archive.ts');
  const { loadImages } = await import('../node/images/store/load.ts');
  await add(directory, output, file, async (store, path, spool) =>
    loadImages(store, await openFiles(path, spool), name),
  );
}

async function importFiles(
  directory: DataDirectory,
  output: Output,
  file: string,
  name: string,
  changes: readonly string[],
): Promise<void> {
  const { plainArchive } = await import('../node/images/store/archive.ts');
  const { configOf, importImage } = await import('../node/images/store/import.ts');
  const { parseImageReference } = await import('../node/images/reference.ts');
  await add(directory, output, file, async (store, path, spool) => {
    // Validate the arguments first, because the archive may take long to read.
    const [reference, config] = [parseImageReference(name), configOf(changes)];
    return [await importImage(store, await plainArchive(path, spool), reference, config)];
  });
}

const shown = ({ name, id, digest, sizeBytes, addedAt }: StoredImage) => ({
  name,
  id,
  ...(digest === undefined ? {} : { digest }),
  sizeBytes,
  added: new Date(addedAt).toISOString(),
});

async function list(directory: DataDirectory, output: Output): Promise<void> {
  const images = (await storeOf(directory)).list();
  if (images.length === 0) output.line('No images. Add one with: perdure image load FILE');
  const width = Math.max(0, ...images.map(({ name }) => name.length));
  for (const { name, id, sizeBytes } of images)
    output.line(`${name.padEnd(width)}  ${id.slice(7, 19)}  ${bytesText(sizeBytes)}`);
  output.result({ images: images.map(shown) });
}

async function remove(directory: DataDirectory, output: Output, names: readonly string[]): Promise<void> {
  const started = performance.now();
  const store = await storeOf(directory);
  const { parseImageReference } = await import('../node/images/reference.ts');
  const found = names.map((text) => {
    const image = store
      .list()
      .find(({ id }) => text.length >= 12 && id.startsWith(`sha256:${text.replace('sha256:', '')}`));
    const named = image ?? store.find(parseImageReference(text));
    if (named === null) throw new UserError(`image "${text}" not found. List the images with: perdure image list`);
    return named.name;
  });
  const freed = await store.remove(found);
  output.step(`Removed ${found.join(', ')}; freed ${bytesText(freed)}`, performance.now() - started);
  output.result({ removed: found, freedBytes: freed });
}

async function prune(directory: DataDirectory, output: Output): Promise<void> {
  const started = performance.now();
  const store = await storeOf(directory);
  const names = store.unused().map(({ name }) => name);
  const freed = await store.remove(names);
  const what = names.length === 0 ? 'No unused images' : `Removed ${names.join(', ')}`;
  output.step(`${what}; freed ${bytesText(freed)}`, performance.now() - started);
  output.result({ removed: names, freedBytes: freed });
}

export function registerImage(program: Command): void {
  const image = program.command('image').description('manage the local image store');
  type Options = CommonOptions & { readonly name?: string };
  withCommon(image.command('load <file>').description('load images from an archive or directory; - is standard input'))
    .option('--name <image>', 'the name to use if the archive has none')
    .addHelpText('after', '\nReads the output of "docker save" and "podman save", and OCI layouts, compressed or not.')
    .action((file: string, options: Options) =>
      load(dataDirectory(options), outputFor(options.output), file, options.name ?? null),
    );
  withCommon(
    image
      .command('import <file> <image>')
      .description('create an image from a tar archive of files; - is standard input'),
  )
    .option(
      '-c, --change <instruction>',
      'apply a Dockerfile instruction, such as ENTRYPOINT, ENV or USER (repeatable)',
      (one: string, all: readonly string[]) => [...all, one],
      [],
    )
    .action((file: string, name: string, options: CommonOptions & { readonly change: readonly string[] }) =>
      importFiles(dataDirectory(options), outputFor(options.output), file, name, options.change),
    );
  withCommon(image.command('list').alias('ls').description('list images')).action((options: Options) =>
    list(dataDirectory(options), outputFor(options.output)),
  );
  withCommon(image.command('rm <image...>').description('remove images; running containers are not affected')).action(
    (names: string[], options: Options) => remove(dataDirectory(options), outputFor(options.output), names),
  );
  withCommon(image.command('prune').description('remove all unused images')).action((options: Options) =>
    prune(dataDirectory(options), outputFor(options.output)),
  );
}

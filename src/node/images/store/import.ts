import { createHash } from 'node:crypto';
import { createReadStream } from 'node:fs';
import type { ImageReference } from '../reference.ts';
import { inArchive, textOf } from './archive.ts';
import { ARCHITECTURE, type ImageConfig, type StoredImage } from './image.ts';
import { type ImageStore, nameOf, pinnedTo } from './image-store.ts';

const PAIR = /([A-Za-z_][\w.-]*)=((?:"(?:\\.|[^"\\])*"|'[^']*'|\\.|[^\s"'\\])*)(?:\s+|$)/gy;

const unquoted = (text: string): string =>
  text.replace(/"((?:\\.|[^"\\])*)"|'([^']*)'|\\(.)/g, (_all, double, single, escaped) =>
    double === undefined ? (single ?? escaped) : double.replace(/\\(["\\$])/g, '$1'),
  );

/** Parses the arguments of ENV: `A=1 B="two words"`, or a name and the rest of the line. Returns null if invalid. */
function variables(text: string): string[] | null {
  const pairs = [...text.matchAll(PAIR)];
  if (pairs.length > 0 && pairs.map(([all]) => all).join('') === text)
    return pairs.map(([, name, value]) => `${name}=${unquoted(value!)}`);
  const [, name, value] = /^([^\s=]+)\s+(.+)$/.exec(text) ?? [];
  return name === undefined ? null : [`${name}=${value}`];
}

/** Parses the exec form, a JSON list of strings. Returns null for anything else. */
function listed(text: string): string[] | null {
  try {
    const list: unknown = JSON.parse(text);
    return Array.isArray(list) && list.every((one) => typeof one === 'string') ? list : null;
  } catch {
    return null;
  }
}

const command = (text: string): string[] => listed(text) ?? ['/bin/sh', '-c', text];

/**
 * Builds an image configuration from Dockerfile instructions, as `docker import --change` does. Throws for an unknown
 * or incomplete instruction.
 */
export function configOf(changes: readonly string[]): ImageConfig {
  const config: { -readonly [Field in keyof ImageConfig]: ImageConfig[Field] } = {};
  for (const change of changes) {
    const [, word = '', text = ''] = /^\s*(\S+)\s*([\s\S]*?)\s*$/.exec(change) ?? [];
    const instruction = word.toUpperCase();
    const bad = (wanted: string): Error => new Error(`"${change}" cannot be read: expected ${wanted}`);
    if (text === '') throw bad('a Dockerfile instruction, such as ENTRYPOINT ["/server"]');
    if (instruction === 'ENTRYPOINT') config.Entrypoint = command(text);
    else if (instruction === 'CMD') config.Cmd = command(text);
    else if (instruction === 'USER') config.User = text;
    else if (instruction === 'WORKDIR') config.WorkingDir = text;
    else if (instruction === 'STOPSIGNAL') config.StopSignal = text;
    else if (instruction === 'VOLUME')
      config.Volumes = {
        ...config.Volumes,
        ...Object.fromEntries((listed(text) ?? text.split(/\s+/)).map((path) => [path, {}])),
      };
    else if (instruction === 'ENV') {
      const added = variables(text);
      if (added === null) throw bad('ENV NAME=VALUE');
      config.Env = [...(config.Env ?? []), ...added];
    } else throw bad('one of CMD, ENTRYPOINT, ENV, STOPSIGNAL, USER, VOLUME, WORKDIR');
  }
  return config;
}

async function digestOfFile(path: string): Promise<string> {
  const hash = createHash('sha256');
  for await (const part of createReadStream(path, { highWaterMark: 1 << 20 })) hash.update(part);
  return `sha256:${hash.digest('hex')}`;
}

/**
 * Creates a single-layer image from an uncompressed root file system archive. Throws if the file is not such an
 * archive.
 */
export async function importImage(
  store: ImageStore,
  path: string,
  reference: ImageReference,
  config: ImageConfig,
): Promise<StoredImage> {
  const files = inArchive(path);
  const isImage =
    (await textOf(files, 'oci-layout')) !== null || (await textOf(files, 'manifest.json'))?.includes('"RepoTags"');
  if (isImage) throw new Error('it is an image archive. Use: perdure image load');
  const layer = await digestOfFile(path);
  const document = { os: 'linux', architecture: ARCHITECTURE, config, rootfs: { type: 'layers', diff_ids: [layer] } };
  const id = `sha256:${createHash('sha256').update(JSON.stringify(document)).digest('hex')}`;
  const [image] = await store.add(async (adding) => {
    await adding.layer(layer, () => createReadStream(path));
    return [{ name: nameOf(reference), id, ...pinnedTo(reference), layers: [layer], config }];
  });
  return image!;
}

import { rootCertificates } from 'node:tls';
import { decompress } from '../store/decompress.ts';
import { TarReader } from '../tar/reader.ts';
import { writeTar } from '../tar/writer.ts';
import { type Descriptor, readPlatform, type SourceImage } from './source.ts';

const RESTIC = /^(\.?\/)?usr\/bin\/restic$/;

async function resticIn({ repository }: SourceImage, layer: Descriptor): Promise<Buffer> {
  const parts: Buffer[] = [];
  let isWanted = false;
  const reader = new TarReader({
    entry({ name, type }) {
      isWanted = type === 'file' && RESTIC.test(name);
    },
    data: (_offset, bytes) => void (isWanted && parts.push(Buffer.from(bytes))),
    end() {},
  });
  for await (const piece of decompress(repository.blob(layer, () => {}))) reader.push(piece);
  return Buffer.concat(parts);
}

/**
 * Builds a tar archive with the static `/usr/bin/restic` from an image. The archive also has CA certificates, because
 * restic needs them and slim base images have none.
 */
export async function resticArchive(source: SourceImage, architecture: string): Promise<Buffer> {
  for (const layer of (await readPlatform(source, architecture))?.layers.toReversed() ?? []) {
    const data = await resticIn(source, layer);
    if (data.length > 0)
      return writeTar([
        { name: 'usr/local/bin/restic', data, isExecutable: true },
        // Add the CA certificates as a separate file instead of replacing the base image's bundle. Go programs such as
        // restic read every file in /etc/ssl/certs.
        { name: 'etc/ssl/certs/nodejs-roots.crt', data: Buffer.from(`${rootCertificates.join('\n')}\n`) },
      ]);
  }
  throw new Error(`${source.name} has no /usr/bin/restic for linux/${architecture}`);
}

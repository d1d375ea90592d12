import { createHash } from 'node:crypto';
import { describe, expect, it } from 'vitest';
import { compressionOf } from './decompress.ts';
import { ARCHITECTURE } from './image.ts';
import { imageForHost } from './manifests.ts';

const blobs = new Map<string, string>();
function stored(document: object, more: object = {}) {
  const text = JSON.stringify(document);
  const digest = `sha256:${createHash('sha256').update(text).digest('hex')}`;
  blobs.set(digest, text);
  return { digest, ...more };
}
const read = async (digest: string): Promise<string> => blobs.get(digest)!;
const find = (document: object) => imageForHost(JSON.stringify(document), { manifest: read, config: read }, 'app:1');
const image = (architecture: string, User = '') => ({
  config: stored({ os: 'linux', architecture, config: { User } }),
  layers: [],
});
const on = (architecture: string, os = 'linux') => ({ platform: { os, architecture } });

describe('imageForHost', () => {
  it('searches nested indexes and entries without a platform', async () => {
    const chart = stored({ config: stored({}, { mediaType: 'application/vnd.cncf.helm.config.v1+json' }) });
    const inner = stored({ manifests: [chart, stored(image('s390x')), stored(image(ARCHITECTURE, 'right'))] });
    const found = await find({ manifests: [stored(image('riscv64'), on('riscv64')), inner] });
    expect(found.configuration.config.User).toBe('right');
    expect(found.through[0]).toBe(inner.digest);
  });

  it('prefers an entry that names the platform', async () => {
    const manifests = [stored(image(ARCHITECTURE, 'unnamed')), stored(image(ARCHITECTURE, 'named'), on(ARCHITECTURE))];
    expect((await find({ manifests })).configuration.config.User).toBe('named');
  });

  it('lists the platforms that there are, without attestations', async () => {
    const manifests = [
      stored(image('s390x')),
      stored({}, on('amd64', 'windows')),
      stored({}, on('unknown', 'unknown')),
    ];
    await expect(find({ manifests })).rejects.toThrow('app:1 is for windows/amd64, linux/s390x, and');
  });

  it('names the platforms that an archive contains, if it only lists that of this host', async () => {
    const manifests = [
      { digest: `sha256:${'0'.repeat(64)}`, ...on(ARCHITECTURE) },
      stored(image('s390x'), on('s390x')),
    ];
    const documents = { manifest: read, config: read, has: async (digest: string) => blobs.has(digest) };
    await expect(imageForHost(JSON.stringify({ manifests }), documents, 'app:1')).rejects.toThrow(
      'is for linux/s390x, and',
    );
  });

  it('names what it cannot read, and searches only so far', async () => {
    await expect(find({ schemaVersion: 1, fsLayers: [] })).rejects.toThrow('schema 1');
    await expect(find({ config: stored({}, { mediaType: 'text/chart' }) })).rejects.toThrow('text/chart');
    await expect(find({ manifests: [{ digest: '../x' }] })).rejects.toThrow('../x');
    await expect(find({ manifests: Array.from({ length: 100 }, () => stored(image('s390x'))) })).rejects.toThrow(
      'more than 64',
    );
    expect(() => compressionOf(Buffer.from('fd377a585a00', 'hex'))).toThrow('xz');
  });
});

import { mkdirSync, mkdtempSync, rmSync, truncateSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { nodeFiles } from '../adapters/node-files.ts';
import { overLimit, podStorage } from './local-storage.ts';

const MIB = 2 ** 20;

it('counts writable layers by what they take on disk, and no emptyDir in memory', async () => {
  const directory = mkdtempSync(join(tmpdir(), 'perdure-storage-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const write = (path: string, bytes: number): void => {
    mkdirSync(dirname(join(directory, path)), { recursive: true });
    writeFileSync(join(directory, path), Buffer.alloc(bytes, 'x'));
  };
  const container = (name: string, limit: string) => ({ name, resources: { limits: { 'ephemeral-storage': limit } } });
  const volumes = [{ name: 'shm', emptyDir: { medium: 'Memory' } }];
  const pod = { metadata: {}, spec: { volumes, containers: [container('a', '1Mi'), container('b', '2Mi')] } };
  const layers = new Map([['a', join(directory, 'layer')]]);
  const verdict = async () => overLimit(pod, await podStorage(nodeFiles, pod, { directory, logs: directory, layers }));
  write('volumes/shm/file', 4 * MIB);
  write('layer/sparse', 0);
  truncateSync(join(directory, 'layer/sparse'), 100 * MIB);
  expect(await verdict()).toBeNull();
  write('layer/dump', 2 * MIB);
  expect(await verdict()).toBe('Container a exceeded its local ephemeral storage limit "1Mi". ');
  write('layer/more', 2 * MIB);
  expect(await verdict()).toBe('Pod ephemeral local storage usage exceeds the total limit of containers 3Mi. ');
});

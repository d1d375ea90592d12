import { cpSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { DataDirectory } from '../cluster/data-directory.ts';
import { reach } from './reach.ts';

const SERVER = 'https://127.0.0.1:1';
let home: string;
const options = () => ({ dataDir: join(home, 'data'), output: 'text' }) as const;

beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), 'perdure-reach-'));
  mkdirSync(join(home, '.kube'));
  const contexts = [{ name: 'prod', context: { cluster: 'prod' } }];
  const config = { 'current-context': 'prod', contexts, clusters: [{ name: 'prod', cluster: { server: SERVER } }] };
  writeFileSync(join(home, '.kube', 'config'), JSON.stringify(config));
  for (const [name, value] of Object.entries({ HOME: home, KUBECONFIG: '', KUBERNETES_SERVICE_HOST: undefined }))
    vi.stubEnv(name, value);
});
afterEach(() => {
  vi.unstubAllEnvs();
  vi.restoreAllMocks();
  rmSync(home, { recursive: true });
});

it("reads from kubectl's cluster if there is no local one, and says so", async () => {
  const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  expect((await reach(options(), { reads: true })).connection.server).toBe(SERVER);
  expect(write).toHaveBeenCalledWith(expect.stringContaining(SERVER));
});

it('writes to no cluster that was not named', async () => {
  await expect(reach(options())).rejects.toThrow('--context');
  expect((await reach({ ...options(), context: 'prod' })).connection.server).toBe(SERVER);
});

it('says so if PERDURE_DATA_DIR overrides KUBECONFIG', async () => {
  const write = vi.spyOn(process.stderr, 'write').mockReturnValue(true);
  vi.spyOn(DataDirectory.prototype, 'running').mockReturnValue({} as never);
  cpSync(join(home, '.kube', 'config'), join(options().dataDir, 'kubeconfig'));
  vi.stubEnv('PERDURE_DATA_DIR', options().dataDir);
  await reach({ ...options(), dataDirNamed: true });
  expect(write).not.toHaveBeenCalled();
  vi.stubEnv('KUBECONFIG', join(home, '.kube', 'config'));
  await reach({ ...options(), dataDirNamed: true });
  expect(write).toHaveBeenCalledWith(expect.stringContaining('overrides KUBECONFIG'));
});

it('does not switch clusters when the local one is only stopped', async () => {
  mkdirSync(options().dataDir);
  writeFileSync(join(options().dataDir, 'kubeconfig'), '');
  await expect(reach(options(), { reads: true })).rejects.toThrow('no cluster is running');
});

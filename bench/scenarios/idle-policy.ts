import { execFileSync } from 'node:child_process';
import { existsSync, mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { waitFor } from '../load.ts';
import type { Figure, Scenario } from '../scenario.ts';
import { root, type Server, startPerdure, usage } from '../server.ts';

const SETTLE_MS = 60_000;
const WINDOW_SECONDS = 60;
const CASES = [
  { name: 'no policy', spec: null },
  { name: 'policy at rest', spec: {} },
  { name: 'policy with roles', spec: { services: { leader: 'leader' } } },
];

function apply(dataDir: string, files: readonly string[], input = ''): void {
  const args = ['bin/perdure', 'up', '--data-dir', dataDir, '--wait', ...files.flatMap((file) => ['-f', file])];
  execFileSync(process.execPath, args, { cwd: root, input });
}

/** Each is compared with itself: what the allocator keeps of a start differs by 4 MiB between equal processes. */
async function idleCost({ name, spec }: (typeof CASES)[number], { pid }: Server, dataDir: string): Promise<Figure[]> {
  await pause(SETTLE_MS);
  const without = usage(pid);
  const policy = { apiVersion: 'perdure.dev/v1alpha1', kind: 'DataPolicy', metadata: { name: 'ledger-store' }, spec };
  if (spec !== null)
    apply(dataDir, ['charts/perdure-operator/definitions/data-policy.yaml', '-'], JSON.stringify(policy));
  await pause(SETTLE_MS);
  const before = usage(pid);
  let rssMiB = 0;
  for (let second = 0; second < WINDOW_SECONDS; second++) {
    await pause(1000);
    rssMiB += usage(pid).rssMiB / WINDOW_SECONDS;
  }
  return [
    { name: `${name}: memory`, value: rssMiB, unit: 'MiB' },
    { name: `${name}: more than before`, value: rssMiB - without.rssMiB, unit: 'MiB' },
    { name: `${name}: CPU`, value: ((usage(pid).cpuSeconds - before.cpuSeconds) / WINDOW_SECONDS) * 100, unit: '%' },
  ];
}

export const idlePolicy: Scenario = {
  name: 'idle-policy',
  what: 'memory and CPU of three clusters side by side that run ledger-store: without a DataPolicy, with one, with roles',
  args: ['--runtime', 'simulated'],
  async run({ pid }) {
    if (pid === 0) return [];
    const servers: Server[] = [];
    try {
      const dataDirs = CASES.map(() => mkdtempSync(join(tmpdir(), 'perdure-bench-')));
      for (const dataDir of dataDirs) {
        servers.push(await startPerdure(['--runtime', 'process'], dataDir));
        // The API answers a moment before the start is over, and until then a second `up` is refused.
        await waitFor(async () => existsSync(join(dataDir, 'state.json')), SETTLE_MS);
        apply(dataDir, ['examples/ledger-store']);
      }
      return (await Promise.all(CASES.map((each, i) => idleCost(each, servers[i]!, dataDirs[i]!)))).flat();
    } finally {
      for (const server of servers) server.stop();
    }
  },
};

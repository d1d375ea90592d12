import { execFileSync } from 'node:child_process';
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type { Figure, Scenario } from '../scenario.ts';
import { root, type Server, startPerdure, usage } from '../server.ts';

const SETTLE_MS = 60_000;
const WINDOW_SECONDS = 60;
const CASES = [
  { name: 'no policy', spec: null },
  { name: 'policy at rest', spec: {} },
  { name: 'policy with roles', spec: { services: { leader: 'leader' } } },
];

function applyLedger(dataDir: string, spec: object | null): void {
  const policy = { apiVersion: 'perdure.dev/v1alpha1', kind: 'DataPolicy', metadata: { name: 'ledger-store' }, spec };
  const files = ['examples/ledger-store', ...(spec === null ? [] : ['examples/data-policy/definition.yaml', '-'])];
  const args = ['bin/perdure', 'up', '--data-dir', dataDir, '--wait', ...files.flatMap((file) => ['-f', file])];
  execFileSync(process.execPath, args, { cwd: root, input: JSON.stringify(policy) });
}

async function idleCost(name: string, { pid }: Server): Promise<Figure[]> {
  await pause(SETTLE_MS);
  const before = usage(pid);
  let rssMiB = 0;
  for (let second = 0; second < WINDOW_SECONDS; second++) {
    await pause(1000);
    rssMiB += usage(pid).rssMiB / WINDOW_SECONDS;
  }
  return [
    { name: `${name}: memory`, value: rssMiB, unit: 'MiB' },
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
      for (const { spec } of CASES) {
        const dataDir = mkdtempSync(join(tmpdir(), 'perdure-bench-'));
        servers.push(await startPerdure(['--runtime', 'process'], dataDir));
        applyLedger(dataDir, spec);
      }
      return (await Promise.all(CASES.map(({ name }, index) => idleCost(name, servers[index]!)))).flat();
    } finally {
      for (const server of servers) server.stop();
    }
  },
};

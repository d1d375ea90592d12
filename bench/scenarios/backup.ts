import { execFileSync, spawnSync } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { waitFor } from '../load.ts';
import type { Figure, Scenario } from '../scenario.ts';
import { peakMiB, root, startPerdure, usage } from '../server.ts';

const PROGRAM = join(root, 'bin', 'perdure');
const MEGABYTES = 5000;

/** Rows of a megabyte that PostgreSQL stores uncompressed. */
const FILL = `create table filler (value text);
alter table filler alter value set storage external;
insert into filler select repeat(md5(n::text), 31250) from generate_series(1, ${MEGABYTES}) n;`;

const MANIFESTS = `
apiVersion: v1
kind: ConfigMap
metadata: {name: fill}
data: {fill.sql: ${JSON.stringify(FILL)}}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {name: db}
spec:
  selector: {matchLabels: {app: db}}
  template:
    metadata: {labels: {app: db}}
    spec:
      containers:
        - name: db
          image: postgres
          env: [{name: POSTGRES_PASSWORD, value: bench}, {name: PGDATA, value: /data/pgdata}]
          readinessProbe: {tcpSocket: {port: 5432}, periodSeconds: 2}
          volumeMounts: [{name: data, mountPath: /data}, {name: fill, mountPath: /docker-entrypoint-initdb.d}]
      volumes: [{name: fill, configMap: {name: fill}}]
  volumeClaimTemplates:
    - metadata: {name: data}
      spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 10Gi}}}
`;

/** Preloaded into the command: its peak memory can only be read while it exists. */
const SAVE_STATUS = `const fs = require('node:fs');
process.on('exit', () => fs.writeFileSync(__dirname + '/status', fs.readFileSync('/proc/self/status')));`;

/** Runs `perdure ARGS…` to its end. */
function measure(args: readonly [string, ...string[]], serverPid: number, home: string) {
  const preload = join(home, 'save-status.cjs');
  writeFileSync(preload, SAVE_STATUS);
  // Resets the server's peak to its present size. See proc_pid_clear_refs(5).
  writeFileSync(`/proc/${serverPid}/clear_refs`, '5');
  const before = usage(serverPid).rssMiB;
  const startedAt = performance.now();
  const cluster = ['--kubeconfig', join(home, 'cluster', 'kubeconfig')];
  const command = ['--require', preload, PROGRAM, ...args, ...cluster, '-o', 'json'];
  const { status, stdout, stderr } = spawnSync(process.execPath, command, { encoding: 'utf8' });
  if (status !== 0) throw new Error(stderr);
  const peak = Number(/VmHWM:\s+(\d+)/.exec(readFileSync(join(home, 'status'), 'utf8'))![1]) / 1024;
  const figures: Figure[] = [
    { name: `${args[0]}: time`, value: (performance.now() - startedAt) / 1000, unit: 's' },
    { name: `${args[0]}: peak memory of the command`, value: peak, unit: 'MiB' },
    { name: `${args[0]}: memory added to the server`, value: peakMiB(serverPid) - before, unit: 'MiB' },
  ];
  return { figures, stdout };
}

export const backup: Scenario = {
  name: 'backup',
  what: 'memory of command and server while 5 GB of PostgreSQL are backed up to a directory and restored (needs 20 GB of disk)',
  args: ['--runtime', 'simulated'],
  async run({ pid }) {
    if (pid === 0) return [];
    const home = mkdtempSync(join(tmpdir(), 'perdure-bench-'));
    const [dataDir, store] = [join(home, 'cluster'), join(home, 'store')];
    mkdirSync(dataDir);
    const server = await startPerdure(['--runtime', 'process'], dataDir);
    try {
      await waitFor(async () => existsSync(join(dataDir, 'state.json')), 60_000);
      const apply = [PROGRAM, 'up', '--data-dir', dataDir, '--wait', '--timeout', '30m', '-f', '-'];
      execFileSync(process.execPath, apply, { input: MANIFESTS });
      const saved = measure(['backup', 'sts/db', store], server.pid, home);
      const restored = measure(['restore', join(store, 'db'), '-n', 'copy'], server.pid, home);
      const { bytes } = JSON.parse(saved.stdout).status;
      return [{ name: 'backup: size', value: bytes / 2 ** 20, unit: 'MiB' }, ...saved.figures, ...restored.figures];
    } finally {
      server.stop();
      rmSync(home, { recursive: true, force: true });
    }
  },
};

// A rollout of ledger-store that a real Prometheus judges.
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { choosePort } from '../../src/cluster/free-port.ts';
import { perdure } from '../rig/cli.ts';
import { type Cluster, kubectl, startCluster } from '../rig/cluster.ts';
import { readManifests } from '../rig/database.ts';
import { Operated } from '../rig/databases/operated.ts';
import { install } from '../rig/install.ts';
import { root } from '../rig/paths.ts';
import { has } from '../rig/process.ts';
import { soon } from '../rig/soon.ts';

const SET = 'ledger-store';
const [OLD, NEW] = ['2.8.1', '2.9.0'];
/** Delays all requests but those of the probes and the policy, so the member stays Ready and healthy. */
const SLOW = `import http from 'node:http'; const { emit } = http.Server.prototype;
http.Server.prototype.emit = function (name, request, ...rest) {
  if (name !== 'request' || /^.(live|ready|status)/.test(request.url)) return emit.call(this, name, request, ...rest);
  setTimeout(() => emit.call(this, name, request, ...rest), 4000); return true; };`;
const ANALYSIS = {
  prometheus: 'main',
  initialDelaySeconds: 15,
  metrics: [{ name: 'latency', query: `min_over_time(scrape_duration_seconds{pod=~"${SET}-.*"}[25s])`, max: 3 }],
};

describe.skipIf(!kubectl || !has('prometheus'))('a rollout that watches metrics', () => {
  const folder = mkdtempSync(join(tmpdir(), 'perdure-analysis-'));
  let [cluster, db, prometheus] = [undefined as Cluster, undefined as Operated, undefined as ChildProcess];
  let port: number;

  function startPrometheus() {
    const access = {
      tls_config: { insecure_skip_verify: true },
      authorization: { type: 'Bearer', credentials: cluster.perdure.credentials.administratorToken },
    };
    const discovery = { url: `${cluster.perdure.state.server}/metrics/targets`, refresh_interval: '5s', ...access };
    const scrape_configs = [{ job_name: 'cluster', scrape_interval: '10s', http_sd_configs: [discovery], ...access }];
    writeFileSync(join(folder, 'prometheus.yml'), JSON.stringify({ scrape_configs }));
    const flags = [
      '--config.file=prometheus.yml',
      '--storage.tsdb.path=data',
      `--web.listen-address=127.0.0.1:${port}`,
    ];
    prometheus = spawn('prometheus', flags, { cwd: folder, stdio: 'ignore' });
  }
  const stopPrometheus = () => prometheus?.exitCode === null && prometheus.kill() && once(prometheus, 'exit');
  const update = (env: object[]) => {
    const containers = [{ name: 'app', image: `example/${SET}:${NEW}`, env }];
    return db.kube.ok(['patch', 'sts', SET, '-p', JSON.stringify({ spec: { template: { spec: { containers } } } })]);
  };
  const heldWith = (reason: string) => soon(db.status, 480_000).toMatchObject({ phase: 'Held', reason });

  beforeAll(async () => {
    port = await choosePort('127.0.0.1', []);
    cluster = await startCluster({ flags: [`--prometheus=main=http://127.0.0.1:${port}`] });
    startPrometheus();
    db = await Operated.in(cluster, SET);
    const spec = {
      observeSeconds: 2,
      connection: { timeoutSeconds: 30 },
      rollout: { analysis: ANALYSIS },
      services: { leader: `${SET}-leader` },
    };
    const policy = { apiVersion: 'perdure.dev/v1alpha1', kind: 'DataPolicy', metadata: { name: SET }, spec };
    await install(db.kube, [...readManifests(join(root, 'examples', SET, `${SET}.yaml`)), policy]);
  });
  afterEach(({ task }) => db.tellOf(task));
  afterAll(async () => {
    await stopPrometheus();
    await cluster?.remove();
    rmSync(folder, { recursive: true });
  });

  it('stops after one member of a version that is Ready but slow, and lets it be undone', async () => {
    await db.settled(3, OLD);
    await db.startWriting();
    await update([{ name: 'NODE_OPTIONS', value: `--import=data:text/javascript;base64,${btoa(SLOW)}` }]);
    await heldWith('MetricBreached');
    expect([await db.tags(), (await db.status()).health.state]).toEqual([[OLD, OLD, NEW], 'healthy']);
    expect(await db.why()).toContain('above its limit of 3');
    await db.kube.ok(['rollout', 'undo', `sts/${SET}`]);
    await db.settled(3, OLD);
  });

  it('stops perdure upgrade after one member too, and lets it go back', async () => {
    const where = ['--kubeconfig', cluster.kubeconfig, '-n', db.kube.namespace, '--no-backup', '--yes'];
    const upgrade = (tag: string) => perdure('upgrade', `sts/${SET}`, `--image=example/${SET}:${tag}`, ...where);
    const limit = (max: number) => {
      const rollout = { analysis: { metrics: [{ ...ANALYSIS.metrics[0], max }] } };
      return db.kube.ok(['patch', 'datapolicy', SET, '--type=merge', '-p', JSON.stringify({ spec: { rollout } })]);
    };
    await limit(0);
    await expect(upgrade(NEW)).rejects.toThrow('above its limit of 0');
    expect((await db.tags()).filter((tag) => tag === NEW)).toHaveLength(1);
    await upgrade(OLD);
    await db.settled(3, OLD);
    await limit(ANALYSIS.metrics[0].max);
  });

  it('is held by a Prometheus that is down, while a drain goes through', async () => {
    await update([]);
    await soon(db.tags).toEqual([OLD, OLD, NEW]);
    await stopPrometheus();
    await heldWith('MetricQueryFailed');
    const { metadata, spec } = (await db.pods())[1];
    const selector = `--pod-selector=statefulset.kubernetes.io/pod-name=${metadata.name}`;
    await db.kube.ok(['drain', spec.nodeName, selector], { timeoutMs: 300_000 });
    await db.kube.ok(['uncordon', spec.nodeName]);
    await soon(db.events).toContain(`MemberRecovered ${metadata.name}`);
    await heldWith('MetricQueryFailed');
    expect(await db.tags()).toEqual([OLD, OLD, NEW]);
  });

  it('completes once Prometheus is back', async () => {
    startPrometheus();
    await db.settled(3, NEW);
    await db.nothingIsLost();
  });
});

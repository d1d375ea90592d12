// Nothing that Perdure runs may kill a small server that has one huge value and an open schema change.
import { spawn } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { loadavg, tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { setTimeout as pause } from 'node:timers/promises';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { startCli } from '../rig/cli.ts';
import { type Cluster, imagesFile, startCluster } from '../rig/cluster.ts';
import { restore } from '../rig/databases/commands.ts';
import { containerMemory } from '../rig/host/container-memory.ts';
import { install } from '../rig/install.ts';
import { Kube } from '../rig/kubectl.ts';
import { retry, until } from '../rig/waiting.ts';
import { SUBJECTS } from './budget/subjects.ts';

const wanted = process.env.PERDURE_DATABASES?.split(',') ?? Object.keys(SUBJECTS);
const home = mkdtempSync(join(tmpdir(), 'perdure-budget-'));
const figures = [];
const CLIENT_PAUSE_MS = 5;
/** How many requests are timed before each step, and again after it. */
const IDLE_REQUESTS = Number(process.env.PERDURE_IDLE_REQUESTS ?? 20);
let cluster: Cluster;

beforeAll(async () => {
  const images = [...new Set(wanted.map((name) => SUBJECTS[name].images))].flatMap((each) => each?.() ?? []);
  cluster = await startCluster({ images: imagesFile('budget', images), isUndisturbed: true });
});
afterAll(async () => {
  console.table(figures);
  await cluster?.remove();
  rmSync(home, { recursive: true, force: true });
});

/** A session of the database's own client, on the host. `ask` resolves once its last statement has printed `answered`. */
function sessionOf([program, ...args]: readonly string[]) {
  const child = spawn(program, args, {
    env: { ...process.env, HOME: home, MONGOSH_FORCE_DISABLE_TELEMETRY_FOR_TESTING: '1' },
  });
  const lines = createInterface(child.stdout)[Symbol.asyncIterator]();
  let errors = '';
  child.stderr.on('data', (text) => (errors += text));
  child.stdin.on('error', () => {});
  return {
    async ask(text: string): Promise<void> {
      child.stdin.write(`${text}\n`);
      for (let line = await lines.next(); !line.value?.includes('answered'); line = await lines.next())
        if (line.done) throw new Error(`the session has ended: ${errors}`);
      expect(errors).toBe('');
    },
    end: () => child.kill(),
  };
}

const p99Of = (latencies: number[]): number =>
  Number(latencies.sort((a, b) => a - b)[Math.floor(0.99 * latencies.length)].toFixed(1));

const setOf = (name: string, { container, limit }) => ({
  apiVersion: 'apps/v1',
  kind: 'StatefulSet',
  metadata: { name: 'db' },
  spec: {
    serviceName: 'db',
    selector: { matchLabels: { app: 'db' } },
    template: {
      metadata: { labels: { app: 'db' } },
      spec: {
        containers: [
          {
            ...container,
            name: 'db',
            env: Object.entries({ ...container.env, BUDGET: `${home}/${name}` }).map(([key, value]) => ({
              name: key,
              value,
            })),
            resources: { limits: { memory: limit } },
            volumeMounts: [{ name: 'data', mountPath: '/data' }],
          },
        ],
      },
    },
    volumeClaimTemplates: [
      {
        metadata: { name: 'data' },
        spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '2Gi' } } },
      },
    ],
  },
});

describe.for(wanted)('%s', (name) => {
  const subject = SUBJECTS[name];

  it('survives a log run, a backup with every option, the policy and why', async ({ onTestFinished }) => {
    const kube = new Kube(cluster.kube.kubectl, cluster.kubeconfig, name);
    await install(kube, [setOf(name, subject)], { network: 'its clients run on the host', ...subject.excuses });
    await kube.ok(['rollout', 'status', 'sts/db']);
    const { podIP } = (await kube.json(['get', 'pod/db-0'])).status;
    const open = () => sessionOf(subject.client(podIP));
    const inSession = async (text: string) => {
      const session = open();
      await session.ask(`${text}\n${subject.ping}`).finally(session.end);
    };
    await retry('the server answers', () => inSession(''), 60_000);
    await inSession(subject.seed);
    const client = subject.timedClient?.(podIP) ?? open();
    const migration = open();
    onTestFinished(() => void [client, migration].map(({ end }) => end()));
    // Redis overwrites its own environment, so another process marks the container.
    await kube.ok(['exec', 'db-0', '--', 'sh', '-c', 'sleep 3600 >/dev/null 2>&1 &']);
    const memory = containerMemory(`BUDGET=${home}/${name}`);

    async function timeRequests(isWanted: (count: number) => boolean, onEach = () => {}): Promise<number[]> {
      const latencies = [];
      while (isWanted(latencies.length)) {
        const start = performance.now();
        await client.ask(subject.ping);
        latencies.push(performance.now() - start);
        onEach();
        await pause(CLIENT_PAUSE_MS);
      }
      return latencies;
    }

    /** Runs `work` beside a client whose session a restart of the server would end. */
    async function measure<T>(step: string, work: () => Promise<T>): Promise<T> {
      const idle = await timeRequests((count) => count < IDLE_REQUESTS);
      const before = memory.bytes();
      let peak = before;
      let isDone = false;
      const result = work().finally(() => (isDone = true));
      const busy = await timeRequests(
        () => !isDone,
        () => (peak = Math.max(peak, memory.bytes())),
      );
      idle.push(...(await timeRequests((count) => count < IDLE_REQUESTS)));
      figures.push({
        name,
        step,
        addedMiB: Math.round((peak - before) / 2 ** 20),
        requests: busy.length,
        p99Ms: p99Of(busy),
        idleP99Ms: p99Of(idle),
        load: Number(loadavg()[0].toFixed(1)),
      });
      expect(memory.kills(), step).toBe(0);
      return result;
    }
    const run = (step: string, statuses: readonly number[], ...args: string[]) =>
      measure(step, async () => {
        const { code, stderr } = await startCli([...args, '-n', name, '--kubeconfig', cluster.kubeconfig], {
          timeoutMs: 180_000,
        }).done;
        expect.soft(statuses, `${step}: ${stderr}`).toContain(code);
      });
    const backup = ['backup', 'sts/db', join(home, name)];

    await client.ask(subject.ping);
    await run('backup', [0], ...backup, '--value-checksums');
    await inSession(subject.write);
    if (subject.hasLog) await run('log run', [0], ...backup, '--log');
    if (subject.hasLog) await run('measured log run', [0], ...backup, '--log', '--measure', '--value-checksums');
    await migration.ask(`${subject.lock}\n${subject.ping}`);
    if (subject.hasLog) await run('log run beside a schema change', [0], ...backup, '--log');
    await run('backup beside a schema change', [subject.statusIfLocked ?? 0], ...backup, '--value-checksums');
    await measure('policy', async () => {
      await kube.apply({ apiVersion: 'perdure.dev/v1alpha1', kind: 'DataPolicy', metadata: { name: 'db' }, spec: {} });
      await until('the policy has a leader', async () => {
        const { status } = await kube.json(['get', 'datapolicy/db']);
        return status?.members?.[0]?.role;
      });
    });
    await run('why', [0, 1, 2], 'why', 'sts/db');
    expect((await kube.json(['get', 'pod/db-0'])).status.containerStatuses[0].restartCount).toBe(0);
    // The policy's queries would otherwise delay the next subject's client.
    await kube.ok(['delete', 'datapolicy/db', '--wait=false']);
    if (subject.isRestored)
      expect(await restore(kube, join(home, name, 'db'), '--test')).toMatchObject({ verified: true });
  });
});

// Generated changes on replicated real servers, each with a fault of the world around it: a node that loses power, a
// member that hangs, pods that are refused, or a log that is recycled. The oracle judges what the database's own client reads.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { afterAll, beforeAll, describe, it } from 'vitest';
import { connectFaults } from '../../src/cluster/faults/remote.ts';
import { SeededRandom } from '../../src/simulator/time/seeded-random.ts';
import { startCli } from '../rig/cli.ts';
import { imagesFile, kubectl } from '../rig/cluster.ts';
import { harshNamespace, layoutFlag } from '../rig/harsh.ts';
import { Kube } from '../rig/kubectl.ts';
import { Perdure } from '../rig/perdure.ts';
import { has } from '../rig/process.ts';
import { retry, until } from '../rig/waiting.ts';
import { storageClass } from './chart.ts';
import { Oracle } from './oracle.ts';
import { SETUPS } from './real-setups.ts';

const { PERDURE_DATABASES = Object.keys(SETUPS).join(), PERDURE_SEED = '1', PERDURE_SLICE = '10' } = process.env;
const NAMES = PERDURE_DATABASES.split(',').filter((name) => name in SETUPS);
const FAULTS = ['power-off', 'hang', 'refuse-pods', 'recycle-log'];
const RECOVERY_MS = 240_000;
const home = mkdtempSync(join(tmpdir(), 'perdure-faults-'));
const results = [];
let perdure = null;
let nodes = [];

/** Two changes. Consecutive seeds take the kinds of fault in turn, so that a few seeds cover them all. */
function generate(seed, { switchesOver }) {
  const random = new SeededRandom(seed);
  const commands = ['move', 'resize', 'recreate', ...(switchesOver ? ['switchover'] : [])];
  return [0, 1].map((at) => {
    const fault = FAULTS[(2 * seed + at) % FAULTS.length];
    const moment = fault === 'recycle-log' ? 'down' : random.pick(['start', 'down', 'down']);
    return {
      command: random.pick(commands),
      fault,
      moment,
      member: random.pick([0, 1]),
      seconds: random.pick([8, 40]),
    };
  });
}

const isUp = (pod) =>
  pod !== undefined &&
  !pod.metadata.deletionTimestamp &&
  pod.status.conditions?.some(({ type, status }) => type === 'Ready' && status === 'True');
const numbersIn = (text) => text.match(/^\d+$/gm)?.map(Number) ?? [];

class FaultySequence {
  log = [];
  pods = [];
  /** The writes that each member had when it was last read. */
  stored = [];
  oracle = new Oracle(() => this.stored);
  judged = new Set();
  lost = 0;
  longestDownMs = 0;
  isOver = false;

  constructor(name, seed) {
    this.setup = SETUPS[name];
    this.namespace = `${name}-${seed}`;
    this.kube = new Kube(kubectl, perdure.kubeconfig, this.namespace);
    this.members = [0, 1].map((ordinal) => `${this.setup.name}-${ordinal}`);
    // Each set-up has two nodes to itself, so that a power cut hits no other. The first node has the rest.
    this.nodes = nodes.slice(1 + 2 * NAMES.indexOf(name)).slice(0, 2);
  }

  attempt = (...args) => this.kube.try(args, { timeoutMs: 60_000 });
  acknowledged = async () => numbersIn(await this.kube.ok(['logs', 'deployment/writer']));
  read = async (member) =>
    new Set(numbersIn(await this.kube.ok(['exec', member, '--', ...this.setup.read], { timeoutMs: 20_000 })));
  isWhole = () => this.pods.length > 0 && this.pods.every(isUp);

  place({ spec }, names) {
    const terms = [{ matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In', values: names }] }];
    spec.affinity = { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: terms } } };
    delete spec.topologySpreadConstraints;
  }

  async install() {
    const objects = this.setup.objects();
    const set = objects.find(({ kind, metadata }) => kind === 'StatefulSet' && metadata.name === this.setup.name);
    for (const each of objects.filter(({ kind }) => kind === 'StatefulSet'))
      this.place(each.spec.template, each === set ? this.nodes : [nodes[0]]);
    set.spec.replicas = 2;
    Object.assign(set.spec.volumeClaimTemplates[0].spec, {
      storageClassName: 'fast',
      resources: { requests: { storage: '1024Mi' } },
    });
    const [{ image }] = set.spec.template.spec.containers;
    const containers = [{ name: 'writer', image, command: ['sh', '-c', this.setup.writer] }];
    const spec = { containers, nodeName: nodes[0], terminationGracePeriodSeconds: 0 };
    const labels = { app: 'writer' };
    const writer = {
      apiVersion: 'apps/v1',
      kind: 'Deployment',
      metadata: { name: 'writer' },
      spec: { selector: { matchLabels: labels }, template: { metadata: { labels }, spec } },
    };
    const all = harshNamespace(this.namespace, [...objects, writer], this.setup.excuses);
    await retry('the objects are created', () => this.kube.apply(...all));
  }

  /** Follows the members' pods. A member is down while it is not Ready, and while its node has no power. */
  async watch() {
    const since = new Map();
    for (; !this.isOver; await pause(1000)) {
      const { items } = await this.kube.json(['get', 'pods']).catch(() => ({}));
      if (items === undefined) continue;
      this.pods = this.members.map((name) => items.find(({ metadata }) => metadata.name === name));
      for (const [at, pod] of this.pods.entries()) {
        if (since.has(at)) this.longestDownMs = Math.max(this.longestDownMs, performance.now() - since.get(at));
        if (isUp(pod) && pod.spec.nodeName !== this.deadNode) since.delete(at);
        else if (!since.has(at)) since.set(at, performance.now());
      }
    }
  }

  async argumentsOf(command) {
    const set = `sts/${this.setup.name}`;
    const { metadata, spec } = await this.kube.json(['get', set]);
    const { storageClassName, resources } = spec.volumeClaimTemplates[0].spec;
    if (command === 'switchover') return [command, set];
    if (command === 'move') return [command, set, '--storage-class', storageClassName === 'fast' ? 'cheap' : 'fast'];
    if (command === 'resize') return [command, set, '--to', resources.requests.storage === '1Gi' ? '900Mi' : '800Mi'];
    spec.podManagementPolicy = spec.podManagementPolicy === 'Parallel' ? 'OrderedReady' : 'Parallel';
    spec.template.metadata.annotations = { policy: spec.podManagementPolicy };
    const file = join(home, `${this.namespace}.json`);
    const { name, labels } = metadata;
    writeFileSync(
      file,
      JSON.stringify({ apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { name, labels }, spec }),
    );
    return [command, '-f', file];
  }

  async command(args) {
    const place = ['-n', this.namespace, '--kubeconfig', perdure.kubeconfig];
    const { code, output } = await startCli([...args, '--timeout', '120s', ...place]).done;
    this.log.push(`${args.join(' ')} => ${code}: ${output.replaceAll('\n', ' | ').slice(code === 0 ? -300 : -1500)}`);
    return code;
  }

  async inject({ fault, member, seconds }) {
    if (fault === 'recycle-log') {
      const hasStopped = () => this.pods.some((pod) => !pod?.status.containerStatuses?.[0].state.running);
      await until('a member has stopped', hasStopped, 30_000).catch(() =>
        this.log.push('  no member was seen stopped'),
      );
      const recycling = this.members.map((name) => this.attempt('exec', name, '--', 'sh', '-c', this.setup.recycle));
      return void (await Promise.all(recycling));
    }
    if (fault === 'refuse-pods') {
      await this.kube.ok(['create', 'quota', 'no-pods', '--hard=pods=1']);
      await pause(1000 * seconds);
      return void (await this.kube.ok(['delete', 'quota', 'no-pods']));
    }
    const pod = [this.pods[member], ...this.pods].find(isUp);
    if (pod === undefined) return void this.log.push('  no member is up, so there is no fault');
    const faults = connectFaults(perdure.dataDir);
    const { nodeName } = pod.spec;
    const result = await faults.inject(
      fault === 'hang'
        ? { kind: 'pause', target: { pods: [`${this.namespace}/${pod.metadata.name}`] } }
        : { kind: 'power-off', target: { nodes: [nodeName] } },
    );
    this.log.push(`  ${fault} of ${pod.metadata.name}: ${result.status} ${result.reason?.code ?? ''}`);
    if (result.status !== 'injected') return;
    if (fault === 'power-off') this.deadNode = nodeName;
    await pause(1000 * seconds);
    await faults.heal(result.id);
    this.deadNode = undefined;
  }

  /** Waits until a new write has reached every member, and returns the acknowledged writes up to it. */
  async settle() {
    const before = Math.max(0, ...(await retry('the writer runs', this.acknowledged)));
    const check = async () => {
      const acknowledged = await this.acknowledged();
      const fresh = acknowledged.find((write) => write > before && write >= acknowledged.at(-6));
      if (fresh === undefined || !this.isWhole()) throw new Error('writes fail, or a member is not Ready');
      const stored = await Promise.all(this.members.map(this.read));
      const behind = this.members.filter((_, at) => !stored[at].has(fresh));
      if (behind.length > 0) throw new Error(`new writes do not reach ${behind}`);
      this.stored = stored;
      return acknowledged.filter((write) => write <= fresh);
    };
    return retry('the database is whole', check, RECOVERY_MS);
  }

  async step(step) {
    this.log.push(JSON.stringify(step));
    const args = await this.argumentsOf(step.command);
    let hasEnded = false;
    const running = this.command(args).finally(() => (hasEnded = true));
    if (step.moment === 'down') await until('a member is down', () => hasEnded || !this.isWhole(), 600_000);
    await this.inject(step);
    // Once the fault is over, running the command again must finish it. A switchover has nothing to finish.
    if ((await running) !== 0 && step.command !== 'switchover') {
      await until('the members are Ready', this.isWhole, 60_000).catch(() => {});
      if ((await this.command(args)) !== 0) {
        await this.settle();
        const code = await this.command(args);
        this.oracle.recovered({ obstacle: code !== 0 && `${step.command} still fails on a whole database` });
      }
    }
    this.judge(step, await this.settle());
  }

  judge({ command, fault }, acknowledged) {
    const { oracle, stored } = this;
    const isEverywhere = (write) => stored.every((rows) => rows.has(write));
    for (const write of acknowledged.filter((each) => !this.judged.has(each))) {
      this.judged.add(write);
      oracle.acknowledged(write);
    }
    this.lost = acknowledged.filter((write) => !isEverywhere(write)).length;
    if (this.setup.losesAtFailover && ['power-off', 'hang'].includes(fault)) oracle.excuse();
    else oracle.destroyed(`what ${command} replaced`);
    oracle.serves(acknowledged.filter(isEverywhere));
    oracle.keepsDown(command, { forMs: this.longestDownMs });
  }

  async run(steps) {
    await this.install();
    const watching = this.watch();
    try {
      await this.settle();
      this.longestDownMs = 0;
      for (const step of steps) await this.step(step);
    } finally {
      this.isOver = true;
      await watching;
    }
  }
}

const canRun = kubectl !== undefined && process.getuid() === 0 && ['redis-server', 'mariadb', 'patroni'].every(has);

describe.skipIf(!canRun)('changes with faults', () => {
  beforeAll(async () => {
    const images = imagesFile('real-faults', [
      { match: 'mariadb', command: ['/usr/sbin/mariadbd'] },
      { match: 'example/patroni', command: ['/usr/bin/patroni'], path: ['/usr/lib/postgresql/15/bin'] },
    ]);
    perdure = new Perdure();
    await perdure.up('--nodes', `${1 + 2 * NAMES.length}`, layoutFlag(), '--loop-volumes', '--images', images);
    const kube = new Kube(kubectl, perdure.kubeconfig);
    await kube.apply(...['fast', 'cheap'].map(storageClass));
    nodes = (await kube.json(['get', 'nodes'])).items.map(({ metadata }) => metadata.name);
  });
  afterAll(async () => {
    console.table(results);
    await perdure?.remove();
    rmSync(home, { recursive: true, force: true });
  });

  const seeds = Array.from({ length: Number(PERDURE_SLICE) }, (_, at) => Number(PERDURE_SEED) + at);
  // A set-up's sequences share its nodes, so they run one after another.
  it.concurrent.for(NAMES)('%s loses nothing', { timeout: seeds.length * 30 * 60_000 }, async (name, { expect }) => {
    for (const seed of seeds) {
      const sequence = new FaultySequence(name, seed);
      const error =
        (await sequence.run(generate(seed, SETUPS[name])).catch((each) => each)) ?? sequence.oracle.violation;
      const result = {
        setup: name,
        seed,
        writes: (await sequence.acknowledged().catch(() => [])).length,
        lost: sequence.lost,
        'longest down (s)': Math.round(sequence.longestDownMs / 1000),
        outcome: error ? 'failed' : 'whole',
      };
      results.push(result);
      console.log([JSON.stringify(result), ...sequence.log, error?.message ?? ''].join('\n  '));
      await sequence.attempt('delete', 'namespace', sequence.namespace, '--wait=false');
      expect.soft(error?.message, `seed ${seed}`).toBeUndefined();
    }
  });
});

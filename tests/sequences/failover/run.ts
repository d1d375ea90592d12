// Runs the operator's failover through a sequence of faults. model.ts checks each promotion and acknowledgement as it
// happens, and this file checks how the database ends.
import { InformerFactory } from '../../../src/client/informer-factory.ts';
import { PERSISTENT_VOLUME_CLAIMS, PODS, STATEFUL_SETS } from '../../../src/client/resources.ts';
import { DATA_POLICIES } from '../../../src/operations/base/data-policy.ts';
import * as perdure from '../../../src/operations/index.ts';
import { startRecovery } from '../../../src/operations/recovery/controller.ts';
import { startFailover } from '../../../src/operations/recovery/failover/controller.ts';
import { statefulSet } from '../chart.ts';
import { NAMESPACE as namespace } from '../database.ts';
import { Process } from '../process.ts';
import { attempt, Scene } from '../scene.ts';
import { FAILOVER_COMMANDS, HARMLESS } from './generate.ts';
import { standbys } from './model.ts';

const here = (resource) => ({ ...resource, namespace });
const NODES = ['n1', 'n2', 'n3', 'n4', 'n5'].map((name) => ({ name }));
const LEASE_MS = 15_000;
const RECOVERY_MS = 15 * 60_000;
const FAILOVER_MS = 60_000;

class FailoverScene extends Scene {
  outcomes = [];
  wantsFailover = true;
  #onEffect = () => {};
  #lasting = [];

  get model() {
    return standbys;
  }

  get policy() {
    return this.database.object('perdure.dev/datapolicies', 'db');
  }

  get canFailOver() {
    return this.policy?.status?.conditions?.some(({ type, status }) => type === 'CanFailOver' && status === 'True');
  }

  get journal() {
    return this.database.object('core/configmaps', 'perdure-change-db');
  }

  startOperator() {
    const operator = new Process(this, { command: 'operator' }, () => this.#onEffect());
    this.operator = operator;
    void operator.run(({ client, clock }) => {
      const informers = new InformerFactory(client, clock);
      const onError = (key, error) => {
        this.trace?.(`  operator: ${key}: ${error.message}`);
        if (error instanceof TypeError || error instanceof ReferenceError) this.oracle.fail('crash', error.stack);
      };
      const stops = [startFailover, startRecovery].map((start) => start({ client, clock, informers, onError }));
      operator.stop = () => {
        for (const stop of stops) stop();
        informers.stop();
      };
      for (const resource of [DATA_POLICIES, STATEFUL_SETS]) void informers.informer(resource).start();
      return new Promise(() => {});
    });
  }

  setFailover(enabled) {
    this.wantsFailover = enabled;
    return attempt(this.world.client.patch(here(DATA_POLICIES), 'db', 'merge', { spec: { failover: { enabled } } }));
  }

  async begin() {
    // The operator also writes without a lock, and lives on after another process has taken one over.
    this.oracle.wrote = () => {};
    this.containers.afterStep = (text) => {
      this.trace?.(`  ${text}`);
      this.#onEffect();
    };
    await this.install();
    await this.addPolicy();
    await this.setFailover(true);
    this.startOperator();
    if (!(await this.until(() => this.canFailOver, 60_000))) this.oracle.fail('never-armed', this.#describe());
    this.identity = this.database.leader.data.id;
  }

  /** Runs `act` at the moment of the nth effect from now, or after a minute without that many. */
  #afterEffects(count, act) {
    return new Promise((resolve) => {
      let left = count;
      const go = () => {
        timer.cancel();
        this.#onEffect = () => {};
        resolve(act());
      };
      const timer = this.world.clock.setTimer(60_000, go);
      this.#onEffect = () => --left === 0 && go();
    });
  }

  #lastFor(ms, end) {
    this.#lasting.push(this.pass(ms).then(end));
  }

  #mark(set, value, ms) {
    set.add(value);
    this.#lastFor(ms, () => set.delete(value));
  }

  async #command({ kind, member, killedAt }) {
    const options = { namespace, name: 'db', timeoutMs: 90_000 };
    const more = { rebuild: { member: `db-${member || 1}` }, move: { storageClass: 'cheap' } }[kind];
    const run = (afterWrite) =>
      new Process(this, { command: kind }, afterWrite).run((context) => perdure[kind]({ ...options, ...more }, context));
    const { status } = await run((count, process) => {
      this.#onEffect();
      if (count === killedAt) process.kill();
    });
    this.outcomes.push({ command: kind, status });
    if (status !== 'completed') this.rerun = run;
  }

  /** Returns nothing to wait for, so that faults overlap. */
  #inject(step) {
    const { kind, member, forMs } = step;
    const { world, database, containers } = this;
    const name = `db-${member}`;
    const node = database.object('core/pods', name)?.spec.nodeName;
    const server = database.servers.get(name);
    const machine = world.machines.get(node);
    this.trace?.(`${world.clock.now()} ${JSON.stringify(step)} on ${node}`);
    const acts = {
      'power-off': () => {
        if (!machine?.on) return;
        machine.crash();
        this.#lastFor(forMs, () => machine.boot());
      },
      'cut-off': () => {
        if (machine === undefined) return;
        this.#mark(database.cutOff, node, forMs);
        machine.link.cut = 'both';
        this.#lastFor(forMs, () => machine.link.heal());
      },
      isolate: () => this.#mark(database.isolated, node, forMs),
      'hide-kubelet': () => this.#mark(containers.hidden, node, forMs),
      hang: () => server && this.#flag(server, 'isHung', forMs),
      'slow-standby': () => server && this.#flag(server, 'isSlow', forMs),
      'delay-step': () => Object.assign(containers, { delayMs: forMs + 16_000 }),
      restart: () => attempt(world.client.delete(here(PODS), name)),
      apply: () => attempt(this.apply(statefulSet('db', { ...this.values, layout: `v${forMs}` }, this.setup))),
      scale: () => attempt(world.client.patch(here(STATEFUL_SETS), 'db', 'merge', { spec: { replicas: 2 + (member % 3) } })),
      toggle: () => this.policy && this.setFailover(!this.wantsFailover),
      'delete-policy': () => {
        this.wantsFailover = false;
        void attempt(world.client.delete(here(DATA_POLICIES), 'db'));
      },
      'lose-volume': () => this.#loseVolume(name),
      'lose-api': () => this.#lastFor(Math.min(forMs, 9000), this.operator.pause()),
      'kill-operator': () => {
        const { operator } = this;
        if (operator.isKilled) return;
        operator.kill();
        operator.stop();
        this.#lastFor(LEASE_MS, () => this.startOperator());
      },
      // Another replica takes over, and the paused one wakes without knowing that for a moment.
      'pause-operator': () => {
        const { operator } = this;
        if (operator.isKilled || operator.isPaused) return;
        const resume = operator.pause();
        this.#lastFor(LEASE_MS, () => this.startOperator());
        this.#lastFor(LEASE_MS + forMs, () => this.pass(0).then(resume).then(() => this.pass(3000)).then(operator.stop));
      },
    };
    if (FAILOVER_COMMANDS.includes(kind)) this.#lasting.push(this.#command(step));
    else acts[kind]();
  }

  #flag(server, flag, ms) {
    server[flag] = true;
    this.#lastFor(ms, () => Object.assign(server, { [flag]: false }));
  }

  async #loseVolume(name) {
    const { client } = this.world;
    this.hasLostVolume = true;
    await attempt(client.delete(here(PERSISTENT_VOLUME_CLAIMS), `data-${name}`));
    await attempt(client.patch(here(DATA_POLICIES), 'db', 'merge', { metadata: { annotations: { 'perdure.dev/let-go': name } } }));
    await attempt(client.delete(here(PODS), name));
  }

  #isServing = () => this.world.clock.now() - this.database.lastAcknowledgedAt < 2000;

  async step(step, isOnly) {
    const { kind, member, forMs, afterEffects, afterMs } = step;
    const inject = () => this.#inject(step);
    await (afterEffects ? this.#afterEffects(afterEffects, inject) : this.pass(afterMs).then(inject));
    const isLeaderLost = member === 0 && ['power-off', 'cut-off', 'hang'].includes(kind);
    const isStandbyLost = member !== 0 && ['power-off', 'hang', 'slow-standby'].includes(kind);
    if (!isOnly || forMs < FAILOVER_MS || !(isLeaderLost || isStandbyLost)) return;
    await this.pass(FAILOVER_MS);
    if (!this.#isServing()) this.oracle.fail('stays-down', this.#describe());
  }

  #describe() {
    const { message } = this.policy?.status?.conditions?.find(({ type }) => type === 'CanFailOver') ?? {};
    return `${message}; ${this.journal?.data.record.match(/"phase":"\w+"/) ?? 'no phase'}`;
  }

  #whyUnsettled() {
    const { database } = this;
    const { leader } = database;
    if (!this.#isServing()) return 'no write is acknowledged';
    if (this.journal || this.isMemberHeld()) return 'a lock or a finalizer stays';
    const isDetached = [...database.running.values()].some(({ data }) => data?.isDetached);
    if (isDetached) return 'a standby stays detached';
    if (!this.wantsFailover) return leader.data.waitsFor.length > 0 ? 'commits still wait' : null;
    const hasStandby = database.followersOf(leader).some(({ node }) => node !== leader.node);
    return hasStandby && !this.canFailOver ? 'it is not armed' : null;
  }

  async end(steps) {
    const { database, oracle } = this;
    while (this.#lasting.length > 0) await Promise.all(this.#lasting.splice(0));
    await this.pass(20_000);
    // The journal of a dead command waits for the user, unless it is that of a promotion.
    for (let tries = 0; tries < 3 && /"operation":"(move|rebuild)"/.test(this.journal?.data.record); tries++) await this.rerun();
    const isSettled = await this.until(() => this.#whyUnsettled() === null, RECOVERY_MS);
    if (steps.every(({ kind }) => HARMLESS.includes(kind)) && database.promotions > 0)
      oracle.fail('needless-failover', 'the leader was replaced');
    if (!isSettled) {
      // A user who deletes a volume in the middle of another failure has to choose what to give up.
      if (!this.hasLostVolume || steps.length === 1) oracle.fail('dead-end', `${this.#whyUnsettled()}: ${this.#describe()}`);
      return;
    }
    const { id, rows } = database.leader.data;
    const served = new Set(rows);
    const lost = database.acknowledged.get(id).filter((write) => !served.has(write));
    if (lost.length > 0) oracle.fail('lost-commit', `the leader lacks ${lost.length} commits`);
    if (id !== this.identity && steps.length === 1) oracle.fail('empty-leader', 'it serves an empty database');
    if (id === this.identity && !this.hasLostVolume && this.policy?.status?.history?.some((each) => each.lost))
      oracle.fail('false-loss', 'the DataPolicy reports a loss');
  }
}

export async function runFailover({ seed, setup, steps }, trace = undefined) {
  const scene = await Scene.start(seed, setup, trace, { nodes: NODES }, new FailoverScene());
  const play = async () => {
    await scene.begin();
    for (const step of steps) if (!scene.oracle.violation) await scene.step(step, steps.length === 1);
    if (!scene.oracle.violation) await scene.end(steps);
    return { outcomes: scene.outcomes, violation: scene.oracle.violation, promotions: scene.database.promotions };
  };
  return scene.world.clock.settle(play()).finally(() => {
    scene.operator?.stop();
    scene.stop();
  });
}

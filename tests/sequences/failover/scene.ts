// A cluster in which the operator runs its failover and its recovery, and the faults that they can meet.
import { InformerFactory } from '../../../src/client/informer-factory.ts';
import { NODES, PERSISTENT_VOLUME_CLAIMS, PODS, STATEFUL_SETS } from '../../../src/client/resources.ts';
import { DATA_POLICIES } from '../../../src/operations/base/data-policy.ts';
import { startRecovery } from '../../../src/operations/recovery/controller.ts';
import { startFailover } from '../../../src/operations/recovery/failover/controller.ts';
import { isMember, NAMESPACE as namespace } from '../database.ts';
import { Process } from '../process.ts';
import { attempt, Scene } from '../scene.ts';
import { FOR_GOOD } from './generate.ts';
import { standbys } from './model.ts';

const here = (resource) => ({ ...resource, namespace });
const LEASE_MS = 14_000;
/** A paused operator goes on for this long before it sees that it has lost its Lease. */
const OVERLAP_MS = 3000;
/** Longer than the operator waits for a step. */
const LATE_MS = 16_000;

export class FailoverScene extends Scene {
  wantsFailover = true;
  /** Called after each write of the operator or a command, and after each step on a server. */
  onEffect = () => {};
  /** The faults and commands that have not ended yet. */
  lasting = [];
  #repairs = [];
  #losesResponse = false;

  get model() {
    return standbys;
  }

  get policy() {
    return this.database.object('perdure.dev/datapolicies', 'db');
  }

  get condition() {
    return this.policy?.status?.conditions?.find(({ type }) => type === 'CanFailOver');
  }

  startOperator() {
    const operator = new Process(this, { command: 'operator' }, () => {
      const isLost = this.#losesResponse;
      this.#losesResponse = false;
      this.onEffect();
      if (isLost) throw Object.assign(new Error('connection reset'), { code: 'ECONNRESET' });
    });
    this.operator = operator;
    void operator.run(({ client: api, clock }) => {
      const client = { ...api, logs: async ({ pod }) => this.database.logOf(pod) };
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
    this.database.standbys = enabled ? (this.setup.standbys ?? 0) : 0;
    const { standbys: count } = this.setup;
    const failover = { enabled, ...(count && { standbys: count }) };
    return attempt(this.world.client.patch(here(DATA_POLICIES), 'db', 'merge', { spec: { failover } }));
  }

  /** The leader is member 0. */
  nameOf = (member) => (this.setup.standbys && member > 0 ? `db-standby-${member - 1}` : `db-${member}`);

  #lastFor(ms, end) {
    if (ms === FOR_GOOD) this.#repairs.push(end);
    else this.lasting.push(this.pass(ms).then(end));
  }

  /** Ends the faults that would last for good. */
  repair() {
    for (const end of this.#repairs.splice(0)) end();
  }

  #mark(set, value, ms) {
    set.add(value);
    this.#lastFor(ms, () => set.delete(value));
  }

  #flag(server, flag, ms) {
    server[flag] = true;
    this.#lastFor(ms, () => Object.assign(server, { [flag]: false }));
  }

  #powerOff(machine, ms) {
    if (!machine?.on) return;
    machine.crash();
    this.#lastFor(ms, () => machine.boot());
  }

  #damage(server, step) {
    this.#powerOff(this.world.machines.get(server.node), 200);
    this.database.damage(server, step);
  }

  async #loseVolume({ name, volume }) {
    const { client } = this.world;
    const annotations = { 'perdure.dev/let-go': name };
    volume.isDoomed = true;
    this.oracle.excuse();
    await attempt(client.delete(here(PERSISTENT_VOLUME_CLAIMS), `data-${name}`));
    await attempt(client.patch(here(DATA_POLICIES), 'db', 'merge', { metadata: { annotations } }));
    await attempt(client.delete(here(PODS), name));
  }

  #cordon = (node, unschedulable) => this.world.client.patch(NODES, node, 'merge', { spec: { unschedulable } });

  /** Retries its evictions as kubectl does, and then gives the node back. */
  async #drain(node, ms) {
    const { client, history } = this.world;
    await this.#cordon(node, true);
    for (let waited = 0; waited < ms; waited += 5000) {
      for (const { metadata, spec } of [...history.all('core/pods').values()])
        if (spec.nodeName === node && isMember(metadata.name)) {
          const eviction = { apiVersion: 'policy/v1', kind: 'Eviction', metadata: { name: metadata.name } };
          await attempt(client.createSub(here(PODS), metadata.name, 'eviction', eviction));
        }
      await this.pass(5000);
    }
    await this.#cordon(node, false);
  }

  /** Deletes a pod, and keeps the next one from its node for a while. */
  async #displace(name, node, ms) {
    await this.#cordon(node, true);
    await attempt(this.world.client.delete(here(PODS), name));
    await this.pass(ms);
    await this.#cordon(node, false);
  }

  #killOperator(ms) {
    const { operator } = this;
    if (operator.isKilled || operator.isPaused) return;
    operator.kill();
    operator.stop();
    this.#lastFor(Math.max(LEASE_MS, ms), () => this.startOperator());
  }

  /** Another replica takes over, and the paused one wakes without knowing that. */
  #pauseOperator(ms) {
    const { operator } = this;
    if (operator.isKilled || operator.isPaused) return;
    const resume = operator.pause();
    this.#lastFor(LEASE_MS, () => this.startOperator());
    this.#lastFor(LEASE_MS + ms, resume);
    this.#lastFor(LEASE_MS + ms + OVERLAP_MS, operator.stop);
  }

  #scale(replicas) {
    if (this.setup.standbys) {
      this.setup = { ...this.setup, standbys: replicas - 1 };
      return this.setFailover(this.wantsFailover);
    }
    if (!this.database.object('apps/statefulsets', 'db')?.spec.replicas) return;
    this.releases.push({ ...this.values, replicas });
    return attempt(this.world.client.patch(here(STATEFUL_SETS), 'db', 'merge', { spec: { replicas } }));
  }

  /** Begins a fault or an action of the user, and does not wait for its end. */
  begin(step) {
    const { action, member, forMs } = step;
    const { world, database, containers } = this;
    const name = this.nameOf(member);
    const node = database.object('core/pods', name)?.spec.nodeName;
    const server = database.servers.get(name);
    const machine = world.machines.get(node);
    const restartedAt = { 'kubectl.kubernetes.io/restartedAt': String(world.clock.now()) };
    const rollout = { spec: { template: { metadata: { annotations: restartedAt } } } };
    this.trace?.(`${action} of ${name} on ${node} for ${forMs} ms`);
    const acts = {
      'power-off': () => this.#powerOff(machine, forMs),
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
      'delay-step': () => Object.assign(containers, { delayMs: forMs + LATE_MS }),
      'come-back-empty': () => server && this.#damage(server, step),
      'roll-disk-back': () => server && this.#damage(server, step),
      'restore-snapshot': () => server && this.#damage(server, step),
      'lose-volume': () => server && this.#loseVolume(server),
      restart: () => attempt(world.client.delete(here(PODS), name)),
      apply: () => attempt(world.client.patch(here(STATEFUL_SETS), 'db', 'merge', rollout)),
      drain: () => node && this.lasting.push(this.#drain(node, forMs)),
      displace: () => node && this.lasting.push(this.#displace(name, node, forMs)),
      scale: () => this.#scale(2 + (member % 3)),
      toggle: () => this.policy && this.setFailover(!this.wantsFailover),
      'delete-policy': () => {
        this.wantsFailover = false;
        database.standbys = 0;
        void attempt(world.client.delete(here(DATA_POLICIES), 'db'));
      },
      'lose-api': () => this.operator.isPaused || this.#lastFor(Math.min(forMs, 8000), this.operator.pause()),
      'lose-response': () => {
        this.#losesResponse = true;
      },
      'kill-operator': () => this.#killOperator(forMs),
      'pause-operator': () => this.#pauseOperator(forMs),
    };
    acts[action]();
  }

  /** The DataPolicy stays, and the user has made no mistake to correct. */
  async heal() {}

  stop() {
    this.operator?.stop();
    super.stop();
  }
}

// Runs one sequence in two or three clusters that share only a store and the time.
import { sleep } from '../../../../src/base/clock.ts';
import * as perdure from '../../../../src/operations/index.ts';
import { VirtualClock } from '../../../../src/simulator/time/virtual-clock.ts';
import { keyFileWith } from '../../../rig/backups/keys.ts';
import { NAMESPACE as namespace } from '../../database.ts';
import { timeText } from '../model.ts';
import { damage, namesIn } from '../store.ts';
import { Clients } from './clients.ts';
import { Cluster } from './cluster.ts';
import { runCommand } from './command.ts';
import { backUp, follow, shipLog } from './jobs.ts';
import { addStandby, cutOverTo, promote } from './moves.ts';
import { sharedStore } from './store.ts';

const KEY_FILES = [[0], [1], [2], [0, 1], [0, 1, 2]].map((each) => keyFileWith(...each));
const STEP_MS = 4000;
const HOUR_MS = 3_600_000;
/** Without the jumps of the date. */
const LONGEST_MS = HOUR_MS;
/** A standby gives up on a damaged piece after three attempts. */
const MOST_RUNS = 4;
const SKIPPED = { status: 'skipped' };

/** Hours of an idle cluster would take too long to simulate, so only the date moves. */
class JumpingClock extends VirtualClock {
  jumpedMs = 0;

  now() {
    return super.now() + this.jumpedMs;
  }
}

class StandbySequence {
  outcomes = [];
  /** The time of the leader's last log run, and its rows then. */
  shipped = { time: 0, rows: [] };
  backedUpAt = 0;
  /** When the lead last moved. */
  movedAt = Number.NEGATIVE_INFINITY;
  /** Something has happened that the store may not show yet, and that can make a standby load a backup. */
  isDisturbed = false;

  constructor(setup, clock, clients, trace) {
    const { clusters, oracle } = clients;
    Object.assign(this, { setup, clock, clients, clusters, oracle, trace, leader: clusters[0] });
    this.store = sharedStore(clock, setup);
    if (setup.isEncrypted) this.allKeys = KEY_FILES.at(-1);
  }

  /** The lasting UID under which the leader last served. */
  get workload() {
    return this.leader.database.workload;
  }

  get reachable() {
    return this.clusters.filter(({ isLost }) => !isLost);
  }

  get canUseLeader() {
    return !this.leader.isLost && this.leader.database.takesWrites;
  }

  /** The other clusters that have a Standby and no running database, starting at any. */
  async standbys(pick) {
    const found = [];
    for (const each of this.reachable)
      if (each !== this.leader && !each.isReplaced && (await each.standby())) found.push(each);
    return pick % 2 ? found.reverse() : found;
  }

  disturb() {
    this.isDisturbed = true;
    for (const each of this.clusters) each.fitSince = undefined;
  }

  async begin() {
    const { leader } = this;
    await Promise.all(this.clusters.map((each) => each.prepare(this.allKeys && KEY_FILES[0])));
    leader.database.mayStartEmpty = true;
    await leader.install();
    leader.database.mayStartEmpty = false;
    await leader.protect();
    await backUp(this, leader);
    await shipLog(this, leader);
    for (const each of this.clusters.slice(1)) {
      const outcome = await addStandby(this, each);
      if (!this.setup.ignoresConditions) this.oracle.mustWork('restore --standby', outcome);
      if (await each.standby()) await follow(this, each);
    }
  }

  /** The chart is applied only where the database has been, or its Standby has run, as Argo CD's waves ensure. */
  async syncIn(cluster, pick) {
    if (cluster.claims.length > 0) await cluster.sync({ onlyScales: pick % 2 === 0 }, this.password ?? 'first');
  }

  async log(step) {
    let outcome = SKIPPED;
    for (const each of this.reachable) if (each.database.takesWrites) outcome = await shipLog(this, each, step);
    return outcome;
  }

  backup = (step) => (this.canUseLeader ? backUp(this, this.leader, step, 1 + (step.pick % 2)) : SKIPPED);

  async follow(step) {
    let outcome = SKIPPED;
    for (const each of this.reachable) {
      if (!(await each.standby())) continue;
      outcome = await follow(this, each, step);
    }
    return outcome;
  }

  async 'cut-over'(step) {
    const [target] = await this.standbys(step.pick >> 3);
    return target && this.canUseLeader ? cutOverTo(this, target, step) : SKIPPED;
  }

  async promote(step) {
    const targets = (await this.standbys(step.pick >> 3)).slice(0, step.isRace ? 2 : 1);
    return targets.length > 0 ? promote(this, targets, step) : SKIPPED;
  }

  async 'in-place'(step) {
    if (!this.canUseLeader) return SKIPPED;
    const { store, leader, allKeys: keyFile } = this;
    const at = timeText(this.shipped.time);
    const options = { backup: { store, name: 'db' }, namespace, keyFile, at, inPlace: true, safetyCopy: false };
    this.disturb();
    const call = (_store, context) => perdure.restore(options, context);
    return runCommand(this, [leader], { command: step.command }, call);
  }

  /** The schedule notices within a minute that the date has moved. */
  async jump(hours) {
    this.clock.jumpedMs += hours * HOUR_MS;
    await this.leader.pass(STEP_MS);
    await this.log({ command: 'log' });
  }

  /** No Standby runs for over a day, and retention then keeps one backup. */
  async outliveStandbys() {
    await this.log({ command: 'log' });
    const before = namesIn(this.store, /^log\./).filter((name) => name.includes(this.workload));
    await this.jump(25);
    const { status } = await backUp(this, this.leader, undefined, 1);
    if (status !== 'completed' || namesIn(this.store, /^db-\d/).length > 1) return;
    this.oracle.prunedAfterDeath({ oldPieces: namesIn(this.store, /^log\./).filter((name) => before.includes(name)) });
  }

  /** A source that was replaced is held at its next log run. The user then makes it a standby. */
  async rejoin() {
    for (const each of this.clusters) each.isLost = each.database.isOff = false;
    await this.log({ command: 'log' });
    for (const each of this.clusters) if (each !== this.leader && !(await each.standby())) await addStandby(this, each);
  }

  async changeSource({ action, pick }) {
    const { leader } = this;
    const { database } = leader;
    const { data } = database.serving;
    if (action === 'password') {
      this.password = data.password = `password-${this.clock.now()}`;
      database.append(data, { password: data.password });
      return leader.setSecret(data.password);
    }
    if (action === 'change-key' && !this.allKeys) return;
    this.disturb();
    if (action === 'failover') database.rewind(pick % 3 ? pick % 59 : 0, { isFailover: true });
    if (action === 'roll-back') database.rewind(pick % 59, { isFailover: false });
    if (action === 'roll-back') for (let count = pick % 8; count > 0; count--) database.write();
    if (action === 'drop-log') data.oldest = data.offset;
    if (action === 'unlogged') database.write({ isLogged: false });
    if (action === 'damage') damage(this.store, pick);
    if (action === 'change-key')
      for (const each of this.clusters)
        if (each === leader) await each.useKey(KEY_FILES[pick % KEY_FILES.length]);
        else if (pick % 2) await each.useKey(this.allKeys);
    if (action !== 'reinstall') return;
    this.wasReinstalled = database.mayStartEmpty = true;
    await leader.act({ action: 'reinstall', pick });
    await leader.until(() => database.takesWrites, 60_000);
    database.fill();
    database.mayStartEmpty = false;
  }

  async act(step) {
    const { action, pick } = step;
    if (action === 'sync') for (const each of this.reachable) await this.syncIn(each, pick);
    else if (action === 'return') for (const each of this.clusters) each.isLost = each.database.isOff = false;
    else if (action === 'rejoin') await this.rejoin();
    else if (action === 'hours') await this.jump(13);
    else if (!this.canUseLeader) return;
    else if (action === 'lose') Object.assign(this.leader, { isLost: true }).database.isOff = pick % 2 === 0;
    else if (action === 'dead-standby') await this.outliveStandbys();
    else await this.changeSource(step);
  }

  async step(step) {
    const { command } = step;
    this.trace?.(`${timeText(this.clock.now())} ${JSON.stringify(step)}`);
    this.oracle.circumstances = { command: command ?? step.action };
    if (command) this.outcomes.push({ command, status: (await this[command](step)).status });
    else await this.act(step);
    await this.leader.pass(STEP_MS);
    this.clients.write();
    for (const each of this.clusters)
      if (each.fork) this.oracle.keepsFork(each.name, { forked: each.fork, copies: each.copies({ ofStandby: false }) });
  }

  /** Faults stop, every cluster gets every key, and the Jobs run. All standbys must then be current. */
  async end() {
    this.trace?.('faults stop');
    this.oracle.circumstances = { command: 'the end' };
    await this.leader.pass(15_000);
    for (const each of this.clusters) await each.useKey(this.allKeys);
    await this.rejoin();
    this.oracle.recovered({ obstacle: !this.canUseLeader && 'no database takes writes' });
    if (!this.canUseLeader || this.oracle.violation) return;
    await backUp(this, this.leader);
    await shipLog(this, this.leader);
    await this.rejoin();
    for (const each of this.clusters.filter((cluster) => cluster !== this.leader)) {
      let outcome = {};
      for (let run = 0; run < MOST_RUNS && !outcome.isCurrent && (await each.standby()); run++)
        outcome = await follow(this, each);
      const { isCurrent, failure, result } = outcome;
      // Which of two databases is meant after a reinstallation is the user's choice.
      if (!isCurrent && !this.wasReinstalled && !this.setup.ignoresConditions)
        this.oracle.recovered({ obstacle: `the standby in ${each.name} is not current: ${failure ?? result?.text}` });
      if (each.fork) this.oracle.keepsFork(each.name, { forked: each.fork, copies: each.copies({ ofStandby: false }) });
    }
  }
}

export async function runStandbys({ seed, setup, steps }, trace = undefined) {
  const clock = new JumpingClock();
  const clients = new Clients(clock);
  for (const [index, name] of ['A', 'B', ...(setup.hasThird ? ['C'] : [])].entries())
    clients.clusters.push(await Cluster.startAs(name, 3 * seed + index, setup, { clock, clients, trace }));
  const sequence = new StandbySequence(setup, clock, clients, trace);
  const { oracle } = clients;
  const play = async () => {
    await sequence.begin();
    for (const step of steps) if (!oracle.violation) await sequence.step(step);
    if (!oracle.violation) await sequence.end();
  };
  const overdue = sleep(clock, LONGEST_MS).then(() => oracle.recovered({ obstacle: 'a command does not end' }));
  await clock.settle(Promise.race([play(), overdue])).finally(() => {
    for (const each of clients.clusters) each.stop();
  });
  return { outcomes: sequence.outcomes, violation: oracle.violation };
}

// Runs a sequence of faults and commands beside the operator. database.ts checks each promotion and acknowledgement as
// it happens, the main search's rules judge the commands, and this file checks how the database ends.
import { NO_STANDBY } from '../../../src/operations/databases/standby-driver.ts';
import { backUp } from '../commands.ts';
import { Sequence } from '../run.ts';
import { Scene } from '../scene.ts';
import { resumesAt } from './database.ts';
import { DAMAGES, FOR_GOOD, HARMLESS, LOSSES } from './generate.ts';
import { FailoverScene } from './scene.ts';

const NODES = ['n1', 'n2', 'n3', 'n4'].map((name) => ({ name }));
const RECOVERY_MS = 8 * 60_000;
/** How long one fault may stop the writes. */
const OUTAGE_MS = 85_000;
/** How long a step waits for the next of its effects. */
const IDLE_MS = 12_000;

class Failovers extends Sequence {
  isCrowded = true;

  constructor(scene, steps) {
    super(scene);
    this.steps = steps;
    this.isDamaged = steps.some(({ action }) => DAMAGES.includes(action));
  }

  async begin() {
    const { scene, oracle } = this;
    // The operator also writes without a lock, and lives on after another process has taken one over.
    const wrote = oracle.wrote.bind(oracle);
    oracle.wrote = (command, ...rest) => command === 'operator' || wrote(command, ...rest);
    scene.containers.afterStep = (text) => {
      scene.trace?.(`  ${text}`);
      const isRecorded = scene.policy?.status?.failover?.standbys.some(({ name }) => text.includes(`"${name}"`));
      if (text.startsWith('detach') && isRecorded && scene.condition?.status === 'True')
        oracle.fail('false-yes', 'CanFailOver holds while one of its standbys is detached');
      scene.onEffect();
    };
    await scene.install();
    if (this.steps.some(({ command }) => ['restore', 'overwrite'].includes(command)))
      await this.act({ action: 'back-up' });
    await scene.addPolicy();
    await scene.setFailover(true);
    scene.startOperator();
    const isArmed = () => scene.condition?.status === 'True' && this.database.whyNotWhole() === null;
    if (!(await scene.until(isArmed, 60_000))) oracle.fail('never-armed', this.#describe());
  }

  injector(...args) {
    const inject = super.injector(...args);
    return (...write) => {
      this.scene.onEffect();
      return inject(...write);
    };
  }

  callOf(step) {
    return step.command === 'backup' ? () => backUp(this.scene) : super.callOf(step);
  }

  execute(step, ...rest) {
    this.database.mayGoBack ||= step.command === 'use';
    return super.execute(step, ...rest);
  }

  /** Calls `begin` at the moment of the nth effect from now, or once the effects have ceased. */
  #afterEffects(count, begin) {
    const { scene } = this;
    return new Promise((resolve) => {
      let left = count;
      const go = () => {
        scene.onEffect = () => {};
        resolve(begin());
      };
      let timer = scene.world.clock.setTimer(IDLE_MS, go);
      scene.onEffect = () => {
        timer.cancel();
        if (--left === 0) go();
        else timer = scene.world.clock.setTimer(IDLE_MS, go);
      };
    });
  }

  #isServing = () => this.scene.world.clock.now() - this.database.lastAcknowledgedAt < 2000;

  #lock = () => [...this.scene.locks.keys()].find((name) => this.database.object('core/configmaps', name));

  #describe() {
    const { record = '' } = this.database.object('core/configmaps', this.#lock())?.data ?? {};
    return [this.scene.condition?.message, ...(record.match(/"(operation|phase)":"\w+"/g) ?? []).slice(0, 2)].join(
      '; ',
    );
  }

  #whyUnsettled() {
    const { scene, database } = this;
    const { leader } = database;
    if (!this.#isServing() || leader === undefined) return 'no write is acknowledged';
    if (this.#lock() || scene.isMemberHeld()) return 'a lock or a finalizer stays';
    if (leader.data.startsAsStandby) return 'the leader would start as a standby';
    if ([...database.running.values()].some(({ data }) => data?.isDetached)) return 'a standby stays detached';
    if (!scene.wantsFailover) return leader.data.waitsFor.length > 0 ? 'commits still wait' : null;
    const hasOtherData = this.isDamaged || database.mayGoBack;
    if (!hasOtherData && [...database.servers.values()].some((each) => database.hasForked(each)))
      return 'a standby has forked, and is not rebuilt';
    const hasStandby = database.followersOf(leader).some(({ node }) => node !== leader.node);
    if (database.followersOf(leader).length === 0 && !hasOtherData && database.standbys > 0)
      return "none of the operator's standbys follows";
    return hasStandby && scene.condition?.status !== 'True' ? 'it is not armed' : null;
  }

  async #untilFaultsEnd() {
    const { scene } = this;
    scene.repair();
    while (scene.lasting.length > 0) await Promise.all(scene.lasting.splice(0));
    await scene.until(() => scene.containers.delayed === 0, RECOVERY_MS);
    scene.containers.delayMs = 0;
    await scene.pass(5000);
  }

  /** With nothing else going on, every rule of the main search applies. */
  async #runAlone(step) {
    const { scene, database } = this;
    await this.#untilFaultsEnd();
    await scene.until(() => this.#whyUnsettled() === null && database.whyNotWhole() === null, 60_000);
    const { standbys } = database;
    // The operator creates its standbys again only once a migration has ended.
    if (step.command === 'migrate') database.standbys = 0;
    await super.step(step);
    database.standbys = standbys;
    this.isCrowded = true;
  }

  async #runBeside(step) {
    const { status } = await this.command(step);
    this.outcomes.push({ command: step.command, status });
  }

  /** Whether the last step is the only fault, and one that must not stop the writes for long. */
  #isCovered({ action, member, forMs }) {
    const { scene, database, steps } = this;
    if (action === undefined || forMs < OUTAGE_MS) return false;
    const hasOneWitness = scene.policy?.status.failover?.standbys.length < 2;
    if (steps.length === 1) return !(member === 0 && action === 'isolate' && hasOneWitness);
    if (steps.length > 2 || steps[0].command !== 'switchover' || !(action in LOSSES)) return false;
    const isArmed = scene.condition?.status === 'True' && database.leader?.volume === database.successor?.volume;
    return !(isArmed && member === 0 && action === 'isolate' && hasOneWitness);
  }

  /** What a fault meets. From the stop of a successor until it is armed again, the new leader commits alone. */
  #situation({ member }) {
    const { scene, database } = this;
    const { successor, leader } = database;
    const isArmed = scene.condition?.status === 'True' && leader?.volume === successor?.volume;
    const node = database.object('core/pods', scene.nameOf(member))?.spec.nodeName;
    return {
      node,
      isUnarmed: successor !== undefined && !isArmed,
      isSuccessorUp: database.running.has(successor?.uid),
    };
  }

  /** Whether the leader's pod was left to a node that had failed, where nothing can prove that it has committed nothing. */
  #isBeyondProof({ node, isUnarmed, isSuccessorUp }) {
    const { successor } = this.database;
    const { nodeName = successor?.node } = this.database.object('core/pods', 'db-0')?.spec ?? {};
    const hasItsVolume =
      this.database.object('core/persistentvolumeclaims', 'data-db-0')?.spec.volumeName === successor?.volume.key;
    // The scheduler may put a pod with a network volume on any node that has only just failed.
    const isTooLate = node !== successor?.node || (isUnarmed && !isSuccessorUp);
    return hasItsVolume && nodeName === node && isTooLate;
  }

  /** Whether the leader has lost data, is silenced, and may have acknowledged writes. Only the user can choose then. */
  #needsChoice() {
    const { data } = this.database.leader ?? {};
    const history = data && this.database.historyOf(data);
    const losses = this.steps.filter(({ action }) => action in LOSSES);
    const wasLostUnchecked = losses.some(({ member }) => member === 0 || history?.ranUnchecked);
    const mayHaveServed = history?.acknowledged.length > 0 || this.database.strayStarts > 1 || wasLostUnchecked;
    return history?.isStray && (mayHaveServed || this.#hasReachedStandbys()) && data.waitsFor.includes(NO_STANDBY);
  }

  /** Whether a leader that was rolled back has got as far as the log that each of its standbys fetches again. */
  #hasReachedStandbys() {
    const { leader, servers } = this.database;
    const standbys = [...servers.values()].filter((each) => each !== leader && each.data?.id === leader?.data.id);
    const isReached = ({ data }) => data.timeline === leader.data.timeline && leader.data.rows.length > resumesAt(data);
    return standbys.length > 0 && this.database.historyOf(leader.data).isStray && standbys.every(isReached);
  }

  /** Whether the only trouble was a rollback of the leader, perhaps while no operator could look, and it still serves. */
  #isUnnoticed() {
    const { steps, database } = this;
    const isRollback = ({ action, member }) => ['roll-disk-back', 'restore-snapshot'].includes(action) && member === 0;
    const isBlinding = ({ action }) => ['kill-operator', 'lose-api', 'hide-kubelet'].includes(action);
    const isPlain = steps.some(isRollback) && steps.every((step) => isRollback(step) || isBlinding(step));
    if (!isPlain || !this.#isServing() || database.promotions > 0) return false;
    const { isStray, lacksReported } = database.historyOf(database.leader.data);
    const isRemembered = lacksReported && steps.every(({ action }) => action !== 'kill-operator');
    return isStray && (isRemembered || !steps.some(({ isWithinSegment }) => isWithinSegment));
  }

  /** Whether a failover waits for a successor whose volume was deleted, and which may have had the last commits. */
  #hasLostSuccessor() {
    const { record = '{}' } = this.database.object('core/configmaps', this.#lock())?.data ?? {};
    const { phase, swap } = JSON.parse(record).replacement ?? {};
    const [{ volume } = {}] = swap?.incoming.bindings ?? [];
    const volumes = [...this.scene.world.history.all('core/persistentvolumes').values()];
    return phase === 'prepared' && !volumes.some(({ metadata }) => metadata.name === volume?.name);
  }

  /** While a standby that was armed is in reach, one command has to bring the database back. */
  async #force() {
    const { scene, database, oracle } = this;
    await Promise.all(scene.lasting.splice(0));
    const isInReach = (server) =>
      !server.isHung && ![database.cutOff, database.isolated].some((nodes) => nodes.has(server.node));
    const hasStandby = [...database.servers.values()].some(
      (each) => each.name !== 'db-0' && each.data?.wasArmed && isInReach(each),
    );
    if (this.#isServing() || !hasStandby) return;
    const step = { command: 'switchover', isForced: true };
    await this.execute(step, this.callOf(step), { accept: ['lost-commits'] });
    // No standby can be promoted then, so the user dumps one and goes on with the leader.
    const standbys = [...database.servers.values()].filter(({ name }) => name !== 'db-0');
    const areAllMarked = standbys.every(({ data, volume }) => data && volume.markedAt === data.rows.length);
    if (this.#needsChoice() && (areAllMarked || this.#hasReachedStandbys())) await scene.setFailover(false);
    if (!(await scene.until(this.#isServing, OUTAGE_MS))) oracle.fail('no-way-out', this.output.at(-1));
  }

  async step(step) {
    const { scene, database, oracle } = this;
    const { command, isAlone, afterEffects, afterMs, forMs } = step;
    if (isAlone) return this.#runAlone(step);
    const isLast = step === this.steps.at(-1);
    let isCovered = false;
    let situation = {};
    const begin = () => {
      isCovered = isLast && this.#isCovered(step);
      situation = this.#situation(step);
      if (command) scene.lasting.push(this.#runBeside(step));
      else scene.begin(step);
    };
    await (afterEffects ? this.#afterEffects(afterEffects, begin) : scene.pass(afterMs).then(begin));
    const needsUser = isLast && forMs === FOR_GOOD;
    if (isCovered || needsUser) await scene.pass(OUTAGE_MS);
    isCovered &&= !this.#isBeyondProof(situation) && !this.#needsChoice();
    if (isCovered && !this.#isServing()) oracle.fail('stays-down', this.#describe());
    else if (isCovered && database.historyOf(database.leader.data).isStray)
      oracle.fail('lost-commit', 'the leader has lost its data');
    else if (needsUser) await this.#force();
  }

  settle() {
    if (this.isDamaged || this.database.wasForced) this.oracle.expect('accident');
    return super.settle();
  }

  async end() {
    const { scene, database, oracle, steps } = this;
    await this.#untilFaultsEnd();
    const isOver = () => !this.#isUnnoticed() && (this.#needsChoice() || this.#whyUnsettled() === null);
    if (this.isDamaged) await scene.until(isOver, OUTAGE_MS);
    if (this.#isUnnoticed()) oracle.fail('lost-commit', 'the leader serves on an older volume beside its standbys');
    if (this.#needsChoice() || this.#hasLostSuccessor()) await scene.pass(5000).then(() => this.#force());
    // The operator has to finish a promotion alone. Any other command waits for its user.
    if (this.unfinished.some(({ step }) => step.command !== 'switchover')) await this.recover();
    const isSettled = oracle.violation || (await scene.until(() => this.#whyUnsettled() === null, RECOVERY_MS));
    if (steps.every(({ action }) => HARMLESS.includes(action)) && database.promotions > 0)
      oracle.fail('needless-failover', 'the leader was replaced');
    if (!isSettled) return oracle.fail('dead-end', `${this.#whyUnsettled()}: ${this.#describe()}`);
    await this.settle();
    if (!this.isDamaged && !database.mayGoBack && scene.policy?.status?.history?.some(({ lost }) => lost))
      oracle.fail('false-loss', 'the DataPolicy reports a loss');
  }
}

export async function runFailover({ seed, setup, steps }, trace = undefined) {
  const timed = trace && ((line) => trace(`${((scene?.world?.clock.monotonic() ?? 0) / 1000).toFixed(1)} ${line}`));
  const scene = new FailoverScene();
  await Scene.start(seed, setup, timed, { nodes: NODES }, scene);
  const sequence = new Failovers(scene, steps);
  const { oracle, database } = scene;
  const play = async () => {
    await sequence.begin();
    for (const step of steps) if (!oracle.violation) await sequence.step(step);
    if (!oracle.violation) await sequence.end();
    return { outcomes: sequence.outcomes, violation: oracle.violation, promotions: database.promotions };
  };
  return scene.world.clock.settle(play()).finally(() => scene.stop());
}

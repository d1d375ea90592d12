// Runs one sequence in the simulator, and returns what happened to each command and the first violation.
import { acceptanceIn, adviceIn, backUp, commandOf } from './commands.ts';
import { runHistory } from './history/run.ts';
import { runStandbys } from './history/standby/run.ts';
import { runAsJob } from './job.ts';
import { recoverDead } from './operator.ts';
import { Process } from './process.ts';
import { Scene } from './scene.ts';
import { TROUBLES } from './surroundings.ts';
import { askWhy } from './why.ts';

const SETTLE_MS = 45_000;
const PAUSE_MS = 60_000;
const RECOVERY_RUNS = 8;
export const CAUSES = { restore: 'restore', overwrite: 'restore', use: 'use' };
/** After this long without an answer, a command's journal counts as abandoned. */
export const SILENCE_MS = 13_000;
const WATCH_MS = 20_000;
/** A user kills a command that has run for this long. */
const PATIENCE_MS = 12 * 60_000;
/** The actions after which a member may rightly start without some writes. */
const HARMFUL = ['reinstall', 'delete-claim', 'come-back-empty'];
const LOSES_MEMORY = ['volatile-data', 'dropped-files', 'side-effects'];

export function troubleOf({ fault }) {
  if (fault === undefined) return undefined;
  return fault.kind === 'hang' ? `hung-${fault.place}` : (fault.action ?? fault.kind);
}

/** Whether a command that meets this fault still has the API server, its lock and its objects to itself. */
const leavesControl = (fault) => fault === undefined || fault.kind === 'hang' || TROUBLES.includes(fault.action);

export class Sequence {
  outcomes = [];
  /** The commands that were killed or failed, and have not completed since. */
  unfinished = [];
  output = [];

  constructor(scene) {
    Object.assign(this, { scene, oracle: scene.oracle, database: scene.database });
  }

  async act(step) {
    if (step.action === 'back-up')
      return void (await new Process(this.scene, { command: 'backup' }).run(backUp(this.scene)));
    const deletesClaims = this.scene.setup.deletesClaims && ['delete-set', 'scale'].includes(step.action);
    // If a follower is cut off, it may take over with older data when the user restarts the leader.
    const isFragile = this.database.serving !== undefined && this.database.whyNotWhole() !== null;
    // So may a lagging first member, which leads after the user has restarted them all.
    const resetsRoles = step.action === 'delete-set' && this.scene.setup.lags && this.database.leaderName !== 'db-0';
    if (HARMFUL.includes(step.action) || deletesClaims || isFragile || resetsRoles) this.oracle.expect('accident');
    await this.scene.act(step);
  }

  /** Returns what happens after each write of a command with this fault. `beside` collects work that runs meanwhile. */
  injector(fault, step, call, beside) {
    let matches = 0;
    return async (count, process, write) => {
      // A written-down sequence names the write, so that it does not depend on the number of writes before it.
      const isNamed =
        fault?.after !== undefined && new RegExp(fault.after).test(write) && ++matches === (fault.nth ?? 1);
      if (count !== fault?.at && !isNamed) return;
      this.scene.trace?.(`fault: ${JSON.stringify(fault)}`);
      if (fault.kind === 'kill') process.kill();
      if (fault.powersOff) await this.scene.pass(3000).then(() => this.act({ action: 'power-off', pick: 0 }));
      if (fault.kind === 'interrupt') process.interrupt();
      if (fault.kind === 'evict-helpers') beside.push(this.scene.evictHelpers(fault.afterMs));
      if (fault.kind === 'hang') process.hang = fault;
      if (fault.kind === 'deny') process.denied = fault.permission;
      if (fault.kind === 'lose-response') throw Object.assign(new Error('connection reset'), { code: 'ECONNRESET' });
      // A release takes effect with its first deletion. No command can foresee a loss that comes after that.
      const isTooLate = step.command === 'release' && [...this.scene.deletedClaims.values()].includes(process);
      if (fault.kind === 'action' && !(isTooLate && HARMFUL.includes(fault.action))) {
        beside.push(this.act(fault));
        // A real command is slower than the model's, so let the action take some effect first.
        await (fault.action === 'start-briefly' ? beside[0] : this.scene.pass(fault.pick * 1000));
      }
      if (fault.kind === 'rival') beside.push(this.command(fault.rival));
      if (fault.kind === 'pause') {
        const resume = process.pause();
        const again = this.execute({ ...step, fault: { kind: 'kill', at: fault.rivalKilledAt } }, call);
        beside.push(again, Promise.race([again, this.scene.pass(PAUSE_MS)]).then(resume));
      }
    };
  }

  /** Why the database is `down`, and why a member is `apart`. Each is null if that is not so. */
  #condition(isExcused = undefined) {
    return { down: this.database.whyDown(), apart: this.database.whyNotWhole(isExcused) };
  }

  /** Runs a process, and judges how long it keeps a member down. */
  async watched(process, operation, isJudged) {
    const { scene, oracle } = this;
    const { clock } = scene.world;
    const { command } = process.step;
    // Read replicas cannot get the restored data from a primary without power, and must not serve the former data.
    // A command that ends then must say that it leaves them stopped.
    const keepsDown = (isSaid = true) =>
      isJudged && !process.hasWiped && scene.isMemberHeld({ excusesReaders: isSaid && scene.isPrimaryPoweredOff });
    let [timer, ranMs, forMs] = [undefined, 0, 0];
    const watch = () => {
      timer = clock.setTimer(WATCH_MS, () => {
        if (!process.isPaused) ranMs += WATCH_MS;
        forMs = keepsDown() ? forMs + WATCH_MS : 0;
        oracle.keepsDown(command, { forMs });
        if (oracle.violation || ranMs > PATIENCE_MS) process.kill();
        else watch();
      });
    };
    watch();
    const outcome = await process.run(operation);
    timer.cancel();
    oracle.interrupted(command, {
      tookMs: clock.now() - process.interruptedAt,
      withinMs: process.step.fault?.withinMs,
    });
    if (outcome.status === 'failed' && keepsDown(process.codes.includes('ReplicasStayStopped')))
      oracle.keepsDown(command, { hasEnded: true });
    return outcome;
  }

  #judgeSuccess(command, result, before, harms = []) {
    const { database, oracle } = this;
    // A replica may take hours to copy its leader. One that is not serving yet may be left to itself, with a warning.
    const isNamed = (member) =>
      !database.servers.get(member)?.data &&
      result.warnings.some((each) => each.includes(member.replace(/(?<=read)-\d/, '')));
    const areReadersBusy = database.object('core/configmaps', 'perdure-restore-db-read') !== null;
    // A harm gives the exit status 2, which is no success.
    const isReported = (member) => harms.some(({ message }) => message.startsWith(`${member} `));
    const after = this.#condition((member) => areReadersBusy || isNamed(member) || isReported(member));
    oracle.succeeded(command, { cause: CAUSES[command], before, after });
    if (result.restarts?.length > 0) oracle.restarted(command, database.serving?.data.rows);
  }

  async #judgeUndisturbed({ command, pick }, status) {
    const { scene, database, oracle } = this;
    if (CAUSES[command] === 'restore') oracle.restored(command, { hadStaleReader: database.hasStaleReader });
    // The user chose the password that keeps the server from starting, and the volumes that may be out of step.
    if (status !== 'failed' || command === 'use' || (command === 'rotate' && pick === 0)) return;
    await scene.until(() => database.whyNotWhole() === null, SETTLE_MS);
    oracle.failedByItself(command, this.#condition());
  }

  /** If the data of an unfinished restore serves, returns a function that judges a failure of the next restore. */
  #beforeRerun(command, { down }) {
    const { database, oracle } = this;
    const isRerun = command === 'restore' && this.unfinished.at(-1)?.step.command === command;
    if (!isRerun || down !== null || database.serving.data.beganInCommand) return undefined;
    const firstVolume = () => database.object('core/persistentvolumeclaims', 'data-db-0')?.spec.volumeName;
    const inService = firstVolume();
    const older = [...database.volumes.keys()].filter((key) => key !== inService);
    return () => oracle.rerunFailed(command, { hasGoneBack: older.includes(firstVolume()) });
  }

  async execute(step, call, options = {}) {
    const { scene, oracle, database } = this;
    const { command, fault } = step;
    scene.trace?.(`${command} (${step.pick}) ${JSON.stringify(options)}`);
    const { troubles } = scene.surroundings;
    oracle.circumstances = { command, troubles: [...troubles, troubleOf(step)].filter(Boolean) };
    const stopping = (servers) => (servers.some(database.isStopping) ? 'a member is stopping' : null);
    const before = this.#condition();
    before.down ??= stopping([database.leader]);
    before.apart ??= stopping([...database.servers.values()]);
    // Any command finishes an interrupted one first, with the harm that the user has accepted for it.
    if (this.unfinished.some(({ accept }) => accept?.includes('broken-connections')))
      for (const field of ['down', 'apart']) before[field] ??= 'clients are about to be cut off';
    const beside = [];
    database.isDisturbed ||= fault !== undefined || before.down !== null;
    const process = new Process(scene, step, this.injector(fault, step, call, beside));
    process.acceptsRisks = Object.keys(options).length > 0;
    process.mayOverwrite = [step, ...this.unfinished.map((each) => each.step)].some(
      (each) => each.command === 'overwrite',
    );
    process.denied = fault?.kind === 'deny' && fault.at === 0 ? fault.permission : null;
    database.acceptsLoss = options.accept?.some((id) => LOSES_MEMORY.includes(id));
    if (options.accept?.includes('data-loss')) oracle.lossEnded();
    database.hasStaleReader = false;
    const isAlone = !this.isCrowded && !scene.isUserDeleting && this.unfinished.length === 0;
    const judgeFailure = this.#beforeRerun(command, before);
    const { status, result } = await this.watched(
      process,
      call(options),
      isAlone && leavesControl(fault) && !scene.isMemberHeld(),
    );
    scene.trace?.(`=> ${status}`);
    if (status === 'failed' && beside.length === 0 && !this.isCrowded) judgeFailure?.();
    if (status !== 'refused' && command in CAUSES) oracle.expect(CAUSES[command]);
    if (command in CAUSES && options.accept?.includes('broken-connections')) await scene.followLabels();
    const isSuccess = status === 'completed' && !process.isLockedOut;
    if (isSuccess && command !== 'release' && beside.length === 0 && !this.isCrowded)
      this.#judgeSuccess(command, result, before, process.harms);
    const hasDeadNode = troubles.includes('power-off') || troubles.includes('reboot');
    if (isAlone && fault === undefined && !hasDeadNode && !process.acceptsRisks && before.apart === null)
      await this.#judgeUndisturbed(step, status);
    // Once the user has chosen other data, and it has begun to serve, the loss is theirs.
    const isReplaced =
      command in CAUSES &&
      status !== 'refused' &&
      (status === 'completed' || CAUSES[command] === 'restore' || process.hasSwapped);
    if (isReplaced) oracle.lossEnded();
    const hasStray = [...database.volumes.values()].some(({ data }) => data?.beganInCommand);
    oracle.warned(process.codes, { hasStray, mayReportLoss: !isReplaced });
    // A release that has waited for this command is judged by what the command left in service.
    if (status === 'completed' && command in CAUSES && fault?.rival?.command === 'release' && database.serving)
      oracle.serves(database.serving.data.rows);
    await Promise.all(beside);
    if (status === 'killed' || status === 'failed' || process.hasLock || fault?.kind === 'lose-response')
      this.unfinished.push({ step: { ...step, fault: undefined }, call, accept: options.accept });
    this.output.push(...process.output);
    return { status, process };
  }

  callOf(step) {
    return commandOf(step, this.scene);
  }

  async command(step, call = this.callOf(step)) {
    if (call === null) return { status: 'skipped' };
    let outcome = await this.execute(step, call);
    let options = {};
    for (let tries = 0; step.insists && outcome.status === 'refused' && tries < 3; tries++) {
      const offered = acceptanceIn(outcome.process.output.at(-1) ?? '');
      if (offered === null) break;
      options = { ...options, ...offered, accept: [...(options.accept ?? []), ...offered.accept] };
      outcome = await this.execute(step, call, options);
    }
    return outcome;
  }

  async settle() {
    const { scene, database, oracle } = this;
    await scene.pass(3000);
    await scene.until(() => database.whyNotWhole() === null, database.serving ? 10_000 : SETTLE_MS);
    // An unfinished restore or swap may still change the data, in a later command that completes it.
    const pending = this.unfinished.flatMap(({ step }) => CAUSES[step.command] ?? []);
    database.isUnguarded &&= Boolean(database.object('core/configmaps', 'perdure-change-db'));
    if (database.serving && !database.isUnguarded) oracle.serves(database.serving.data.rows);
    for (const cause of pending) oracle.expect(cause);
    if (database.serving && database.whyNotWhole() === null) scene.isUserDeleting = false;
  }

  #isUndisturbed() {
    const { scene, database } = this;
    const hasTrouble = scene.surroundings.troubles.length > 0 || scene.isUserDeleting;
    return !hasTrouble && this.unfinished.length === 0 && database.whyNotWhole() === null;
  }

  /** Lets the operator recover a command that has died for good. */
  async #operate({ command, pick, fault }, isJudged) {
    const { scene, oracle, database } = this;
    await scene.pass(SILENCE_MS);
    scene.trace?.('the operator recovers');
    const process = new Process(scene, { command, pick });
    const { result } = await this.watched(process, recoverDead('db'), false);
    if (command === 'use' && process.hasSwapped) oracle.lossEnded();
    const hasStray = [...database.volumes.values()].some(({ data }) => data?.beganInCommand);
    oracle.warned(process.codes, { hasStray, mayReportLoss: !(command in CAUSES) });
    this.output.push(...process.output);
    if (!isJudged || fault.powersOff || result?.needsUser) return;
    // Until a restore has started its primary, the read replicas have nothing to copy.
    const isBack = () => !scene.isMemberHeld({ excusesReaders: command in CAUSES });
    oracle.abandoned(command, { isHeld: !(await scene.until(isBack, 45_000)) });
  }

  async #commandStep(step) {
    const { scene, oracle } = this;
    const { command, fault } = step;
    const hasApplied = fault === undefined && this.unfinished.length === 0 && (await scene.whyRejected()) === null;
    const wasUndisturbed = this.#isUndisturbed();
    this.isCrowded = ['rival', 'pause'].includes(fault?.kind);
    const { status, process } = await (step.inCluster ? runAsJob(this, step) : this.command(step));
    this.isCrowded = false;
    this.outcomes.push({ command, status });
    if (step.mustComplete) oracle.recovered({ obstacle: status !== 'completed' && `${command} was ${status}` });
    if (status === 'completed' && hasApplied)
      oracle.reapplied(command, { rejection: await scene.whyRejected(), codes: process.codes });
    if (status !== 'killed') return;
    if (fault?.next !== undefined) await this.act(fault.next);
    if (fault?.diesForGood) await this.#operate(step, wasUndisturbed && fault.next === undefined);
    await scene.pass(fault?.followsWhy ? SILENCE_MS : 0);
    const advice = await askWhy(scene);
    if (fault?.followsWhy && advice !== undefined) await this.command(advice.step, advice.call);
  }

  async step(step) {
    await (step.action === undefined ? this.#commandStep(step) : this.act(step));
    await this.settle();
    this.database.isDisturbed = this.unfinished.length > 0;
  }

  /** Once faults stop, running the unfinished commands again and following their advice must bring the database back. */
  async recover() {
    const { scene, database, oracle } = this;
    scene.trace?.('faults stop');
    const whyUnfinished = () => {
      const lock = [...scene.locks.keys()].find((name) => database.object('core/configmaps', name));
      const areReadersStopped =
        scene.setup.hasReaders && !database.object('apps/statefulsets', 'db-read')?.spec.replicas;
      return lock ? `${lock} blocks later commands` : areReadersStopped ? 'the read replicas are stopped' : null;
    };
    const isBack = () => database.whyDown() === null;
    const tried = [];
    const again = this.unfinished.toReversed();
    for (let runs = 0; runs < RECOVERY_RUNS && !oracle.violation; runs++) {
      await scene.heal(/claim \S+ is being deleted/.test(this.output.at(-1)));
      const isServing = await scene.until(isBack, SETTLE_MS);
      if (isServing && whyUnfinished() === null) break;
      // A user who has followed one kind of advice twice tries something else.
      const isWorthTrying = ({ at, step }) =>
        !tried.some((each) => each.at === at) &&
        tried.filter((each) => each.at && each.step.command === step.command).length < 2;
      const advice = adviceIn(this.output, scene).find(isWorthTrying);
      const next =
        (runs === 0 ? await askWhy(scene) : undefined) ??
        (runs <= 1 || isServing ? (again.shift() ?? advice) : (advice ?? again.shift())) ??
        this.unfinished.at(-1);
      if (next === undefined) break;
      tried.push(next);
      await this.command({ ...next.step, insists: next.step.command !== 'release' }, next.call);
      await this.settle();
    }
    if (!isBack()) await scene.heal();
    await scene.until(isBack, 6 * SETTLE_MS);
    oracle.recovered({ obstacle: database.whyDown() ?? whyUnfinished() });
    if (database.serving) oracle.serves(database.serving.data.rows);
  }
}

export async function runSequence({ seed, setup, steps }, trace = undefined) {
  if (setup.hasStandby) return runStandbys({ seed, setup, steps }, trace);
  if (setup.hasLog) return runHistory({ seed, setup, steps }, trace);
  // The quota controller runs only if the controllers watch every kind, which takes time.
  const scene = await Scene.start(seed, setup, trace, { everyKind: JSON.stringify(steps).includes('fill-quota') });
  const sequence = new Sequence(scene);
  const play = async () => {
    await scene.install();
    await sequence.act({ action: 'back-up' });
    for (const step of steps) if (!scene.oracle.violation) await sequence.step(step);
    if (!scene.oracle.violation) await sequence.recover();
    return { outcomes: sequence.outcomes, violation: scene.oracle.violation };
  };
  return scene.world.clock.settle(play()).finally(() => scene.stop());
}

/** Drops steps, faults and parts of the set-up, for as long as the same rule is violated. */
export async function shrink(sequence, rule, run = runSequence) {
  const { setup, steps } = sequence;
  const simpler = [
    ...steps.map((_, at) => ({ steps: steps.toSpliced(at, 1) })).reverse(),
    ...steps.flatMap(({ fault, ...step }, at) => (fault ? { steps: steps.with(at, step) } : [])),
    ...Object.keys(setup).flatMap((key) =>
      setup[key] === true && !['hasLog', 'hasStandby', 'migrates', 'failsOver'].includes(key)
        ? { setup: { ...setup, [key]: false } }
        : [],
    ),
  ];
  for (const change of simpler) {
    const candidate = { ...sequence, ...change };
    const { violation } = await run(candidate);
    if (violation?.rule === rule) return shrink(candidate, rule, run);
  }
  return sequence;
}

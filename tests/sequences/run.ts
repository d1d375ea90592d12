// Runs one sequence in the simulator, and returns what happened to each command and the first violation.
import { acceptanceIn, adviceIn, backUp, commandOf } from './commands.ts';
import { runHistory } from './history/run.ts';
import { runAsJob } from './job.ts';
import { Process } from './process.ts';
import { Scene } from './scene.ts';

const SETTLE_MS = 45_000;
const PAUSE_MS = 60_000;
const RECOVERY_RUNS = 8;
const CAUSES = { restore: 'restore', overwrite: 'restore', use: 'use' };
const REPORTS_LOSS = /came back empty|has lost writes|came back with \d+ key/;
/** A database that started empty during a swap may lose its place to the real one, if the user is told where it is. */
const NAMES_STRAYS = /Any writes to those are kept as|are kept as \S+, because a pod may have written/;
/** The actions after which a member may rightly start without some writes. */
const HARMFUL = ['reinstall', 'delete-claim', 'come-back-empty'];
const LOSES_MEMORY = ['volatile-data', 'dropped-files', 'side-effects'];

class Sequence {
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
    if (HARMFUL.includes(step.action) || deletesClaims || isFragile) this.oracle.expect('accident');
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
      if (fault.kind === 'interrupt') process.interrupt();
      if (fault.kind === 'evict-helpers') beside.push(this.scene.evictHelpers(fault.afterMs));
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

  async execute(step, call, options = {}) {
    const { scene, oracle, database } = this;
    const { command, fault } = step;
    scene.trace?.(`${command} (${step.pick}) ${JSON.stringify(options)}`);
    const stopping = (servers) => (servers.some(database.isStopping) ? 'a member is stopping' : null);
    const wasDown = database.whyDown() ?? stopping([database.leader]);
    const wasPartial = database.whyNotWhole() ?? stopping([...database.servers.values()]);
    const beside = [];
    database.isDisturbed ||= fault !== undefined || wasDown !== null;
    const process = new Process(scene, step, this.injector(fault, step, call, beside));
    process.acceptsRisks = Object.keys(options).length > 0;
    process.mayOverwrite = [step, ...this.unfinished.map((each) => each.step)].some(
      (each) => each.command === 'overwrite',
    );
    process.denied = fault?.kind === 'deny' && fault.at === 0 ? fault.permission : null;
    database.acceptsLoss = options.accept?.some((id) => LOSES_MEMORY.includes(id)) || options.discard;
    const expectCause = () => command in CAUSES && oracle.expect(CAUSES[command]);
    if (options.accept?.includes('data-loss')) oracle.lossEnded();
    database.hasStaleReader = false;
    const { status, result } = await process.run(call(options));
    scene.trace?.(`=> ${status}`);
    if (status !== 'refused') expectCause();
    if (command in CAUSES && options.accept?.includes('broken-connections')) await scene.followLabels();
    const hasStray = [...database.volumes.values()].some(({ data }) => data?.beganInCommand);
    if (hasStray && NAMES_STRAYS.test(process.output.join())) oracle.expect('accident');
    if (status === 'completed' && command !== 'release' && beside.length === 0 && !this.isCrowded) {
      // A change must leave the database as whole as it found it. Other data must serve, with all its members.
      const mustServe = command in CAUSES || wasDown === null;
      const areReadersBusy = database.object('core/configmaps', 'perdure-restore-db-read');
      const mustBeWhole = !areReadersBusy && (CAUSES[command] === 'restore' || wasPartial === null);
      // A replica may take hours to copy its leader. One that is not serving yet may be left to itself, with a warning.
      const isNamed = (member) =>
        !database.servers.get(member)?.data &&
        result.warnings.some((each) => each.includes(member.replace(/(?<=read)-\d/, '')));
      const why = (mustServe && database.whyDown()) || (mustBeWhole && database.whyNotWhole(isNamed));
      if (why) oracle.fail('false-success', `${command} succeeded, but ${why}`);
      if (result.restarts?.length > 0) oracle.restarted(command, database.serving?.data.rows);
    }
    // Undisturbed, a command either foresees harm and refuses, or does none.
    const isUndisturbed = fault === undefined && !process.acceptsRisks && !this.isCrowded && !scene.isUserDeleting;
    if (
      isUndisturbed &&
      wasPartial === null &&
      this.unfinished.length === 0 &&
      CAUSES[command] === 'restore' &&
      database.hasStaleReader
    )
      oracle.fail('stale-read', `during ${command}, the read replica served data that the primary no longer had`);
    if (
      status === 'failed' &&
      isUndisturbed &&
      wasPartial === null &&
      this.unfinished.length === 0 &&
      ['recreate', 'move', 'resize'].includes(command)
    )
      if (!(await scene.until(() => database.serving, SETTLE_MS)))
        oracle.fail('outage', `${command} took the database down`);
    // Once the user has chosen other data, and it has begun to serve, the loss is theirs.
    if (
      command in CAUSES &&
      status !== 'refused' &&
      (status === 'completed' || CAUSES[command] === 'restore' || process.hasSwapped)
    )
      oracle.lossEnded();
    // A release only doubts the data. That must not block changes, because the user may have reinstalled on purpose.
    else if (command !== 'release' && REPORTS_LOSS.test(process.output.join())) oracle.lossReported();
    // A release that has waited for this command is judged by what the command left in service.
    if (status === 'completed' && command in CAUSES && fault?.rival?.command === 'release' && database.serving)
      oracle.serves(database.serving.data.rows);
    await Promise.all(beside);
    const isToldToRerun = /To finish it|Run this command again/.test(process.output.join());
    if (
      status === 'killed' ||
      status === 'failed' ||
      isToldToRerun ||
      (status === 'refused' && fault?.kind === 'lose-response')
    )
      this.unfinished.push({ step: { ...step, fault: undefined }, call });
    this.output.push(...process.output);
    return { status, process };
  }

  async command(step, call = commandOf(step, this.scene)) {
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

  async step(step) {
    if (step.action !== undefined) await this.act(step);
    else {
      this.isCrowded = ['rival', 'pause'].includes(step.fault?.kind);
      const { status } = await (step.inCluster ? runAsJob(this, step) : this.command(step));
      this.isCrowded = false;
      this.outcomes.push({ command: step.command, status });
      if (step.mustComplete && status !== 'completed') this.oracle.fail('dead-end', `${step.command} was ${status}`);
      if (status === 'killed' && step.fault.next !== undefined) await this.act(step.fault.next);
    }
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
        (runs === 0 || isServing ? (again.shift() ?? advice) : (advice ?? again.shift())) ?? this.unfinished.at(-1);
      if (next === undefined) break;
      tried.push(next);
      await this.command({ ...next.step, insists: next.step.command !== 'release' }, next.call);
      await this.settle();
    }
    if (!isBack()) await scene.heal();
    await scene.until(isBack, 6 * SETTLE_MS);
    const why = database.whyDown() ?? whyUnfinished();
    if (why !== null) oracle.fail('dead-end', why);
    else oracle.serves(database.serving.data.rows);
  }
}

export async function runSequence({ seed, setup, steps }, trace = undefined) {
  if (setup.hasLog) return runHistory({ seed, setup, steps }, trace);
  const scene = await Scene.start(seed, setup, trace);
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
export async function shrink(sequence, rule) {
  const { setup, steps } = sequence;
  const simpler = [
    ...steps.map((_, at) => ({ steps: steps.toSpliced(at, 1) })).reverse(),
    ...steps.flatMap(({ fault, ...step }, at) => (fault ? { steps: steps.with(at, step) } : [])),
    ...[
      'hasPolicy',
      'hasReaders',
      'deletesClaims',
      'elects',
      'savesSlowly',
      'namesClaim',
      'dropsSignal',
      'omitsData',
      'isCramped',
    ].flatMap((key) => (setup[key] ? { setup: { ...setup, [key]: false } } : [])),
  ];
  for (const change of simpler) {
    const candidate = { ...sequence, ...change };
    if ((await runSequence(candidate)).violation?.rule === rule) return shrink(candidate, rule);
  }
  return sequence;
}

// The commands that create a standby or move the lead, and what must hold after each.
import { backupsIn } from '../../../../src/operations/backup/catalog.ts';
import { byHistory } from '../../../../src/operations/backup/history/histories.ts';
import { followStandby } from '../../../../src/operations/backup/standby/follow.ts';
import { STANDBYS } from '../../../../src/operations/base/standby.ts';
import { recover } from '../../../../src/operations/protect/recover.ts';
import { createStandby } from '../../../../src/operations/protect/standby/create.ts';
import { cutOver } from '../../../../src/operations/protect/standby/cut-over.ts';
import { namesIn } from '../store.ts';
import { runCommand } from './command.ts';
import { backUp, follow, hasPiece, isFit, SUBJECT, shipLog } from './jobs.ts';
import { ADDRESS } from './store.ts';

/** Here `recover` and `cutOver` have shipped the new leader's log once, and would go on to run `protect`. */
const SERVES = 'members';
const LOCK_MS = 20_000;
const RIVALRY_MS = 15 * 60_000;
/** How much earlier the first of two promotions begins. */
const HEAD_STARTS_MS = [0, 0, 0, 10, 100, 1000, 4000];
const START_MS = 60_000;
const OVERDUE_MS = 100_000;
const UNNOTICED_MS = 8000;
const APPLIES_CHART = 1;

export async function addStandby(sequence, cluster) {
  const { keyFile } = cluster;
  const call = (store, context) =>
    createStandby({ backup: { store, name: 'db' }, keyFile, credentialsSecret: 'store' }, context);
  const outcome = await runCommand(sequence, [cluster], { command: 'standby' }, call, { endsAt: 'load' });
  if (!sequence.setup.ignoresConditions) return outcome;
  sequence.oracle.unsafeStore('restore --standby', { isAccepted: outcome.status === 'completed' });
  // A Standby can also come from Git.
  const spec = {
    store: ADDRESS,
    serviceAccountName: 'default',
    credentialsSecret: 'store',
    ...(keyFile && { encryptionKey: { secret: 'key' } }),
  };
  await cluster.declare(STANDBYS, 'Standby', spec);
  return outcome;
}

/** With the fault `sync`, a GitOps controller acts in each cluster after one write, or after every write from there on. */
function syncing(sequence, clusters, { fault, pick }) {
  let isDone = fault?.kind !== 'sync';
  return async (hasStruck) => {
    if (!hasStruck || isDone) return;
    isDone = pick % 4 < 2;
    for (const each of clusters) await sequence.syncIn(each, pick);
  };
}

/** Does what is left of `protect`. Its first backup may be late. */
async function tookLead(sequence, cluster, { command, pick }) {
  const { database } = cluster;
  sequence.oracle.unsafeStore(command, { isAccepted: sequence.setup.ignoresConditions });
  sequence.oracle.leads(command, cluster.name, {
    takesWrites: database.takesWrites,
    password: database.serving?.data.password,
    secret: database.secret(),
  });
  Object.assign(cluster, { fitSince: undefined, fork: undefined });
  await cluster.protect();
  if (pick % 3 !== 0) await backUp(sequence, cluster);
}

function promoteOnce(sequence, cluster, step, sourceIsGone, accept = []) {
  const options = { keyFile: cluster.keyFile, sourceIsGone, accept };
  const call = (store, context) => recover({ ...options, backup: { store, name: 'db' } }, context);
  return runCommand(sequence, [cluster], step, call, { endsAt: SERVES, onWrite: syncing(sequence, [cluster], step) });
}

/** Runs `work`. A standby that starts meanwhile replaces `source`, which learns of that only from the store. */
async function replacing(sequence, source, { shipped }, work) {
  const { clients, oracle } = sequence;
  clients.onStart = (cluster, rows) => {
    if (cluster === source || cluster === sequence.leader) return;
    oracle.promoted(cluster.name, rows, { shipped: shipped(cluster) });
    const last = oracle.states.findLast(({ workload }) => workload === sequence.workload);
    Object.assign(source, { isReplaced: true, fork: last.rows.filter((row) => !rows.includes(row)) });
    sequence.disturb();
    sequence.leader = cluster;
  };
  return work().finally(() => {
    clients.onStart = undefined;
  });
}

/** The schedule of a source that is still running ships its log every minute. */
async function besideSchedule(sequence, source, running) {
  const hasEnded = settles(running);
  while (!(await source.until(hasEnded, 60_000)))
    if (!source.isLost && source.database.takesWrites) await shipLog(sequence, source);
  return running;
}

/** Without this evidence a source's silence proves nothing, and the manual requires `--source-is-gone`. */
const showsShipping = (sequence) => hasPiece(sequence) && sequence.backedUpAt - sequence.shipped.time < OVERDUE_MS;

/** Promotes the standbys in `targets` at about the same time. */
export async function promote(sequence, targets, step) {
  const { leader: source, oracle, setup } = sequence;
  const { command, pick } = step;
  const sourceIsGone = source.isLost ? pick % 4 > 0 || !showsShipping(sequence) : pick % 4 === 0;
  const fit = targets.filter((each) => isFit(sequence, each));
  const { rows } = sequence.shipped;
  const mayBeRival = sequence.clock.now() - sequence.movedAt < RIVALRY_MS;
  // A user who knows of the last move says so, but two who promote at once do not know of each other.
  const knowsOfMove = mayBeRival && targets.length === 1;
  const accept = [
    ...(pick % 2 && fit.length < targets.length ? ['other-data'] : []),
    ...(knowsOfMove ? ['lost-commits'] : []),
  ];
  const run = async (cluster, index) => {
    await cluster.pass(index * HEAD_STARTS_MS[pick % HEAD_STARTS_MS.length]);
    const outcome = await promoteOnce(sequence, cluster, index ? { command } : step, sourceIsGone, accept);
    if (!outcome.hasStruck || outcome.status === 'completed') return outcome;
    if (pick % 5 < 2) await cluster.pass(LOCK_MS).then(() => follow(sequence, cluster));
    const again = await promoteOnce(sequence, cluster, { command }, sourceIsGone, accept);
    return { ...again, first: outcome };
  };
  const outcomes = await replacing(sequence, source, { shipped: (each) => (fit.includes(each) ? rows : []) }, () =>
    besideSchedule(sequence, source, Promise.all(targets.map(run))),
  );
  const { leader } = sequence;
  for (const each of targets) each.fitSince = undefined;
  for (const [index, { status }] of outcomes.entries())
    if (status === 'completed' || targets[index] === leader) await tookLead(sequence, targets[index], step);
  if (!source.isLost && !sourceIsGone && leader !== source) oracle.oneWriter([source.name, leader.name]);
  if (leader !== source) sequence.movedAt = sequence.clock.now();
  else if (source.isLost && fit.length === targets.length && !setup.ignoresConditions && mayBeRival === knowsOfMove)
    oracle.mustWork(command, outcomes[0]);
  return outcomes[0].first ?? outcomes[0];
}

/** The Jobs of both Standbys run, and the operators act on what they report. */
async function leaveToOperators(sequence, clusters) {
  await clusters[0].pass(LOCK_MS);
  for (const _ of ['first', 'second']) {
    for (const each of clusters) if (await each.standby()) await follow(sequence, each);
    await clusters[0].until(() => sequence.clients.writers.length > 0, START_MS / 2);
  }
}

/** Starts the Job of the source's Standby shortly after the other side's claim, while that is still opening its log. */
function eagerJob(sequence, source, { fault, pick }) {
  const claims = () => namesIn(sequence.store, /^takeover\..*\.claim\//).length;
  const [before, loads] = [claims(), source.containers.loads];
  const call = (store, context) => followStandby({ ...SUBJECT, store, keyFile: source.keyFile }, context);
  let running: Promise<unknown> | undefined;
  return {
    onWrite() {
      if (fault !== undefined || pick % 2 === 1 || claims() === before) return;
      running ??= runCommand(sequence, [source], { command: 'follow' }, call, { listMs: 1 + pick / 8 });
    },
    async loads() {
      if (running !== undefined) await source.until(settles(running), START_MS);
      return source.containers.loads - loads;
    },
  };
}

function settles(promise) {
  let hasSettled = false;
  promise.finally(() => {
    hasSettled = true;
  });
  return () => hasSettled;
}

/** Before anyone notices that a cut-over has died, a GitOps controller applies the chart, and the schedule runs. */
async function syncAndShip(sequence, source) {
  const histories = async () => byHistory((await backupsIn(sequence.store)).map(({ backup }) => backup)).length;
  // A database that has no backup yet rightly begins a history.
  const hasLog = hasPiece(sequence);
  const before = await histories();
  await sequence.syncIn(source, APPLIES_CHART);
  if (await source.until(() => source.database.takesWrites, UNNOTICED_MS)) await shipLog(sequence, source);
  if (hasLog) sequence.oracle.keptHistory({ before, after: await histories() });
}

/** After a fault, `step.next` is what happens first: a rerun, the operators, or a promotion beside the source's Job. */
export async function cutOverTo(sequence, target, step) {
  const { leader: source, oracle, clients, setup } = sequence;
  const { command, next, pick } = step;
  const sides = [source, target];
  const mustWork = isFit(sequence, target) && !setup.ignoresConditions;
  const [rowsBefore, lastRow, loads] = [
    [...source.database.serving.data.rows],
    clients.lastRow,
    target.containers.loads,
  ];
  const job = eagerJob(sequence, source, step);
  const attempt = (each) => {
    const sync = syncing(sequence, sides, each);
    return runCommand(sequence, sides, each, (store, from, to) => cutOver({ ...SUBJECT, store }, from, to), {
      endsAt: SERVES,
      onWrite: (hasStruck) => sync(hasStruck).then(job.onWrite),
    });
  };
  const first = await attempt(step);
  const loadsOfSource = await job.loads();
  if (mustWork && !sequence.isDisturbed) oracle.keptUp(source.name, { loads: loadsOfSource });
  let last = first;
  if (first.hasStruck) target.fitSince = undefined;
  if (first.hasStruck && (first.status !== 'completed' || step.fault.kind !== 'sync')) {
    if (step.fault.kind === 'kill' && pick % 3 === 0) await syncAndShip(sequence, source);
    if (next === 'promote') {
      await source.pass(LOCK_MS);
      const race = async () => {
        const undo = source.pass((pick % 12) * 500).then(() => leaveToOperators(sequence, [source]));
        return (await Promise.all([promoteOnce(sequence, target, { command: 'promote' }, true), undo]))[0];
      };
      await replacing(sequence, source, { shipped: () => [] }, race);
      if (sequence.leader === target) {
        sequence.movedAt = sequence.clock.now();
        await tookLead(sequence, target, step);
        return first;
      }
    }
    if (next === 'operator') await leaveToOperators(sequence, sides);
    if (next !== 'operator' || clients.writers[0] !== source) last = await attempt({ command });
  }
  await source.until(() => clients.writers.length > 0, START_MS);
  const [writer] = clients.writers;
  const since = Array.from({ length: clients.lastRow - lastRow }, (_, index) => lastRow + 1 + index);
  const forked = sequence.clusters.flatMap(({ fork = [] }) => fork);
  const acknowledged = [...rowsBefore, ...since.filter((row) => !forked.includes(row))];
  oracle.cutOverEnded({ acknowledged, rows: writer?.database.serving.data.rows });
  if (mustWork && !first.hasStruck) oracle.mustWork(command, first);
  if (mustWork && !first.hasStruck) oracle.keptUp(target.name, { loads: target.containers.loads - loads });
  if (writer !== target && last.status !== 'completed') return first;
  if (writer === target) oracle.mustWork(`the last ${command}`, last);
  Object.assign(sequence, { leader: target, movedAt: sequence.clock.now() });
  source.fitSince = sequence.isDisturbed ? undefined : sequence.clock.now();
  sequence.shipped = { time: sequence.clock.now(), rows: rowsBefore };
  await tookLead(sequence, target, step);
  return first;
}

// The Jobs of the schedules and the Standbys, and what must hold after each.
import { findBackup } from '../../../../src/operations/backup/restore/find.ts';
import { followStandby } from '../../../../src/operations/backup/standby/follow.ts';
import { logAfter } from '../../../../src/operations/backup/stored-log.ts';
import { NeedsBackup } from '../../../../src/operations/databases/log/method.ts';
import * as perdure from '../../../../src/operations/index.ts';
import { NAMESPACE as namespace } from '../../database.ts';
import { loadLog, replay } from '../model.ts';
import { namesIn, textOf } from '../store.ts';
import { runCommand } from './command.ts';

export const SUBJECT = { namespace, name: 'db' };
const HOLD_MS = 90_000;
const MAX_DATA_AGE_MS = 5 * 60_000;
/** A standby takes a backup that is much newer than the log as a sign that the log is broken. */
const SHIPPING_MS = 140_000;
/** A marker lasts a day, and is renewed every hour. */
const ALIVE_MS = 23 * 3_600_000;

function causesOf(error) {
  return error ? [error, ...causesOf(error.cause)] : [];
}

/** The rows that a restore of the latest data would have, or undefined if it would fail. */
async function restoredRows({ store, allKeys: keyFile, wasReinstalled }, cluster) {
  // A cluster that has led prefers its own history to a new installation. A standby follows what any other would restore.
  const context = wasReinstalled ? undefined : cluster.world;
  try {
    const { stored } = await findBackup({ backup: { store, name: 'db' }, namespace, keyFile }, context);
    const data = JSON.parse(await textOf(stored));
    for (const piece of await logAfter(stored, keyFile)) loadLog(data, await textOf(piece));
    replay(data);
    return data.rows;
  } catch ({ message }) {
    cluster.trace?.(`  a restore would fail: ${message}`);
    return undefined;
  }
}

async function runTask(sequence, cluster, step, operation, more = {}) {
  const options = { ...SUBJECT, keyFile: cluster.keyFile, ...more };
  const outcome = await runCommand(sequence, [cluster], step, (store, context) =>
    operation({ ...options, store }, context),
  );
  const replaced = causesOf(outcome.error).find((each) => each.replaced)?.replaced;
  if (replaced || outcome.status === 'completed') await cluster.reportReplaced(replaced);
  return outcome;
}

export const hasPiece = ({ store, workload }) => namesIn(store, /^log\./).some((name) => name.includes(workload));

export async function backUp(sequence, cluster, step = { command: 'backup' }, keep = 2) {
  const began = sequence.clock.now();
  // Without a piece to continue, the log begins again at this backup, and so does not reach a standby at an earlier one.
  if (cluster === sequence.leader && !hasPiece(sequence))
    for (const each of sequence.clusters) each.fitSince = undefined;
  const rules = { owner: 'schedule/db', keep, withSecrets: true };
  const outcome = await runTask(sequence, cluster, step, perdure.backup, rules);
  if (cluster === sequence.leader) sequence.backedUpAt = began;
  return outcome;
}

/** As in a schedule, a run that asks for a backup gets one. */
export async function shipLog(sequence, cluster, step = { command: 'log' }) {
  const [time, rows] = [sequence.clock.now(), [...cluster.database.serving.data.rows]];
  const outcome = await runTask(sequence, cluster, step, perdure.backupLog);
  if (outcome.status === 'completed' && cluster === sequence.leader) sequence.shipped = { time, rows };
  if (causesOf(outcome.error).some((each) => each instanceof NeedsBackup)) {
    sequence.disturb();
    await backUp(sequence, cluster);
  }
  if (cluster.isReplaced && !outcome.hasStruck) {
    await cluster.until(() => cluster.claims.some(({ spec }) => spec.volumeMode === 'Block'), HOLD_MS);
    sequence.oracle.sawClaim(cluster.name, { takesWrites: cluster.database.takesWrites });
    cluster.isReplaced = false;
    await cluster.until(() => !cluster.database.object('core/configmaps', 'perdure-restore-db'), HOLD_MS);
  }
  return outcome;
}

/** Whether the standby in this cluster has no reason to stop following. */
export function isFit({ clock, backedUpAt, shipped }, { fitSince }) {
  return clock.now() - fitSince < ALIVE_MS && backedUpAt - shipped.time < SHIPPING_MS;
}

async function judgeData(sequence, cluster, { copy }) {
  const { uid: workload, holdsUntil, entry } = copy.position;
  const endsWith = entry.startsWith('log.') ? 'piece' : 'backup';
  const rows = cluster.rowsOn(cluster.claims.find(({ metadata }) => metadata.name === copy.claims.data)) ?? [];
  const restored = await restoredRows(sequence, cluster);
  sequence.oracle.follows(cluster.name, rows, { workload, holdsUntil: Date.parse(holdsUntil), endsWith, restored });
}

export async function follow(sequence, cluster, step = { command: 'follow' }) {
  const { oracle, clock } = sequence;
  const { name, containers, keyFile } = cluster;
  const [before, loads, wasFit] = [await cluster.record(), containers.loads, isFit(sequence, cluster)];
  const hadData = before?.phase === 'following' && before.copy !== undefined;
  const onWrite = () => hadData && oracle.keepsData(name, cluster.copies({ ofStandby: true }));
  const call = (store, context) => followStandby({ ...SUBJECT, store, keyFile }, context);
  const outcome = await runCommand(sequence, [cluster], step, call, { onWrite });
  const { result, failure, hasStruck } = outcome;
  const record = await cluster.record();
  const job = result ? { is: 'succeeded', report: result } : { is: 'failed', report: { error: failure } };
  const isCurrent = await cluster.reportRun(job);
  cluster.trace?.(`  ${isCurrent ? 'current' : 'not current'}: ${result?.text ?? failure}`);
  const hasRun = result?.holdsUntil !== undefined;
  if (isCurrent)
    oracle.calledCurrent(name, {
      ageMs: clock.now() - Date.parse(record.copy?.position.holdsUntil) - 1000,
      limitMs: MAX_DATA_AGE_MS,
    });
  if (hasRun && record.obstacle === undefined) await judgeData(sequence, cluster, record);
  if (wasFit)
    oracle.keptUp(name, {
      loads: containers.loads - loads,
      obstacle: !hasStruck && (failure ?? record.obstacle?.message),
    });
  // Three failures in a row are a reason to load it again.
  if (record?.copy?.failures >= 2 || (!wasFit && !hasRun)) cluster.fitSince = undefined;
  const hasAdvanced = record?.copy?.position.entry !== before?.copy?.position.entry;
  if (hasRun && (record.obstacle || sequence.isDisturbed)) cluster.fitSince = undefined;
  else if (hasRun && hasAdvanced) cluster.fitSince = clock.now();
  return { ...outcome, isCurrent };
}

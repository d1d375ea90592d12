import { listed, shortened } from '../../base/text.ts';
import { databaseOf } from '../../databases/log/span.ts';
import { containerFor } from '../../members/index.ts';
import { surveyOf } from '../../workload/survey.ts';
import { type Member, rowsOf } from '../../workload/transfer/member.ts';
import { CommandFailed } from '../../workload/transfer/transfer.ts';
import type { Backup, Contents, Counted } from '../format.ts';
import { isPartner } from '../joint.ts';
import { whyNoContents } from '../old-formats.ts';
import { outcomeOfError } from '../proof/check-errors.ts';
import { allowingDeletions, compareContents, compareReadings, countedIn, type Outcome } from '../proof/contents.ts';
import { DURABLE_WRITE, outcomeOfWrite, outcomeWithoutWrite } from '../proof/durable-write.ts';
import type { Check } from '../proof/evidence.ts';
import { reportDroppedRows, reportLaterRows, reportUntestedRows } from '../volatile-rows.ts';
import { CheckFailed } from './check-failed.ts';
import { restoreAccess } from './driver.ts';
import { loaderOf, locationsOf } from './load.ts';
import { protectReplaced } from './record.ts';
import type { DatabaseRun, Query } from './run.ts';
import { restoredMember } from './start.ts';

export type { Check };

/** The check that compares the replayed data with the source. */
export const LOG_CONTENTS = 'log-contents';

/** The piece at whose end the replay stops, if the source was measured there. */
export function measuredIn({ pieces, at, journal }: DatabaseRun): Backup['status'] | undefined {
  // A resumed restore may find more pieces than it has replayed.
  const status = pieces[journal.state.logPieces - 1]?.backup.status;
  return at === undefined && (status?.contents?.objects ?? status?.contents?.read) ? status : undefined;
}

/** Outside a test, data that differs is reported but not withheld, because there may be nothing better. */
export function ofLog({ target }: DatabaseRun, outcome: Outcome): Outcome {
  if (outcome.result === 'passed' && target.commands.log?.isVerbatim === false)
    return { ...outcome, detail: `${outcome.detail}; definitions, accounts and sequences are not compared` };
  return outcome.result === 'failed' && target.mode.servesClients
    ? { ...outcome, result: 'unknown', incomplete: true }
    : outcome;
}

const passed = (detail: string): Outcome => ({ result: 'passed', detail });
const failed = (detail: string): Outcome => ({ result: 'failed', detail });
const skipped = (detail: string): Outcome => ({ result: 'skipped', detail });

/**
 * Runs one check. `judge` decides what it means if a command fails. A broken connection is never a failed check,
 * because it says nothing about the data.
 */
async function check(
  { context, found }: DatabaseRun,
  name: string,
  proves: Check['proves'],
  work: () => Promise<Outcome>,
  judge = outcomeOfError,
) {
  context.report({ kind: 'waiting', reason: `running check ${name}` });
  const outcome = await work().catch((error: unknown) => {
    if (error instanceof CommandFailed) return judge(error.message);
    throw error;
  });
  found.checks.push({ name, proves: outcome.compared === undefined ? proves : 'contents', ...outcome });
}

/** A test's copy serves no client, so a doubt about it harms none. */
function reportDoubt({ context, target }: DatabaseRun, doubt: string): void {
  if (target.mode.servesClients) context.harm('wrong-result', doubt);
  else context.warn('next-step', doubt);
}

function throwIfFailed({ found }: DatabaseRun): void {
  if (found.checks.some(({ result }) => result === 'failed')) throw new CheckFailed(found.checks);
}

/**
 * Runs the profile's integrity checks ("verifiers") for one stage. A verifier can report how many rows or keys the
 * restored database should have. Returns those counts.
 */
async function runVerifiers(
  run: DatabaseRun,
  stage: 'files' | 'server',
  member: Member,
): Promise<Record<string, number>> {
  const expected: Record<string, number> = {};
  const { commands } = run.target;
  const proves = stage === 'files' ? 'bytes' : commands.checksProve;
  for (const { name, command } of (commands.checks ?? []).filter((each) => each.stage === stage))
    await check(run, name, proves, async () => {
      const rows = rowsOf(await member.text(command, locationsOf(run)));
      const value = (kind: string): string | undefined => rows.find(([first]) => first === kind)?.[1];
      for (const [kind, object = '', count] of rows) if (kind === 'expect') expected[object] = Number(count);
      for (const [kind, text = ''] of rows) if (kind === 'warning') reportDoubt(run, text);
      const unchecked = rows.flatMap(([kind, what = '']) => (kind === 'unchecked' ? what : []));
      if (unchecked.length > 0)
        return { result: 'unknown', incomplete: true, detail: `not checked: ${listed(unchecked)}` };
      const reason = value('skipped');
      if (reason !== undefined) return skipped(reason);
      return {
        ...passed(value('detail') ?? 'no errors'),
        ...(value('compared') === 'values' && { compared: 'values' }),
      };
    });
  return expected;
}

export async function checkFiles(run: DatabaseRun): Promise<void> {
  const expected = await runVerifiers(run, 'files', loaderOf(run));
  throwIfFailed(run);
  await run.journal.save({ expected, checks: [...run.found.checks] });
}

/**
 * Checks that the restored server uses the volumes that this restore filled, and has not started a new, empty database.
 */
async function placement(
  { context, target, stored, journal, found, isConverted }: DatabaseRun,
  member: Member,
): Promise<Outcome> {
  const { set, profile, commands, storage } = target;
  if (commands.survey === undefined) return skipped('the profile has no survey');
  const survey = await surveyOf(member, commands.survey, containerFor(set, profile)!);
  const { data, identity, missing } = survey;
  // Update the list of data that was not restored. The log replay can add to it. For example, it may create an unlogged
  // table, whose rows are in neither the backup nor the log.
  if (journal.state.logPieces > 0) found.missing = missing;
  if (!target.mode.servesClients) reportUntestedRows(context, stored.backup, found.missing ?? []);
  else if (journal.state.logPieces > 0) reportLaterRows(context, stored.backup, survey);
  if (journal.state.logPieces === 0) reportDroppedRows(context, stored.backup, survey);
  const elsewhere = data.find(({ volume }) => !storage.writable.includes(volume ?? ''));
  if (elsewhere !== undefined) return failed(`the database uses ${elsewhere.path}, which this restore did not fill`);
  const { contents, log } = stored.backup.status;
  const original = contents?.identity ?? databaseOf(log);
  if (isConverted || original === undefined || identity === undefined)
    return passed('the database runs on the restored volumes');
  if (original !== identity)
    return failed(`it is a different database: its ID is ${identity}, the source's was ${original}`);
  return passed("the database runs on the restored volumes, and has the source's ID");
}

function position({ target, stored, journal, found }: DatabaseRun): Outcome {
  const least = Math.max(stored.backup.status.position ?? 0, journal.state.recovered?.position ?? 0);
  if (target.commands.keepsPosition === false || least === 0)
    return skipped('the database keeps no position across a restore');
  const { received } = found;
  const { unit } = target.profile;
  return (received ?? 0) < least
    ? failed(`its log ends at ${received} ${unit}, the backup's at ${least}`)
    : passed(`its log reaches the backup's ${least} ${unit}`);
}

/** Whether a restore test, or an earlier run of this restore, found all the backup's contents. */
function hasMatchedBefore({ stored: { backup, isEdited }, journal }: DatabaseRun): boolean {
  const { verifiedBy = [], testFailedAt } = backup.status;
  return journal.state.hasMatched ?? (verifiedBy.includes('contents') && testFailedAt === undefined && !isEdited);
}

const sumOf = (objects: readonly Counted[], field: 'count' | 'atLeast'): number =>
  objects.reduce((sum, each) => sum + (each[field] ?? 0), 0);

/** Counts the restored data, with checksums if the source has them. Undefined if the profile cannot count. */
async function count(
  run: DatabaseRun,
  member: Member,
  source: Contents | undefined,
): Promise<readonly Counted[] | undefined> {
  const rows = await run.target.commands.countRestored?.(
    { rows: async (command, values) => rowsOf(await member.text(command, values)), open: () => restoreAccess(run) },
    source?.objects?.some(({ checksum }) => checksum !== undefined) === true,
  );
  return rows && countedIn(rows);
}

async function contents(run: DatabaseRun, member: Member): Promise<Outcome> {
  const { stored, target, journal } = run;
  const { read } = target.commands;
  const { servesClients } = target.mode;
  const recorded = stored.backup.status.contents;
  const judged = (outcome: Outcome, found: number, expected: number): Outcome =>
    servesClients && (run.hasServed || hasMatchedBefore(run)) ? allowingDeletions(outcome, found, expected) : outcome;
  const compared = (promised: readonly Counted[], restored: readonly Counted[]): Outcome =>
    judged(
      compareContents(recorded ?? {}, promised, restored, servesClients),
      sumOf(restored, 'count'),
      Math.max(sumOf(recorded?.objects ?? [], 'atLeast'), sumOf(promised, 'atLeast')),
    );
  if (journal.state.logPieces > 0)
    return skipped('the log was replayed beyond the moment at which the backup counted the source');
  const promised = Object.entries(journal.state.expected ?? {}).map(
    ([name, atLeast]): Counted => ({ name, count: null, atLeast }),
  );
  const restored = (recorded?.objects !== undefined || promised.length > 0) && (await count(run, member, recorded));
  if (restored) return compared(promised, restored);
  if (read === undefined) return skipped(recorded?.unknown ?? 'the backup records no contents');
  if (recorded?.read === undefined) return skipped(whyNoContents(stored.backup));
  const reading = await member.run(read);
  run.found.bytesRead = reading.bytes;
  return judged(compareReadings(recorded.read, reading), reading.bytes, recorded.read[0]?.bytes ?? 0);
}

async function checkLog(run: DatabaseRun, member: Member): Promise<void> {
  const { commands, mode } = run.target;
  const { contents: recorded, marker } = measuredIn(run) ?? {};
  if (recorded === undefined || marker !== undefined) return;
  await check(run, LOG_CONTENTS, 'contents', async () => {
    if (recorded.read && commands.read)
      return ofLog(run, compareReadings(recorded.read, await member.run(commands.read)));
    const restored = await count(run, member, recorded);
    if (restored === undefined) return skipped('the profile cannot count');
    return ofLog(run, compareContents(recorded, [], restored, mode.servesClients));
  });
}

async function answer({ target }: DatabaseRun, member: Member, { query, database = '' }: Query): Promise<Outcome> {
  const result = (await member.text(target.commands.query!, { query, database })).trim();
  const text = `${shortened(query, 100)} returned ${result === '' ? 'nothing' : shortened(result, 100)}`;
  return /^(|f|false|0)$/.test(result) ? failed(text) : passed(text);
}

async function checkContents(run: DatabaseRun, member: Member): Promise<void> {
  await check(run, 'contents', 'contents', async () => (run.verify ? contents(run, member) : skipped('--no-verify')));
}

/** Clients may change the data from now on, so a resumed restore needs the result of `checkContents`. */
async function recordContents(run: DatabaseRun): Promise<void> {
  const { context, journal, found } = run;
  const { result } = found.checks.at(-1)!;
  if (result === 'passed') await journal.save({ hasMatched: true });
  if (result === 'failed')
    context.warn(
      'unfinished',
      hasMatchedBefore(run)
        ? 'this backup has passed the check before, so the database may not have loaded it. Read its log'
        : 'clients that delete data can make a good backup fail its contents check. Check the backup with --test. If that passes, stop the clients and restore again',
    );
}

/** Reports the checks that left data unexamined, and protects the replaced volumes, which may be the better copy. */
async function noteDoubts(run: DatabaseRun): Promise<void> {
  const { context, found } = run;
  const doubts = found.checks.filter(({ incomplete }) => incomplete);
  if (doubts.length === 0) return;
  for (const { detail } of doubts) context.harm('wrong-result', `the restored contents are not verified: ${detail}`);
  await protectReplaced(run);
}

/** Runs last, because a server that has loaded the wrong data must not write it over the restored files. */
async function checkDurableWrite(run: DatabaseRun, member: Member): Promise<void> {
  const { durableWrite, load } = run.target.commands;
  const unknown = (detail: string): Outcome => ({ result: 'unknown', detail });
  const prove = async (): Promise<Outcome> => {
    if (!run.verify) return skipped('--no-verify');
    if (durableWrite !== undefined) return outcomeOfWrite(await member.text(durableWrite));
    const compared = run.found.checks.find(({ name }) => name === 'contents');
    return outcomeWithoutWrite(load === undefined, compared);
  };
  await check(run, DURABLE_WRITE, 'placement', prove, unknown);
  const { result, detail } = run.found.checks.at(-1)!;
  if (result === 'unknown')
    reportDoubt(run, `it is not known whether the restored server can persist writes: ${detail}`);
}

async function checkPlacement(run: DatabaseRun, member: Member): Promise<void> {
  await check(run, 'placement', 'placement', () => placement(run, member), failed);
  await check(run, 'position', 'placement', async () => position(run));
  throwIfFailed(run);
}

async function checkIntegrity(run: DatabaseRun, member: Member): Promise<void> {
  if (!run.verify) return;
  await checkLog(run, member);
  await runVerifiers(run, 'server', member);
}

async function checkRead(run: DatabaseRun, member: Member): Promise<void> {
  const { target, found } = run;
  const { read } = target.commands;
  if (found.bytesRead !== undefined || read === undefined) return;
  await check(run, 'read', 'placement', async () => {
    found.bytesRead = (await member.run(read, {}, { onlySize: true })).bytes;
    return passed(`the profile's read printed ${found.bytesRead} bytes`);
  });
}

async function checkQueries(run: DatabaseRun, member: Member): Promise<void> {
  for (const query of run.queries) await check(run, 'query', 'contents', () => answer(run, member, query), failed);
}

export type DataCheck = (run: DatabaseRun, member: Member) => Promise<void>;

export const CHECKS_FOR_TEST: readonly DataCheck[] = [checkContents, checkIntegrity, checkRead, checkQueries];
export const CHECKS_FOR_SERVICE: readonly DataCheck[] = [
  checkContents,
  recordContents,
  checkIntegrity,
  noteDoubts,
  checkQueries,
];

/** A promotion must not take longer for a larger database. The test of its first backup reads all the data. */
export const CHECKS_FOR_PROMOTION: readonly DataCheck[] = [noteDoubts, checkQueries];

export async function checkServer(run: DatabaseRun, dataChecks: readonly DataCheck[]): Promise<void> {
  const member = restoredMember(run);
  await checkPlacement(run, member);
  if (isPartner(run.stored.backup)) return;
  for (const checkData of dataChecks) await checkData(run, member);
  throwIfFailed(run);
  await checkDurableWrite(run, member);
  throwIfFailed(run);
}

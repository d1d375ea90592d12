// Before a cut-over stops the database, its standby must be seen to have the same rows, accounts and definitions.

import type { Measurement } from '../../backup/history/measurement-file.ts';
import { logSourceOf } from '../../backup/log-source.ts';
import { contentsOf, countedIn } from '../../backup/proof/contents.ts';
import { loaderOf, locationsOf } from '../../backup/restore/load.ts';
import type { Standing } from '../../backup/standby/catch-up.ts';
import { differencesInDefinitions, differencesInLogins, differs } from '../../backup/standby/compare.ts';
import { doubted } from '../../backup/standby/decide.ts';
import type { Session } from '../../backup/standby/session.ts';
import { mount } from '../../backup/standby/volumes.ts';
import { type Context, OperationError } from '../../base/context.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { listed } from '../../base/text.ts';
import { flagFor, refuseUnlessAccepted } from '../../custody/risks.ts';
import { rowsOf } from '../../workload/transfer/member.ts';
import { leaderOf } from './cut-over-source.ts';

interface Reading {
  readonly measurement: Measurement;
  readonly catalog: string;
  readCatalog(): Promise<string>;
}

const NOT_COMPARED =
  'it could not be compared with its standby, because of a schema change or a slow statement. Try again later';

/** Reads all rows of the database. Undefined if its log has every write. Ship the log afterwards. */
export async function readForAudit(context: Context, set: StatefulSet): Promise<Reading | undefined> {
  const { commands, member } = await leaderOf(context, set);
  const audit = commands.log?.audit;
  if (audit === undefined) return undefined;
  context.report({ kind: 'step', step: 'count', description: 'read the database, to compare its standby with it' });
  const measured = await audit.measure(logSourceOf(member));
  if (measured === undefined) throw new OperationError(NOT_COMPARED);
  const tables = countedIn(rowsOf(measured.counts));
  const unread = tables.flatMap(({ name, atLeast }) => (atLeast === null ? name : []));
  if (unread.length > 0)
    refuseUnlessAccepted(
      context,
      'other-data',
      `${listed(unread, 5)} cannot be compared with the standby without blocking writers, so a write that was not logged would be lost`,
    );
  const measurement = { contents: contentsOf(tables), marker: measured.cursor };
  const readCatalog = (): Promise<string> => member.text(audit.catalog.running);
  return { measurement, catalog: await readCatalog(), readCatalog };
}

/** @throws OperationError unless the standby, which has replayed the log since the reading, has the same */
export async function checkAudit(target: Session, { copy, planned }: Standing, reading: Reading): Promise<void> {
  const { accepted = [], warn } = target.context;
  const isAccepted = copy.comparison?.result === 'unknown' && accepted.includes('other-data');
  if (copy.comparison?.result !== 'passed' && !isAccepted) throw new OperationError(NOT_COMPARED);
  const run = await mount(target, planned, copy);
  // The command creates an account for itself, which must not stay behind.
  await target.save({ copy: { ...copy, isChanging: true } });
  const { catalog, definitionsIn } = run.target.commands.log!.audit!;
  const replayed = await loaderOf(run).text(catalog.replayed, locationsOf(run));
  await target.save({ copy });
  const before = definitionsIn(reading.catalog);
  const after = definitionsIn(await reading.readCatalog());
  const inLogins = differencesInLogins(reading.catalog, replayed);
  const inDefinitions = differencesInDefinitions(before, after, definitionsIn(replayed));
  const what = [...inLogins, ...inDefinitions].join('; ');
  if (what === '') return;
  // A server may not print a definition that it has loaded from a dump as its source does.
  const canAccept = inLogins.length === 0;
  if (canAccept && accepted.includes('other-definitions')) return warn('accepted', `the standby differs ${what}`);
  await target.save({ copy: doubted(copy, [differs(what)]) });
  const advice = canAccept ? `. If it still differs then, pass ${flagFor('other-definitions')}` : '';
  throw new OperationError(`the standby does not follow: ${differs(what)}${advice}`);
}

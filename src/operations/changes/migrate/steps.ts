// The steps of a migration. The user confirms it after the rehearsal, whose findings complete the plan.

import { failedTo } from '../../base/context.ts';
import { requestedBytes, suggestJob } from '../../base/running-job.ts';
import { listed } from '../../base/text.ts';
import type { Note } from '../../base/warning.ts';
import { noted, textsOf } from '../../base/warning.ts';
import type { Rehearsed } from '../../custody/ledger.ts';
import { undoReapplied } from '../../custody/migration/reapplied.ts';
import { latestMigration, successorText } from '../../custody/migration/sides.ts';
import { accepts, refuseUnlessAccepted } from '../../custody/risks.ts';
import type { MigrationSet } from '../../custody/volume-sets/set.ts';
import { setName } from '../../custody/volume-sets/set.ts';
import { setsIn } from '../../custody/volume-sets/store.ts';
import { explainKill } from '../../workload/pods/killed.ts';
import { isDeployment, referenceTo } from '../../workload/workload.ts';
import type { ChangePlan } from '../change.ts';
import { refuse, type Step } from '../change.ts';
import { backupIn } from '../change-record.ts';
import { confirm } from '../lock.ts';
import type { Planned } from '../run.ts';
import { backupStep } from '../upgrade/rehearse.ts';
import { confirmArrival } from './arrival.ts';
import { changingResults, type Difference, differencesOf } from './compare.ts';
import { earlierBackup, forgetBackup, rememberBackup } from './earlier-backup.ts';
import type { Method, MigrateOptions, MigrateResult, MigrationRun } from './options.ts';
import { type Rehearsal, rehearse } from './rehearse.ts';
import { replicaRisks } from './replicas.ts';
import type { Source } from './source.ts';

const REHEARSE = 'restore the backup in a temporary namespace, migrate that copy, and compare all its data';
const RISKS = [
  ...noted('fact', ['all members stop together, whatever their disruption budget']),
  ...noted('next-step', [
    'nothing may apply the old manifests again. Suspend automatic syncs, and apply the new ones afterwards',
  ]),
  ...noted('guarded', ['the old volumes are kept. Going back to them leaves out all later writes']),
];

/** What the steps add to the result, as they find it. */
export type Findings = { -readonly [Field in keyof MigrateResult]?: MigrateResult[Field] };

interface Migration {
  readonly run: MigrationRun;
  readonly source: Source;
  readonly method: Method;
  readonly found: Findings;
}

export const subjectOf = ({ kind, name }: MigrateOptions): string =>
  `${isDeployment({ kind }) ? 'deploy' : 'sts'}/${name}`;

export const rehearses = ({ store, rehearsal }: MigrateOptions): boolean => store !== false && rehearsal !== false;

const unchangedText = (options: MigrateOptions): string => `${subjectOf(options)} was not changed`;

const differenceText = ({ setting, from, to }: Difference): string => `${setting} changes from "${from}" to "${to}"`;

const findingsOf = ({ pauseSeconds, notes, differences }: Rehearsal): readonly string[] => [
  `expect a pause of about ${pauseSeconds} s, judging by the rehearsal`,
  ...notes,
  ...differences.map(differenceText),
];

/** The volumes that this workload has left behind in its latest migration. */
export async function keptBy({ context, options }: MigrationRun): Promise<MigrationSet | undefined> {
  const kept = latestMigration(await setsIn(context, options.namespace), options.name);
  return kept && referenceTo(kept.workload) === subjectOf(options) ? kept : undefined;
}

/** `planned` has the volumes that an earlier run has kept, if that run did the cut-over. */
export const checkStep = (run: MigrationRun, found: Findings, planned?: MigrationSet): Step => ({
  name: 'check',
  description: 'check that the new database serves',
  async run() {
    const kept = await keptBy(run);
    if (kept === undefined || kept.id !== (planned ?? kept).id)
      refuse('another command has used or released the volumes from before the migration. Run this one again');
    await undoReapplied(run.context, kept);
    await confirmArrival(run, kept);
    found.to = successorText(kept);
    found.keptVolumes = [setName(kept)];
  },
});

async function tryOnCopy(
  { run, source, method, found }: Migration,
  earlier: Rehearsed | undefined,
): Promise<Rehearsal> {
  const { context, options } = run;
  if (earlier === undefined) await rememberBackup(run, source);
  const stale = earlier
    ? ` on the backup of ${earlier.takenAt} (if you have corrected the data since, pass --new-backup)`
    : '';
  const rehearsal = await rehearse(run, source, method, earlier?.backup).catch(
    failedTo(context, `${unchangedText(options)}, because the rehearsal failed${stale}`),
  );
  found.backup = backupIn(run.journal.state) ?? earlier?.backup;
  found.expectedPauseSeconds = rehearsal.pauseSeconds;
  found.differences = rehearsal.differences;
  found.risks = [...new Set([...findingsOf(rehearsal), ...(found.risks ?? [])])];
  return rehearsal;
}

/** @throws OperationError if the rehearsal shows a harm, or the user declines */
async function approve({ run, source, found }: Migration, rehearsal: Rehearsal, rest: ChangePlan): Promise<void> {
  const { context, options } = run;
  const foreseen = changingResults(rehearsal.differences, source.driver.resultSettings).map(differenceText);
  if (foreseen.length > 0)
    refuseUnlessAccepted(
      context,
      'changed-settings',
      `${unchangedText(options)}, because queries would give other results: ${listed(foreseen, 8)}. Give the new server the present values`,
    );
  // A Job shows no second plan.
  if (context.job) for (const finding of findingsOf(rehearsal)) context.note(finding);
  await confirm(options, { ...rest, ...found });
}

async function cutOver({ run, source, method, found }: Migration): Promise<void> {
  const { context, options } = run;
  if (rehearses(options)) await forgetBackup(run);
  const { pauseSeconds, description, notes } = await method.run(run).catch(async (error: unknown) => {
    const isHelper = (pod: string): boolean => run.journal.state.created.some(({ name }) => name === pod);
    await explainKill(context, options.namespace, isHelper, error);
    throw error;
  });
  const differences = differencesOf(source.description.setting, description.setting);
  const harmful = accepts(options, 'changed-settings')
    ? []
    : changingResults(differences, source.driver.resultSettings);
  for (const each of harmful)
    context.harm('wrong-result', `${differenceText(each)}, so queries may give other results`);
  for (const note of [...notes, ...differences.filter((each) => !harmful.includes(each)).map(differenceText)])
    if (!found.risks?.includes(note)) context.note(note);
  found.backup = backupIn(run.journal.state);
  found.pauseSeconds = pauseSeconds;
  found.differences = differences;
}

async function risksOf({ run, source, method }: Migration): Promise<readonly Note[]> {
  const { context, options } = run;
  const lacking = options.store === false ? 'backup and no rehearsal' : 'rehearsal';
  const unrehearsed = `there is no ${lacking}, so the pause and the changes of settings are not known`;
  return [
    ...noted('accepted', rehearses(options) ? [] : [unrehearsed]),
    ...noted('fact', source.description.note),
    ...noted('guarded', await replicaRisks(run, source)),
    ...noted('fact', method.risks),
    ...RISKS,
    ...noted('fact', suggestJob(context, requestedBytes([source.claim]))),
  ];
}

export async function planMigration(migration: Migration): Promise<Planned> {
  const { run, source, method, found } = migration;
  const { namespace, name, store, dryRun, rehearseOnly } = run.options;
  const risks = await risksOf(migration);
  found.to = method.to;
  found.risks = textsOf(risks);
  const backup = store === false ? [] : [backupStep(store, run.options, unchangedText(run.options))];
  const switching = [
    { name: 'cut-over', description: method.step, run: () => cutOver(migration) },
    checkStep(run, found),
  ];
  const common = { profile: source.profile.name, downtime: 'all', risks } as const;
  if (!rehearses(run.options)) return { ...common, steps: [...backup, ...switching] };

  const earlier = await earlierBackup(run, source);
  // The backup from before the migration is always a new one.
  const later = earlier ? [...backup, ...switching] : switching;
  const steps = later.map(({ name, description }) => ({ name, description }));
  const rest: ChangePlan = { ...common, operation: 'migrate', namespace, name, steps, risks: found.risks };
  const rehearsal: Step = {
    name: 'rehearse',
    description: earlier ? `${REHEARSE}. The backup is that of the rehearsal at ${earlier.takenAt}` : REHEARSE,
    async run() {
      const outcome = await tryOnCopy(migration, earlier);
      if (rehearseOnly) Object.assign(found, { steps, done: false });
      else await approve(migration, outcome, rest);
    },
  };
  const first = earlier ? [rehearsal] : [...backup, rehearsal];
  return { ...common, confirmsLater: true, steps: rehearseOnly && !dryRun ? first : [...first, ...later] };
}

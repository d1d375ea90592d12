// Each mode's steps, in their order. The table is at the end.
import type { PlannedStep } from '../../base/context.ts';
import { counted, listed, namesOf, plural } from '../../base/text.ts';
import { referenceTo } from '../../workload/workload.ts';
import { isPartner } from '../joint.ts';
import { isSecret } from '../secret-outlines.ts';
import { keepsLogins, notePresentLogins } from './access/present-logins.ts';
import { checkMembers, checkNotSplit } from './check-members.ts';
import { checkSqlite } from './check-sqlite.ts';
import { CHECKS_FOR_SERVICE, CHECKS_FOR_TEST, checkFiles, checkServer, type DataCheck } from './checks.ts';
import { checkChecksums, verifiesWhileLoading } from './checksums.ts';
import { checkFit } from './driver.ts';
import { finishNew, finishReplacement } from './finish.ts';
import { isolate, stopBackgroundWork } from './isolate.ts';
import { loadData, loadOthers, membersOf, startLoader, updatePassword } from './load.ts';
import { loadDatabaseFiles, loadVolumes } from './load-volumes.ts';
import { loaderPodName } from './loader.ts';
import type { ModeName } from './mode.ts';
import { clearPlace, stopAndCopy } from './overwrite.ts';
import { prepare } from './place.ts';
import { loadLog, recover } from './recover.ts';
import type { DatabaseRun, Run } from './run.ts';
import { saveKeptVolumes } from './safety-copy.ts';
import { stage } from './staging.ts';
import { AS_ISOLATED, AS_NEW, AS_REPLACEMENT, startMember, type Watch } from './start.ts';
import { checkWorkload, createWorkload } from './start-workload.ts';
import { swapIn } from './swap-in.ts';
import type { DatabaseTarget, Target } from './target.ts';

export interface Step extends PlannedStep {
  /** True if a failure of this step may mean that the backup is bad. */
  readonly judgesBackup?: boolean;
  run(run: Run): Promise<void>;
}

type Planned = Omit<Run, 'journal'>;

/** Returns the steps that a restore needs for one purpose, which may be none. */
type Steps = (planned: Planned) => readonly Step[];

const when = (condition: unknown, step: Step): readonly Step[] => (condition ? [step] : []);

const isDatabase = (target: Target): target is DatabaseTarget => target.commands !== undefined;

const on =
  (target: DatabaseTarget, work: (run: DatabaseRun) => Promise<void>) =>
  (run: Run): Promise<void> =>
    work({ ...run, target });

const checksum = ({ pieces }: Planned): Step => ({
  name: 'checksum',
  judgesBackup: true,
  run: checkChecksums,
  description: `verify the checksum of the backup${pieces.length > 0 ? ` and of ${counted(pieces.length, 'log piece')}` : ''}`,
});

const earlyChecksum: Steps = (planned) => when(!verifiesWhileLoading(planned), checksum(planned));
const lateChecksum: Steps = (planned) => when(verifiesWhileLoading(planned), checksum(planned));

const fit: Steps = ({ target, stored }) =>
  when(target.commands?.whyUnfit && !isPartner(stored.backup), {
    name: 'fit',
    description: `check that ${referenceTo(target.set)} fits the backup`,
    run: checkFit,
  });

const stopAndSave: Steps = ({ target: { set } }) => [
  { name: 'safety-copy', description: `stop ${referenceTo(set)}, and save its data as it is`, run: stopAndCopy },
];

const clear: Steps = ({ target: { set } }) => [
  { name: 'clear', description: `delete ${referenceTo(set)}, and empty the claims that are restored`, run: clearPlace },
];

const prepareNamespace: Steps = ({ target: { namespace, objects } }) => {
  const names = objects.map(({ kind, metadata }) => `${kind} ${metadata.name}`);
  const description = `prepare namespace ${namespace}${names.length > 0 ? `: ${listed(names, 8)}` : ''}`;
  return [{ name: 'prepare', description, run: prepare }];
};

/** The new claims are unknown while an abandoned swap has yet to be undone. Only a dry run shows such a plan. */
const stageClaims: Steps = (planned) => {
  if (planned.staging === undefined) return prepareNamespace(planned);
  const description = `create new claims beside ${listed(namesOf(planned.staging.claims), 8)}`;
  return [{ name: 'prepare', description, run: stage }];
};

const checkIsolation: Steps = ({ target }) =>
  when(target.needsIsolation, { name: 'isolate', description: 'check that the test is isolated', run: isolate });

const loadClaims =
  (checkLoaded?: typeof checkSqlite): Steps =>
  ({ target: { volumes } }) => {
    const claims = volumes.map(({ claim }) => claim);
    return when(claims.length > 0, {
      name: 'load-volumes',
      judgesBackup: true,
      run: (run) => loadVolumes(run, checkLoaded),
      description: `restore ${plural(claims, 'claim')} ${listed(claims, 8)}`,
    });
  };

function loadDatabase({ target, stored, pieces, at, verify, undoes }: Planned): readonly Step[] {
  if (!isDatabase(target)) return [];
  const { storage, commands } = target;
  const claims = [...storage.newClaims, ...storage.otherClaims].map(
    ({ metadata, spec }) => `claim ${metadata.name} (${spec.resources?.requests?.storage})`,
  );
  // A StatefulSet without data or claims, such as a sharded database's routers, needs no loader pod. Starting one
  // anyway could hang, because its init containers may wait for members that have not started yet.
  if (!commands.load && claims.length + storage.dataPaths.length === 0) return [];
  const verifiers = (commands.checks ?? []).filter(({ stage }) => stage === 'files').map(({ name }) => name);
  const others = membersOf({ target }).slice(1);
  const judging = (name: string, description: string, work: (run: DatabaseRun) => Promise<void>): Step => ({
    name,
    description,
    judgesBackup: true,
    run: on(target, work),
  });
  return [
    {
      name: 'start-loader',
      run: on(target, startLoader),
      description: `create ${listed([...(target.mode.replacesWorkload ? [] : claims), `pod ${loaderPodName(target)}`], 8)}`,
    },
    ...when(commands.load, judging('load', 'load the data', loadData)),
    ...when(
      stored.backup.status.databaseFiles,
      judging('load-files', "load the database's files with restic", loadDatabaseFiles),
    ),
    ...when(
      verify && verifiers.length > 0,
      judging('check-files', `check the files with ${listed(verifiers)}`, checkFiles),
    ),
    ...when(
      pieces.length > 0,
      judging('load-log', `${commands.recover ? 'load' : 'replay'} ${counted(pieces.length, 'log piece')}`, loadLog),
    ),
    ...when(
      commands.recover,
      judging('recover', `recover the database${at !== undefined && pieces.length > 0 ? ` to ${at}` : ''}`, recover),
    ),
    ...when(commands.adoptPassword && (target.objects.some(isSecret) || keepsLogins({ target, undoes })), {
      name: 'password',
      description: `give the data the present passwords${keepsLogins({ target, undoes }) ? ' and privileges' : ''}`,
      run: on(target, async (run) => {
        await notePresentLogins(run);
        await updatePassword(run);
      }),
    }),
    ...when(target.quiet?.command, {
      name: 'quiet',
      description: 'turn off scheduled jobs',
      run: on(target, stopBackgroundWork),
    }),
    ...when(others.length > 0, {
      name: 'load-others',
      description: `${commands.load ? 'load' : 'create the volumes of'} ${listed(others)}`,
      run: on(target, (run) => loadOthers(run, recover)),
    }),
  ];
}

const swapVolumes: Steps = ({ target: { set } }) => [
  { name: 'swap', description: `stop ${referenceTo(set)}, and swap its volumes; the old ones are kept`, run: swapIn },
];

const start =
  (watch: Watch): Steps =>
  ({ target, stored }) => {
    if (target.staysStopped !== undefined) return [];
    if (!isDatabase(target))
      return [{ name: 'start', description: `start ${referenceTo(target.set)}`, run: createWorkload }];
    const assembles = target.commands.assembly && !isPartner(stored.backup);
    const description = `start ${listed(membersOf({ target }))}${assembles ? ', and restore the cluster' : ''}`;
    return [{ name: 'start', description, judgesBackup: true, run: on(target, (run) => startMember(run, watch)) }];
  };

const check =
  (dataChecks: readonly DataCheck[]): Steps =>
  ({ target }) => {
    if (target.staysStopped !== undefined) return [];
    const step = { name: 'check', judgesBackup: true };
    if (!isDatabase(target))
      return [{ ...step, description: `wait until ${referenceTo(target.set)} is Ready`, run: checkWorkload }];
    const run = on(target, (restored) => checkServer(restored, dataChecks));
    return [{ ...step, description: 'check the restored database', run }];
  };

const finish =
  (run: Step['run']): Steps =>
  ({ target }) => {
    const others = isDatabase(target) ? (target.set.spec.replicas ?? 1) - membersOf({ target }).length : 0;
    return [{ name: 'finish', description: others > 0 ? `start ${counted(others, 'more member')}` : 'finish', run }];
  };

const checkAllMembers: Steps = ({ target, verify }) => {
  if (!verify) return [];
  const { replicas = 1 } = target.set.spec;
  const name = 'check-members';
  return isDatabase(target)
    ? when(replicas > 0, { name, description: 'check that the whole database serves', run: checkMembers })
    : when(replicas > 0, { name, description: 'check that any replicas follow one leader', run: checkNotSplit });
};

const saveOldVolumes: Steps = ({ savesKeptVolumes }) =>
  when(savesKeptVolumes, {
    name: 'safety-copy',
    description: 'save the old volumes to the store',
    run: saveKeptVolumes,
  });

interface Phases<Each> {
  /** They load the data onto volumes. An interrupted restore repeats all of them. */
  readonly loading: readonly Each[];
  /** They follow once the volumes are loaded. Each is safe to repeat. */
  readonly starting: readonly Each[];
}

// biome-ignore format: a table
const STEPS: Readonly<Record<ModeName, Phases<Steps>>> = {
  test: {
    loading: [earlyChecksum, fit, prepareNamespace, checkIsolation, loadClaims(checkSqlite), loadDatabase, lateChecksum],
    starting: [start(AS_ISOLATED), check(CHECKS_FOR_TEST)],
  },
  create: {
    loading: [earlyChecksum, fit, prepareNamespace, loadClaims(), loadDatabase, lateChecksum],
    starting: [start(AS_NEW), check(CHECKS_FOR_SERVICE), finish(finishNew)],
  },
  swap: {
    loading: [earlyChecksum, fit, stageClaims, loadClaims(), loadDatabase, lateChecksum],
    starting: [swapVolumes, start(AS_REPLACEMENT), check(CHECKS_FOR_SERVICE), finish(finishReplacement), checkAllMembers, saveOldVolumes],
  },
  overwrite: {
    loading: [earlyChecksum, fit, stopAndSave, clear, prepareNamespace, loadClaims(), loadDatabase],
    starting: [start(AS_REPLACEMENT), check(CHECKS_FOR_SERVICE), finish(finishReplacement), checkAllMembers],
  },
};

export function stepsOf(planned: Planned): Phases<Step> {
  const { loading, starting } = STEPS[planned.target.mode.name];
  return {
    loading: loading.flatMap((steps) => steps(planned)),
    starting: starting.flatMap((steps) => steps(planned)),
  };
}

/** Runs some of a restore's steps, for a caller that keeps its own record of progress. */
export async function runSteps(run: Run, steps: readonly Step[]): Promise<void> {
  for (const { name, description, run: work } of steps) {
    run.context.signal.throwIfAborted();
    run.context.report({ kind: 'step', step: name, description });
    await work(run);
  }
}

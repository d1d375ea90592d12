import type { PlannedStep } from '../../base/context.ts';
import { counted, listed, namesOf, plural } from '../../base/text.ts';
import { referenceTo } from '../../workload/workload.ts';
import { isPartner } from '../joint.ts';
import { isSecret } from '../secret-outlines.ts';
import { keepsLogins, notePresentLogins } from './access/present-logins.ts';
import { checkMembers, checkNotSplit } from './check-members.ts';
import { checkFiles, checkServer } from './checks.ts';
import { checkChecksums, verifiesWhileLoading } from './checksums.ts';
import { checkFit } from './driver.ts';
import { isolate, stopBackgroundWork } from './isolate.ts';
import { loadData, loadOthers, membersOf, startLoader, updatePassword } from './load.ts';
import { loadDatabaseFiles, loadVolumes } from './load-volumes.ts';
import { loaderPodName } from './loader.ts';
import { clearPlace, stopAndCopy } from './overwrite.ts';
import { prepare } from './place.ts';
import { loadLog, recover } from './recover.ts';
import type { DatabaseRun, Run } from './run.ts';
import { saveKeptVolumes } from './safety-copy.ts';
import { stage } from './staging.ts';
import { startMember, startOthers } from './start.ts';
import { checkWorkload, createWorkload } from './start-workload.ts';
import { swapIn } from './swap-in.ts';
import type { DatabaseTarget, Target } from './target.ts';

export interface Step extends PlannedStep {
  /** True if a failure of this step may mean that the backup is bad. */
  readonly judgesBackup?: boolean;
  run(run: Run): Promise<void>;
}

type Planned = Omit<Run, 'journal'>;

const when = (condition: unknown, step: Step): readonly Step[] => (condition ? [step] : []);

const isDatabase = (target: Target): target is DatabaseTarget => target.commands !== undefined;

const on =
  (target: DatabaseTarget, work: (run: DatabaseRun) => Promise<void>) =>
  (run: Run): Promise<void> =>
    work({ ...run, target });

function databaseSteps(target: DatabaseTarget, { stored, pieces, at, verify, undoes }: Planned): readonly Step[] {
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
      description: `create ${listed([...(target.inPlace ? [] : claims), `pod ${loaderPodName(target)}`], 8)}`,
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

/** The steps that load the data onto volumes. An interrupted restore repeats all of them. */
export function loadingSteps(planned: Planned): readonly Step[] {
  const { target, pieces, staging, swaps } = planned;
  const { namespace, set, objects, volumes, inPlace } = target;
  const names = listed(
    objects.map(({ kind, metadata }) => `${kind} ${metadata.name}`),
    8,
  );
  const checksum = {
    name: 'checksum',
    judgesBackup: true,
    run: checkChecksums,
    description: `verify the checksum of the backup${pieces.length > 0 ? ` and of ${counted(pieces.length, 'log piece')}` : ''}`,
  };
  const isLate = verifiesWhileLoading(planned);
  return [
    ...when(!isLate, checksum),
    ...when(target.commands?.whyUnfit && !isPartner(planned.stored.backup), {
      name: 'fit',
      description: `check that ${referenceTo(set)} fits the backup`,
      run: checkFit,
    }),
    ...when(inPlace && !swaps, {
      name: 'safety-copy',
      description: `stop ${referenceTo(set)}, and save its data as it is`,
      run: stopAndCopy,
    }),
    ...when(inPlace && !swaps, {
      name: 'clear',
      description: `delete ${referenceTo(set)}, and empty the claims that are restored`,
      run: clearPlace,
    }),
    {
      name: 'prepare',
      description: staging
        ? `create new claims beside ${listed(namesOf(staging.claims), 8)}`
        : `prepare namespace ${namespace}${objects.length > 0 ? `: ${names}` : ''}`,
      run: staging ? stage : prepare,
    },
    ...when(target.needsIsolation, { name: 'isolate', description: 'check that the test is isolated', run: isolate }),
    ...when(volumes.length > 0, {
      name: 'load-volumes',
      judgesBackup: true,
      run: loadVolumes,
      description: `restore ${plural(volumes, 'claim')} ${listed(
        volumes.map(({ claim }) => claim),
        8,
      )}`,
    }),
    ...(isDatabase(target) ? databaseSteps(target, planned) : []),
    ...when(isLate, checksum),
  ];
}

function workloadSteps({ target, verify, stored }: Planned): readonly Step[] {
  const { set, test, staysStopped } = target;
  const finish = (description: string): readonly Step[] =>
    when(!test, { name: 'finish', description, run: startOthers });
  if (staysStopped !== undefined) return [];
  if (!isDatabase(target))
    return [
      { name: 'start', description: `start ${referenceTo(set)}`, run: createWorkload },
      { name: 'check', description: `wait until ${referenceTo(set)} is Ready`, judgesBackup: true, run: checkWorkload },
      ...finish('finish'),
      ...when(target.inPlace && verify && (set.spec.replicas ?? 1) > 1, {
        name: 'check-members',
        description: 'check that no two members lead',
        run: checkNotSplit,
      }),
    ];
  const members = membersOf({ target });
  const others = (set.spec.replicas ?? 1) - members.length;
  return [
    {
      name: 'start',
      description: `start ${listed(members)}${target.commands.assembly && !isPartner(stored.backup) ? ', and restore the cluster' : ''}`,
      judgesBackup: true,
      run: on(target, startMember),
    },
    { name: 'check', description: 'check the restored database', judgesBackup: true, run: on(target, checkServer) },
    ...finish(others > 0 ? `start ${counted(others, 'more member')}` : 'finish'),
    ...when(target.inPlace && verify && set.spec.replicas !== 0, {
      name: 'check-members',
      description: 'check that the whole database serves',
      run: checkMembers,
    }),
  ];
}

/** The steps that follow once the volumes are loaded. Each is safe to repeat. */
export function startingSteps(planned: Planned): readonly Step[] {
  const { target, swaps } = planned;
  return [
    ...when(swaps, {
      name: 'swap',
      description: `stop ${referenceTo(target.set)}, and swap its volumes; the old ones are kept`,
      run: swapIn,
    }),
    ...workloadSteps(planned),
    ...when(swaps?.savesCopy, {
      name: 'safety-copy',
      description: 'save the old volumes to the store',
      run: saveKeptVolumes,
    }),
  ];
}

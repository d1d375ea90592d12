import { counted, listed } from '../../base/text.ts';
import { withProgress } from '../transfer/progress.ts';
import { checkFiles, checkServer } from './checks.ts';
import { loadData, loadLog, loadOthers, membersOf, recover, startLoader } from './load.ts';
import { loaderPodName } from './loader.ts';
import { prepare } from './place.ts';
import type { Run } from './run.ts';
import { startMember, startOthers } from './start.ts';

export interface PlannedStep {
  /** Stable, for programs. */
  readonly name: string;
  readonly description: string;
}

export interface Step extends PlannedStep {
  /** A failure of this step is the backup's fault, or may be. */
  readonly judgesBackup?: boolean;
  run(run: Run): Promise<void>;
}

/** Before anything is created: a damaged copy must not become a database. */
async function checkChecksums({ context, stored, pieces, found }: Run): Promise<void> {
  const all = [stored, ...pieces];
  async function* everything(): AsyncGenerator<Buffer> {
    for (const each of all) yield* each.stored();
  }
  const total = all.reduce((sum, { backup }) => sum + backup.status.bytes, 0);
  for await (const _ of withProgress(context, everything(), total));
  const unproven = all.some(({ backup }) => backup.status.source === undefined);
  found.checks.push({
    ...{ name: 'checksum', proves: 'bytes', result: unproven ? 'unknown' : 'passed' },
    detail: unproven
      ? 'unchanged since it was stored, but format 1 has no checksum from the source'
      : `${total} bytes match the SHA-256 that was recorded`,
  });
}

const when = (condition: unknown, step: Step): readonly Step[] => (condition ? [step] : []);

/** Up to a recovered first volume. An interrupted restore repeats all of these. */
export function loadingSteps({ target, pieces, at, verify }: Omit<Run, 'journal'>): readonly Step[] {
  const { namespace, objects, storage, commands } = target;
  const names = (kinds: typeof objects) =>
    listed(
      kinds.map(({ kind, metadata }) => `${kind} ${metadata.name}`),
      8,
    );
  const claims = [...storage.newClaims, ...storage.otherClaims].map(
    ({ metadata, spec }) => `claim ${metadata.name} (${spec.resources?.requests?.storage})`,
  );
  const verifiers = (commands.checks ?? []).filter(({ stage }) => stage === 'files').map(({ name }) => name);
  const others = membersOf({ target }).slice(1);
  const log = counted(pieces.length, 'log piece');
  return [
    {
      ...{ name: 'checksum', judgesBackup: true, run: checkChecksums },
      description: `verify the checksum of the backup${pieces.length > 0 ? ` and of ${log}` : ''}`,
    },
    {
      ...{ name: 'prepare', run: prepare },
      description: `prepare namespace ${namespace}${objects.length > 0 ? `: ${names(objects)}` : ''}`,
    },
    {
      ...{ name: 'start-loader', run: startLoader },
      description: `create ${listed([...claims, `pod ${loaderPodName(target)}`], 8)}`,
    },
    { name: 'load', description: 'load the data', judgesBackup: true, run: loadData },
    ...when(verify && verifiers.length > 0, {
      ...{ name: 'check-files', judgesBackup: true, run: checkFiles },
      description: `check the files with ${listed(verifiers)}`,
    }),
    ...when(pieces.length > 0, { name: 'load-log', description: `load ${log}`, judgesBackup: true, run: loadLog }),
    ...when(commands.recover, {
      ...{ name: 'recover', judgesBackup: true, run: recover },
      description: `recover the database${at !== undefined && pieces.length > 0 ? ` to ${at}` : ''}`,
    }),
    ...when(others.length > 0, { name: 'load-others', description: `load ${listed(others)}`, run: loadOthers }),
  ];
}

/** From the recovered volume on. Each can be repeated. */
export function startingSteps({ target }: Omit<Run, 'journal'>): readonly Step[] {
  const { set, test } = target;
  const members = membersOf({ target });
  const others = (set.spec.replicas ?? 1) - members.length;
  return [
    { name: 'start', description: `start ${listed(members)}`, judgesBackup: true, run: startMember },
    { name: 'check', description: 'check the restored database', judgesBackup: true, run: checkServer },
    ...when(!test, {
      ...{ name: 'finish', run: startOthers },
      description: others > 0 ? `start ${counted(others, 'more member')}` : 'finish',
    }),
  ];
}

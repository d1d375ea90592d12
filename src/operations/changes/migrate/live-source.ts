import type { StatefulSet } from '../../base/observed.ts';
import { nullIfMissing } from '../../base/reads.ts';
import { confirmServing } from '../../custody/swap/confirm.ts';
import type { WorkloadKind } from '../../workload/workload.ts';
import { resourceOf } from '../../workload/workload.ts';
import type { Run } from '../change.ts';
import type { MigrationRun } from './options.ts';

const workloadOfKind = ({ context, options }: Run, kind: WorkloadKind | undefined): Promise<StatefulSet | null> =>
  context.client
    .get<StatefulSet>({ ...resourceOf({ kind }), namespace: options.namespace }, options.name)
    .catch(nullIfMissing);

export const liveSource = (run: MigrationRun): Promise<StatefulSet | null> => workloadOfKind(run, run.options.kind);

/** After a cut-over has been undone, waits for its source. Returns what is still wrong when time is up. */
export async function whySourceIsDown(run: Run): Promise<string | undefined> {
  const hasMigrated = run.journal.state.keptVolumes.length > 0;
  if (hasMigrated) return undefined;
  // The journal does not say which kind it is, and one name has only one lock.
  const set = (await workloadOfKind(run, 'StatefulSet')) ?? (await workloadOfKind(run, 'Deployment'));
  return set === null ? undefined : (await confirmServing(run.context, set))?.why;
}

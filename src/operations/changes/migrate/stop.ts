// Begins a cut-over. From here on, changes/settle-cut-over.ts finishes or undoes it.

import { rfc3339Micro } from '../../../base/time.ts';
import type { Pod } from '../../base/observed.ts';
import { isMarked } from '../../custody/created.ts';
import { holdClaimNames } from '../../custody/migration/placeholders.ts';
import { hasSameLayout, withOrigin } from '../../custody/migration/sides.ts';
import { retain } from '../../custody/swap/rebind.ts';
import { stopWorkload } from '../../custody/swap/stop.ts';
import { newSetId, recordOutgoing } from '../../custody/swap/swap.ts';
import type { Migration, MigrationSet, Swap } from '../../custody/volume-sets/set.ts';
import { createSet } from '../../custody/volume-sets/store.ts';
import { detached, liveVersionOf } from '../../workload/objects.ts';
import { referenceTo } from '../../workload/workload.ts';
import { type Run, refuse } from '../change.ts';
import { startedAgain } from '../settle-cut-over.ts';
import type { MigrationRun } from './options.ts';
import { protectOtherData } from './replicas.ts';
import type { Source } from './source.ts';

export interface Stopped {
  readonly swap: Swap<MigrationSet>;
  /** When the primary was told to stop, on the monotonic clock. */
  readonly at: number;
  /** @throws OperationError if the source may have run since */
  check(): Promise<void>;
}

type Incoming = Pick<MigrationSet, 'id' | 'workload' | 'bindings' | 'objects'> & {
  readonly migration: Omit<Migration, 'replaces'>;
};

export async function stopSource(run: MigrationRun, source: Source, given: Incoming, to: string): Promise<Stopped> {
  const {
    context,
    journal,
    options: { namespace },
  } = run;
  const replaces = source.parts.map((part) => ({ ...part, workload: detached(part.workload) }));
  const incoming: MigrationSet = {
    ...given,
    kind: 'migration',
    phase: 'staged',
    namespace,
    workloadUid: undefined,
    templates: [],
    leaderRecords: [],
    bindings: given.bindings.map((each) => withOrigin(each, source.set, source.claim)),
    createdAt: rfc3339Micro(context.clock.now()),
    reason: `migrated from ${referenceTo(source.set)}`,
    migration: { ...given.migration, replaces },
  };
  await journal.save({ replacement: { kind: 'cut-over', phase: 'preparing', id: incoming.id } });
  await createSet(context, incoming);
  const details = { id: newSetId(context, 'old'), reason: `before its migration to ${to}`, objects: incoming.objects };
  const isHelper = (pod: Pod): boolean => isMarked(pod, journal.state.token);
  const outgoing = (await recordOutgoing(context, incoming, details, isHelper)) as MigrationSet;
  // The way back starts the recorded workload, so it must be the one that has this data.
  if (!hasSameLayout(outgoing.workload, source.set))
    refuse(`${referenceTo(source.set)} was updated after the plan was made. Run the command again`);
  await protectOtherData(run, source, outgoing);
  await retain(context, outgoing.bindings);
  await holdClaimNames(context, incoming);
  context.report({ kind: 'waiting', reason: 'stopping all members' });
  for (const { workload } of source.parts.slice(1)) await stopWorkload(context, namespace, workload);
  const at = context.clock.monotonic();
  const { metadata } = await stopWorkload(context, namespace, source.set, { needsData: true });
  const check = async (): Promise<void> => {
    const live = await liveVersionOf(context, namespace, source.set);
    if (live?.metadata.uid !== metadata.uid || live?.metadata.generation !== metadata.generation)
      throw startedAgain(run);
  };
  return { swap: { incoming, outgoing }, at, check };
}

export const secondsSince = ({ context }: Run, at: number): number =>
  Math.round((context.clock.monotonic() - at) / 1000);

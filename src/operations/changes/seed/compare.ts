// Compares a running replica's tables with the leader's, at one position of the log, while clients go on writing.

import { OperationError } from '../../base/context.ts';
import { listed, shortened } from '../../base/text.ts';
import type { Seeder } from '../../databases/restart/seeder.ts';
import { leadersOf } from '../../policy/snapshot.ts';
import type { Dialog } from '../../workload/transfer/dialog.ts';
import type { Member } from '../../workload/transfer/member.ts';
import type { Run } from '../change.ts';
import { untilHealthy } from '../gate/restart.ts';
import { look } from '../gate/view.ts';
import { serverIn } from './source.ts';

/** A schema change is not isolated by a snapshot, so it can fail one comparison, or make it find a difference. */
const ATTEMPTS = 3;

/** By table: its row count and checksum, or an empty text if they cannot be measured exactly. */
export type Measures = ReadonlyMap<string, string>;

export const differingIn = (leader: Measures, replica: Measures): readonly string[] =>
  [...new Set([...leader.keys(), ...replica.keys()])].filter((table) => leader.get(table) !== replica.get(table));

async function measuresIn(dialog: Dialog): Promise<Measures> {
  const measures = new Map<string, string>();
  await dialog.expect('end', (line) => {
    const [kind, table = '', ...values] = line.split('\t');
    if (kind === 'table') measures.set(table, values.join());
  });
  return measures;
}

async function measureBoth(seeder: Seeder, leader: Member, replica: Member): Promise<readonly [Measures, Measures]> {
  const follower = await replica.open(seeder.measureReplica);
  let source: Dialog | undefined;
  try {
    await follower.expect('paused');
    source = await leader.open(seeder.measureLeader);
    follower.proceed(await source.expect('position'));
    return await Promise.all([measuresIn(source), measuresIn(follower)]);
  } finally {
    follower.close();
    source?.close();
  }
}

/** @throws OperationError unless the replica has the same rows as the leader */
export async function compareWithLeader(run: Run, seeder: Seeder, name: string): Promise<void> {
  const { context } = run;
  let problem = '';
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    if (attempt > 0) await untilHealthy(run, name);
    const { snapshot } = await look(run);
    const [leader = ''] = leadersOf(snapshot).filter((each) => each !== name);
    const measured = await measureBoth(seeder, serverIn(run, snapshot, leader), serverIn(run, snapshot, name)).catch(
      ({ message }: Error) => {
        context.signal.throwIfAborted();
        problem = `${name} replicates, but its data could not be compared with the leader's: ${shortened(message)}`;
      },
    );
    if (measured === undefined) continue;
    const differing = differingIn(...measured);
    problem = `${name} replicates, but differs from ${leader} in ${listed(differing)}. Check whether a client writes to it, and rebuild it again`;
    if (differing.length > 0) continue;
    const inexact = [...measured[0]].flatMap(([table, values]) => (values === '' ? table : []));
    if (inexact.length > 0)
      context.note(
        `these tables have no snapshots, so they were compared only as they were loaded: ${listed(inexact)}`,
      );
    return untilHealthy(run, name);
  }
  throw new OperationError(problem);
}

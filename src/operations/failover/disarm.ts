// Takes Perdure's settings off a database's members, so that its commits no longer depend on the operator.
import { parsedObject } from '../../base/json.ts';
import { keyOf } from '../../client/meta.ts';
import { STATEFUL_SETS } from '../../client/resources.ts';
import { type Context, OperationError } from '../base/context.ts';
import type { DataPolicy } from '../base/data-policy.ts';
import { FAILOVER_ANNOTATION, isMarkedForFailover } from '../base/failover.ts';
import type { StatefulSet } from '../base/observed.ts';
import { standbyOf } from '../base/standby-set.ts';
import { shortened } from '../base/text.ts';
import { type MemberTransport, memberTransport } from '../members/transport.ts';
import { nameOf } from '../workload/objects.ts';
import { type Database, execIn, isReplicated, readDatabase } from './database.ts';
import { findLock } from './lock.ts';
import { ask } from './observe.ts';
import { annotate } from './steps.ts';

/** The record may be gone, and a delayed step may have a higher term than any member has seen. */
const TERM_MARGIN = 100;

/** Reads the database as the DataPolicy did that has marked this StatefulSet. */
export function readMarked(context: Context, set: StatefulSet): Promise<Database> {
  const { namespace, annotations } = set.metadata;
  const marked = parsedObject<{ sets?: unknown }>(annotations?.[FAILOVER_ANNOTATION] ?? '') ?? {};
  // A restore or a migration can copy the annotation to a StatefulSet of another name.
  const isOwn = Array.isArray(marked.sets) && marked.sets.includes(nameOf(set));
  const spec = isOwn ? marked : { ...marked, sets: [] };
  return readDatabase(context, { metadata: { namespace, name: nameOf(set) }, spec } as unknown as DataPolicy);
}

/** @throws OperationError if a member may still have the settings. The StatefulSet then stays marked. */
export async function disarm(context: Context, transport: MemberTransport, set: StatefulSet): Promise<void> {
  const database = await readMarked(context, set);
  if (!isReplicated(database)) return void (await annotate(context, set, null));
  const { driver, members } = database;
  // The wait is what keeps a deposed leader from acknowledging commits.
  if ((await findLock(context, database))?.isPromotion) throw new OperationError('a standby is taking over');
  const answers = await Promise.all(members.map((member) => ask({ context, transport, database }, member).ended));
  const reports = answers.map((answer) => (answer instanceof Error ? undefined : answer));
  const term = Math.max(0, ...reports.map((report) => report?.term ?? 0)) + TERM_MARGIN;
  // The operator's own standbys are about to be removed, and one may never have had a node.
  const silent = members.findIndex((each, at) => answers[at] instanceof Error && standbyOf(each.set) === undefined);
  const isLastPass = silent < 0;
  const execOf = (index: number) => execIn(context, transport, database, members[index]);
  const attachAll = async (keepsNames: boolean): Promise<void> => {
    for (const [index, report] of reports.entries())
      if (report?.role === 'follower' && report.name !== null)
        await driver.attach(execOf(index), {
          term,
          name: keepsNames ? report.name : null,
          keepBytes: 0,
          avoid: undefined,
        });
  };
  // With the new term, a standby refuses a promotion that rests on a record from before the wait was ended.
  await attachAll(true);
  for (const [index, report] of reports.entries())
    if (report?.role === 'leader' && (report.waitsFor.length > 0 || (isLastPass && report.term > 0)))
      await driver.waitFor(execOf(index), { term, names: [], keepBytes: 0 });
  await attachAll(false);
  if (set.spec.replicas === 0) throw new OperationError('it is scaled to 0');
  if (!isLastPass)
    throw new OperationError(
      `${members[silent]!.name} cannot be queried: ${shortened((answers[silent] as Error).message)}`,
    );
  await annotate(context, set, null);
}

/**
 * For an operator that is being removed. Without it, commits would wait for ever once their standbys were replaced.
 * @throws OperationError that names the StatefulSets whose commits may still wait
 */
export async function disarmAll(context: Context): Promise<void> {
  const { client, clock, report } = context;
  const transport = memberTransport(client, clock, undefined, context);
  const failures: string[] = [];
  for (const set of (await client.list<StatefulSet>(STATEFUL_SETS)).items.filter(isMarkedForFailover)) {
    try {
      await disarm(context, transport, set);
      report({ kind: 'step', step: 'release', description: `${keyOf(set)}: turned failover off` });
    } catch (error) {
      context.signal.throwIfAborted();
      failures.push(`\n  ${keyOf(set)}: ${(error as Error).message}`);
    }
  }
  if (failures.length > 0)
    throw new OperationError(
      `the commits of these databases may still wait for their standbys. Once their members run, run "perdure operator --release":${failures.join('')}`,
    );
}

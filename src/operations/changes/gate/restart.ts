// Takes one member down, and waits until it is healthy again.

import { STATEFUL_SETS } from '../../../client/resources.ts';
import { failedTo } from '../../base/context.ts';
import type { DataCopy } from '../../base/data-policy.ts';
import type { Member } from '../../base/facts/set-facts.ts';
import { unlessForbidden } from '../../base/reads.ts';
import { advance } from '../../custody/custodian.ts';
import { LOSS_ADVICE, recordsLoss } from '../../custody/losses.ts';
import { accepts } from '../../custody/risks.ts';
import type { MemberSet } from '../../custody/volume-sets/set.ts';
import { setsIn, updateSet } from '../../custody/volume-sets/store.ts';
import { whyUnsteady } from '../../policy/crash-loop.ts';
import type { Run, Step } from '../change.ts';
import type { Disruption } from '../change-record.ts';
import { detailsOf } from '../change-record.ts';
import { RestartUndone } from '../set/revert.ts';
import { waitUntil } from '../wait.ts';
import { complete } from './actions.ts';
import { confirmStart, copyOfStopped, discardIfProved, discardIfUnused, whereKept } from './data-copy.ts';
import { evictMember, type Gate } from './evict.ts';
import { RoleWatch } from './failover.ts';
import { podNamed, release } from './hold.ts';
import { whyNotBack } from './judge.ts';
import { releaseLog } from './keep-log.ts';
import { confirmOutcome, confirmPorts } from './outcome.ts';
import { withdrawOverride } from './override.ts';
import { untilPodIs } from './pod-start.ts';
import { type Intent, untilNoSideEffects } from './side-effects.ts';
import { crashesOf, soak } from './soak.ts';
import { StrandedWatch } from './stranded.ts';
import { look, memberIn } from './view.ts';

/**
 * Waits until a member is healthy. Then marks any old volumes kept from a swap as outdated, because they will miss the
 * member's new writes.
 */
export async function untilHealthy(run: Run, name: string, roles = new RoleWatch(run, name)): Promise<void> {
  const stranded = new StrandedWatch(run, name);
  await waitUntil(run, `${name} is healthy`, async () => {
    await untilPodIs(run, name, 'Ready');
    const view = await look(run);
    const why = whyNotBack(memberIn(view, name), view.snapshot);
    const { data } = view.snapshot;
    // The next write may destroy the lost data, so the advice cannot wait for the timeout.
    if (recordsLoss(data?.history)) run.context.harm('lost-data', LOSS_ADVICE);
    roles.note(view.snapshot);
    await stranded.note(view.snapshot);
    return why?.message ?? null;
  });
  for (const kept of (await setsIn(run.context, run.options.namespace).catch(unlessForbidden)) ?? [])
    if (kept.kind === 'member' && kept.member === name && kept.phase !== 'outdated')
      await updateSet<MemberSet>(run.context, kept, { phase: 'outdated' });
  roles.conclude();
}

/** Keeps the proof of the kept volumes up to date. `restarted` is the member that this run has just restarted. */
export async function advanceLedger({ context, options: { namespace, name } }: Run, restarted?: string): Promise<void> {
  await advance(
    context,
    { namespace, workload: await context.client.get({ ...STATEFUL_SETS, namespace }, name) },
    restarted,
  );
}

/** Waits until a member is healthy and not in a crash loop. Use it for members that an earlier run restarted. */
export const untilSteady = (run: Run, name: string): Promise<void> =>
  waitUntil(run, `${name} stays up`, async () => {
    await untilHealthy(run, name);
    return whyUnsteady(memberIn(await look(run, { query: false }), name), run.context.clock.now());
  });

export const steadyCheck = ({ name }: Member): Step => ({
  name: 'check',
  description: `check that ${name} is healthy after the earlier run`,
  run: (run) => untilSteady(run, name),
});

/**
 * Checks that the restarted members stay up, and then that the last of them is still healthy. The others need no new
 * health check, because they passed one just before the last restart.
 */
export async function confirmRestarts(run: Run, soakMs: number): Promise<void> {
  if (!(await soak(run, soakMs))) return;
  const { member, hasLed } = run.restarts.at(-1)!;
  const { snapshot } = await look(run, { query: false });
  if (snapshot.facts.members.some(({ name }) => name === member))
    await untilHealthy(run, member, new RoleWatch(run, member, hasLed));
}

/** Undoes the preparations for stopping a member. The journal records which member was prepared, and how. */
export async function endDisruption(run: Run): Promise<void> {
  const { disruption } = run.journal.state;
  if (disruption === undefined) return;
  await withdrawOverride(run);
  await discardIfUnused(run, disruption);
  // If the undo fails, for example because the member stays down, only warn. Throwing would leave this change holding
  // its lock on the StatefulSet. That lock would block the command that repairs the member.
  if (disruption.action !== undefined)
    await complete(run, 'afterStart').catch((error: Error) => {
      run.context.signal.throwIfAborted();
      run.context.warn(
        'unfinished',
        `the database may still be prepared for a restart of ${disruption.member}: ${error.message}`,
      );
    });
  await run.journal.save({ disruption: undefined });
}

/**
 * Waits for a member that an interrupted change may have stopped. If the member was healthy before, it must become
 * healthy again. Otherwise it is enough that its pod exists.
 */
export async function awaitReturn(run: Run, disruption: Disruption): Promise<void> {
  const { member, wasHealthy } = disruption;
  const exists = async (): Promise<string | null> => {
    const { pod } = memberIn(await look(run, { query: false }), member);
    return pod === null || pod.metadata.deletionTimestamp ? `${member} has not been recreated yet` : null;
  };
  const kept = await copyOfStopped(run, disruption);
  await namingCopy(run, member, kept, () =>
    wasHealthy ? untilHealthy(run, member) : waitUntil(run, `${member} exists`, exists),
  );
  if (kept !== undefined) await discardIfProved(run, member, kept);
}

/** If `work` fails, says where the copy of the member's data is. */
const namingCopy = <T>(run: Run, member: string, copy: DataCopy | undefined, work: () => Promise<T>): Promise<T> =>
  work().catch((error: unknown) => {
    if (copy !== undefined && !(error instanceof RestartUndone))
      run.context.warn('unfinished', whereKept(member, copy));
    throw error;
  });

/** Waits until a restarted member is healthy. @throws OperationError if it has started with other data than `copy` */
async function untilBack(run: Run, member: string, roles: RoleWatch, copy: DataCopy | undefined): Promise<void> {
  await namingCopy(run, member, copy, async () => {
    if (copy !== undefined) await confirmOrUndo(run, member, copy, true);
    await untilPodIs(run, member, 'running');
    if (run.journal.state.disruption!.action !== undefined) await complete(run, 'afterStart');
    await untilHealthy(run, member, roles);
  });
  if (copy !== undefined) await discardIfProved(run, member, copy);
}

/** An undo counts only once the member is healthy, and its followers have had time to connect. */
const confirmOrUndo = (run: Run, member: string, copy: DataCopy, isWatched: boolean): Promise<void> =>
  confirmStart(run, member, copy, isWatched).catch(async (error: unknown) => {
    if (error instanceof RestartUndone)
      await confirmOutcome(run, run.journal.state.standing!).catch(
        failedTo(run.context, `${error.message}\nBut the database is not back`),
      );
    throw error;
  });

/** Judges the start of a leader that an interrupted change has stopped. */
export async function concludeRestart(run: Run): Promise<void> {
  const { disruption } = run.journal.state;
  const copy = disruption && (await copyOfStopped(run, disruption));
  if (copy === undefined) return;
  await namingCopy(run, disruption!.member, copy, () => confirmOrUndo(run, disruption!.member, copy, false));
}

/**
 * Evicts a member once that is safe, and waits until it is healthy again (unless `gate.staysBroken` is set).
 * `whileDown` runs after the member's containers have exited, and before its next pod is created.
 */
export async function restart(
  run: Run,
  member: string,
  gate: Gate & Intent = {},
  whileDown?: () => Promise<void>,
): Promise<void> {
  const { clock } = run.context;
  if (gate.judge === undefined) await untilNoSideEffects(run, member, gate);
  const stoppedAt = await evictMember(run, member, gate, whileDown !== undefined).catch(async (error: unknown) => {
    const { disruption } = run.journal.state;
    // If the pod cannot be read, the copy may be needed.
    const copy = disruption && (await copyOfStopped(run, disruption).catch(() => disruption.copy));
    return namingCopy(run, member, copy, () => Promise.reject(error));
  });
  await whileDown?.();
  await release(run);
  if (gate.staysBroken) return;
  const roles = new RoleWatch(run, member);
  await untilBack(run, member, roles, run.journal.state.disruption!.copy);
  await releaseLog(run, member);
  await advanceLedger(run, member);
  await run.journal.save({ disruption: undefined });
  const healthyAt = clock.monotonic();
  const pod = await podNamed(run, member);
  const seconds = Math.round((healthyAt - stoppedAt) / 100) / 10;
  run.restarts.push({
    member,
    healthyAt,
    seconds,
    uid: pod?.metadata.uid,
    crashes: crashesOf(pod),
    hasLed: roles.hasLed,
  });
  const { standing } = run.journal.state;
  const former = detailsOf(run.journal.state, 'recreate')?.former;
  if (former && standing && !gate.isUndo && !roles.hasLed && !accepts(run.options, 'broken-connections'))
    await confirmPorts(run, member, standing);
}

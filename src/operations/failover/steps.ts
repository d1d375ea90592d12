// Carries out what arm.ts decides.
import { deepEqual } from '../../base/json.ts';
import { rfc3339 } from '../../base/time.ts';
import { STATEFUL_SETS } from '../../client/resources.ts';
import type { Context } from '../base/context.ts';
import { type DataPolicy, policySpec, setsOf } from '../base/data-policy.ts';
import { FAILOVER_ANNOTATION, type FailoverStatus, type LogMark } from '../base/failover.ts';
import type { StatefulSet } from '../base/observed.ts';
import { shortened } from '../base/text.ts';
import { nameOf } from '../workload/objects.ts';
import type { Arming, ArmingStep } from './arm.ts';
import { execIn, keepBytesOf, memberNamed, type PlacedMember } from './database.ts';
import { mayBeOverwritten } from './lost-data.ts';
import type { Reach } from './observe.ts';
import { swapRecord } from './record.ts';
import { type SeenMember, type Survey, standbyReportOf } from './survey.ts';

/** A standby that has just died must not keep the operator from the leader for long. */
const STEP_MS = 15_000;

export const annotate = ({ client }: Context, set: StatefulSet, value: string | null): Promise<unknown> =>
  client.patch({ ...STATEFUL_SETS, namespace: set.metadata.namespace ?? '' }, nameOf(set), 'merge', {
    metadata: { annotations: { [FAILOVER_ANNOTATION]: value } },
  });

/** The former leader's address, unless the present leader has got it again. */
export const addressToAvoid = (former: string | undefined, leader: PlacedMember | undefined): string | undefined =>
  former === leader?.pod?.status.podIP ? undefined : former;

/** Returns the record that the step has proved, if any. */
async function run(reach: Reach, record: FailoverStatus, step: ArmingStep): Promise<FailoverStatus | undefined> {
  const { context, transport, database } = reach;
  const { driver } = database;
  const { term } = record;
  const leader = memberNamed(database, record.leader);
  const member = 'member' in step ? memberNamed(database, step.member) : leader;
  const exec = execIn(context, transport, database, member, STEP_MS);
  const keepBytes = keepBytesOf(member);
  switch (step.kind) {
    case 'wait':
      return void (await driver.waitFor(exec, { term, names: step.names, keepBytes }));
    case 'attach': {
      const avoid = addressToAvoid(record.formerAddress, leader);
      return void (await driver.attach(exec, { term, name: step.name, keepBytes, avoid }));
    }
    case 'copy-settings':
      return void (await driver.copySettings(execIn(context, transport, database, leader, STEP_MS), exec, { term }));
    case 'prove':
      if (await driver.prove(exec, { term, names: step.standbys.map(({ name }) => name) }))
        return { ...record, armed: true, standbys: step.standbys };
      throw new Error('no standby is known to have caught up');
  }
}

/** The survey that follows shows whether it has worked. */
export async function silenceLeader({ context, transport, database }: Reach, record: FailoverStatus): Promise<void> {
  const exec = execIn(context, transport, database, memberNamed(database, record.leader), STEP_MS);
  await database.driver.silence(exec, record).catch(() => {});
}

/** Only the leader shows which standbys it may have overwritten, and it may be gone when one is to be promoted. */
export async function markOverwritten(reach: Reach, survey: Survey, record: FailoverStatus): Promise<void> {
  const { context, transport, database } = reach;
  const unmarked = survey.standbys.filter(
    (each) => mayBeOverwritten(each, survey, record) && !standbyReportOf(each)?.isOverwritten,
  );
  const mark = ({ name }: SeenMember): Promise<void> =>
    database.driver.markOverwritten(execIn(context, transport, database, memberNamed(database, name), STEP_MS), record);
  await Promise.allSettled(unmarked.map(mark));
}

export interface Armed {
  readonly policy: DataPolicy;
  /** A step has succeeded, so the survey is outdated. */
  readonly hasProgressed: boolean;
  readonly error: string | undefined;
}

/** @throws RecordChanged */
export async function carryOut(reach: Reach, arming: Arming, mark: LogMark | undefined): Promise<Armed> {
  const { context, database } = reach;
  const { steps } = arming;
  const record = { ...arming.record, observedAt: rfc3339(context.clock.now()), mark };
  const { set } = memberNamed(database, record.leader)!;
  const annotation = JSON.stringify({
    sets: setsOf(database.policy),
    connection: policySpec(database.policy).connection,
  });
  if (set.metadata.annotations?.[FAILOVER_ANNOTATION] !== annotation) await annotate(context, set, annotation);
  const isNew = steps.length > 0 || !deepEqual(arming.record, database.policy.status?.failover);
  let policy = isNew ? await swapRecord(context, database.policy, record) : database.policy;
  const results = await Promise.all(steps.map((step) => run(reach, record, step).catch((error: Error) => error)));
  for (const result of results)
    if (result !== undefined && !(result instanceof Error)) policy = await swapRecord(context, policy, result);
  const errors = steps.flatMap((step, index) => {
    const result = results[index];
    return result instanceof Error
      ? `${'member' in step ? step.member : record.leader}: ${shortened(result.message)}`
      : [];
  });
  return { policy, hasProgressed: errors.length < steps.length, error: errors[0] };
}

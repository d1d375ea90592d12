// What a drill needs to know of a database that its DataPolicy fails over.
import type { Context } from '../operations/base/context.ts';
import {
  DATA_POLICIES,
  type DataPolicy,
  type PolicyStatus,
  policyFor,
  policySpec,
} from '../operations/base/data-policy.ts';
import { failoverCondition } from '../operations/base/failover.ts';
import type { Reason } from '../operations/base/reason.ts';
import { STANDBYS_READY } from '../operations/base/standby-set.ts';
import type { Database } from './database.ts';
import { WEAK } from './strength.ts';

/** The reasons of the conditions that only a change of the manifests clears. */
const LASTING: readonly unknown[] = [
  'NotSupported',
  'ManagedElsewhere',
  'PolicyPaused',
  'OtherPolicy',
  'MemberUnfit',
  'StandbysRefused',
];

/** Undefined unless the manifests turn failover on. */
async function statusOf(
  { client }: Context,
  { namespace, sets, policies }: Database,
): Promise<PolicyStatus | undefined> {
  const policy = sets
    .map(({ metadata }) => policyFor(namespace, metadata.name ?? '', policies))
    .find((each) => policySpec(each).failsOver);
  if (policy === undefined) return undefined;
  return (await client.get<DataPolicy>({ ...DATA_POLICIES, namespace }, policy.metadata.name ?? '')).status ?? {};
}

/** A database that is meant to fail over is at full strength only while it can. */
export async function whyUnarmed(context: Context, database: Database): Promise<Reason | undefined> {
  const status = await statusOf(context, database);
  if (status === undefined) return undefined;
  const condition = failoverCondition(status, context.clock.now());
  const ofStandbys = status.conditions?.find(({ type }) => type === STANDBYS_READY);
  if (ofStandbys?.status === 'False') return WEAK.StandbysMissing({ code: ofStandbys.reason, why: ofStandbys.message });
  if (condition?.status === 'True') return undefined;
  return WEAK.CannotFailOver({ code: condition?.reason, why: condition?.message ?? 'it has not been checked yet' });
}

export const staysUnarmed = ({ params }: Reason): boolean => LASTING.includes(params.code);

/** It increases with each promotion, after which the leader has the same name and another volume. */
export const timelineOf = async (context: Context, database: Database): Promise<number> =>
  (await statusOf(context, database))?.failover?.timeline ?? 0;

import type { KubeObject } from '../schema/object.ts';
import { contextOf, failedTo, type OperationContext, OperationError, unlessCancelled } from './base/context.ts';
import type { SetDataFacts } from './base/member-facts.ts';
import { listed } from './base/text.ts';
import { checkedProfile } from './members/check-profile.ts';
import { type DataProfile, profilesIn, queryDatabase } from './members/index.ts';
import { accessTo } from './members/query-set.ts';
import { type TracedQuery, traced } from './members/trace.ts';
import { inspect } from './why/index.ts';

export interface TryProfileOptions {
  readonly namespace: string;
  /** The name of a StatefulSet. */
  readonly name: string;
  /**
   * The name of a profile, or a DataProfile object. The object does not have to exist in the cluster. Default: the
   * profile that matches the StatefulSet.
   */
  readonly profile?: string | KubeObject | undefined;
}

export interface ProfileTrial {
  readonly queries: readonly TracedQuery[];
  readonly facts: SetDataFacts;
}

function named(name: string, profiles: readonly DataProfile[]): DataProfile {
  const profile = profiles.find((each) => each.name === name);
  if (profile !== undefined) return profile;
  throw new OperationError(
    `there is no profile ${name}. Choose one of ${listed(
      profiles.map((each) => each.name),
      100,
    )}`,
  );
}

/**
 * Sends a profile's queries to the members of a StatefulSet. Uses the connection settings of the set's DataPolicy. The
 * profile's actions, such as a switchover, are not run.
 * @throws OperationError
 */
export async function tryProfile(options: TryProfileOptions, given: OperationContext): Promise<ProfileTrial> {
  const context = contextOf(given);
  const { client, clock, signal } = context;
  const { namespace, name, profile } = options;
  const subject = { kind: 'StatefulSet', namespace, name } as const;
  const chosen =
    typeof profile === 'string' ? named(profile, await profilesIn(client)) : profile && checkedProfile(profile);
  const observed = await unlessCancelled(signal, inspect(client, subject, clock)).catch(
    failedTo(context, 'cannot query the cluster'),
  );
  if (!observed.statefulSets.some(({ metadata }) => metadata.name === name))
    throw new OperationError(`StatefulSet ${name} not found in namespace ${namespace}`);
  const found = await accessTo(subject, observed, context, chosen);
  if (found === undefined)
    throw new OperationError(
      `StatefulSet ${name} has no running pod${chosen === undefined ? ', or no profile matches it. Name one with --profile or -f' : ''}`,
    );
  const { access, profiles } = found;
  const credentials = await access.credentials?.().catch(failedTo(context, 'cannot log in'));
  const { transport, queries } = traced(access.transport, clock, credentials?.password);
  const facts = await unlessCancelled(
    signal,
    queryDatabase({ ...access, transport }, () => clock.now(), profiles),
  );
  return { queries, facts };
}

import type { Context } from '../base/context.ts';
import { policyFor, policySpec, setsOf } from '../base/data-policy.ts';
import type { SetDataFacts } from '../base/member-facts.ts';
import type { Observed } from '../base/observed.ts';
import { observedLosses } from '../base/recorded-loss.ts';
import type { Subject } from '../base/subject.ts';
import type { DataProfile } from '../databases/profile.ts';
import type { LoginSecret } from './init-login.ts';
import type { DatabaseAccess } from './session.ts';

/**
 * Returns what is needed to query a StatefulSet's database. Uses the connection settings of the set's DataPolicy, if
 * there is one. Returns undefined if no profile matches the set or no member is running.
 */
export async function accessTo(
  subject: Subject,
  observed: Observed,
  context: Pick<Context, 'client' | 'clock' | 'lendsShell' | 'hanging'>,
  chosen?: DataProfile,
  secret?: LoginSecret,
): Promise<{ readonly access: DatabaseAccess; readonly profiles: readonly DataProfile[] } | undefined> {
  const { client, clock } = context;
  const here = observed.statefulSets.filter(({ metadata }) => metadata.namespace === subject.namespace);
  const set = here.find(({ metadata }) => metadata.name === subject.name);
  if (subject.kind !== 'StatefulSet' || set === undefined) return undefined;
  const members = await import('./index.ts');
  const policy = policyFor(subject.namespace, subject.name, observed.policies ?? []);
  const { connection: stated, maxLag } = policySpec(policy);
  const connection = secret === undefined ? stated : { ...stated, secret };
  const profiles = await members.profilesIn(client);
  const profile = chosen ?? members.profileFor(set, profiles, connection.container);
  const pods = members.runningOf(set, observed.pods);
  if (profile === undefined || pods.length === 0) return undefined;
  const names = policy === undefined ? [] : setsOf(policy);
  const discovered = members.discoverPartners(set, here, profiles);
  const partners = here
    .filter((other) => other !== set && (names.includes(other.metadata.name ?? '') || discovered.includes(other)))
    .map((other) => ({
      set: other,
      pods: members.runningOf(other, observed.pods),
      discovered: !names.includes(other.metadata.name ?? ''),
    }));
  const access: DatabaseAccess = {
    sets: [{ set, pods }, ...partners],
    profile: { ...profile, connection },
    transport: members.memberTransport(client, clock, undefined, context),
    credentials: () => members.credentialsIn(client, subject.namespace, connection),
    maxLag,
  };
  return { access, profiles };
}

/**
 * Queries the members of a StatefulSet, and of any other StatefulSets that belong to the same database. Returns
 * undefined if no profile matches the set or no member is running.
 */
export async function querySet(
  subject: Subject,
  observed: Observed,
  context: Pick<Context, 'client' | 'clock' | 'lendsShell' | 'hanging'>,
  secret?: LoginSecret,
): Promise<SetDataFacts | undefined> {
  const found = await accessTo(subject, observed, context, undefined, secret);
  if (found === undefined) return undefined;
  const { queryDatabase, readMemberLogs, withHistory, withLogFindings } = await import('./index.ts');
  const reports = await queryDatabase(found.access, () => context.clock.now(), found.profiles);
  // Read the logs last, so that they show why a query was rejected.
  const data = withLogFindings(reports, await readMemberLogs(found.access, context.client, context.clock));
  const stored = policyFor(subject.namespace, subject.name, observed.policies ?? [])?.status?.history;
  const history = stored ?? observedLosses(found.access.sets[0]!.set, observed);
  return stored === undefined && history.length === 0 ? data : withHistory(data, history, observed.statefulSets);
}

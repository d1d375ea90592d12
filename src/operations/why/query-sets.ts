import { hasPorts } from '../../client/port-forward.ts';
import { type Context, unlessCancelled } from '../base/context.ts';
import { policyFor } from '../base/data-policy.ts';
import type { SetDataFacts } from '../base/member-facts.ts';
import type { Observed, Recognition, StatefulSet } from '../base/observed.ts';
import { subjectOf } from '../base/subject.ts';
import { World } from '../base/world.ts';
import { managerOf } from '../members/failover-manager.ts';
import { runningOf } from '../members/in-cluster.ts';
import { findInitLogin, hasAnswer, type LoginSecret } from '../members/init-login.ts';
import { accessTo, querySet } from '../members/query-set.ts';
import { allWithProfile, recognize } from '../members/recognize.ts';
import { hasProfile, unqueried } from './coverage.ts';
import { extended } from './observe.ts';

const AT_ONCE = 4;

const keyOf = ({ metadata }: StatefulSet): string => `${metadata.namespace}/${metadata.name}`;

const hasPolicy = ({ metadata: { namespace = '', name = '' } }: StatefulSet, { policies = [] }: Observed): boolean =>
  policyFor(namespace, name, policies) !== undefined;

/** Looks for another password only without a DataPolicy, so that a policy's failed login stays visible. */
async function queryWithLogin(
  set: StatefulSet,
  observed: Observed,
  context: Context,
): Promise<SetDataFacts | undefined> {
  // A slow member is a finding, so it is not given more time.
  const hasty = { ...context, hanging: undefined };
  const query = (secret?: LoginSecret) => querySet(subjectOf('StatefulSet', set), observed, hasty, secret);
  const data = await query();
  return hasPolicy(set, observed) ? data : ((await findInitLogin(context.client, set, data, query))?.data ?? data);
}

async function withCertificates(data: SetDataFacts, set: StatefulSet, observed: Observed, context: Context) {
  const found = await accessTo(subjectOf('StatefulSet', set), observed, context);
  const { withCertificatesRead } = await import('../members/index.ts');
  return found === undefined ? data : withCertificatesRead(data, found.access, context);
}

/** Adds what the members of these StatefulSets report. */
export async function withReports(
  observed: Observed,
  sets: readonly StatefulSet[],
  context: Context,
): Promise<Observed> {
  const reports: SetDataFacts[] = [];
  const recognized: Record<string, Recognition> = {};
  const before = new World(observed, context.clock.now());
  const query = async (set: StatefulSet): Promise<SetDataFacts | undefined> => {
    const known = await queryWithLogin(set, observed, context);
    if (known !== undefined) return hasPorts(context.client) ? withCertificates(known, set, observed, context) : known;
    if (hasProfile(set, before)) return undefined;
    const found = await recognize(context, set, runningOf(set, observed.pods));
    if (found === undefined) return undefined;
    recognized[keyOf(set)] = found;
    // A DataPolicy has no profile until the annotation is set, and the explanation must show what it sees.
    if (found.others.length > 0 || hasPolicy(set, observed)) return undefined;
    const statefulSets = allWithProfile(observed.statefulSets, set, found.profile);
    const data = await queryWithLogin(set, { ...observed, statefulSets }, context);
    return hasAnswer(data) ? data : undefined;
  };
  const managers = sets.flatMap((set) => managerOf(set, observed.statefulSets)?.set ?? []);
  const all = [...new Map([...sets, ...managers].map((set) => [keyOf(set), set])).values()];
  for (let at = 0; at < all.length; at += AT_ONCE) {
    const queries = all.slice(at, at + AT_ONCE).map(query);
    reports.push(...(await unlessCancelled(context.signal, Promise.all(queries))).flatMap((data) => data ?? []));
  }
  const world = new World({ ...observed, reports, recognized }, context.clock.now());
  return extended(world.observed, { unseen: unqueried(sets, world, 'no running pod was found') });
}

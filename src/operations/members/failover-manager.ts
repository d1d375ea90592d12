// Whether a failover manager in another StatefulSet could replace a leader. A server sees only the managers that are
// connected to it, so one that is down can be told from none only by its StatefulSet.
import type { SetDataFacts } from '../base/member-facts.ts';
import type { StatefulSet } from '../base/observed.ts';
import type { Reason } from '../base/reason.ts';
import { shortened } from '../base/text.ts';
import { isNoFailover, noFailover } from '../databases/failover-reasons.ts';
import { DATABASES, PROFILES } from '../databases/index.ts';
import type { DataProfile } from '../databases/profile.ts';
import { configMapsOf, refersTo } from '../databases/roles.ts';
import { NOT_RUNNING } from './facts.ts';
import { isOtherComponent } from './partners.ts';
import { profileFor } from './select.ts';
import { responds } from './verdicts.ts';

export interface Manager {
  readonly name: string;
  /** Undefined if none of its pods is running. */
  readonly data: SetDataFacts | undefined;
  /** Nothing in the manifests ties it to this database, but the namespace has no other that it could manage. */
  readonly isGuess: boolean;
}

export const managerProfileOf = (profile: string | undefined): DataProfile | undefined =>
  DATABASES.find((each) => each.manager !== undefined && each.profile?.name === profile)?.manager;

const areTied = (one: StatefulSet, other: StatefulSet): boolean =>
  refersTo(one, other) ||
  refersTo(other, one) ||
  isOtherComponent(one, other) ||
  configMapsOf(one).some((name) => configMapsOf(other).includes(name));

/** Finds the StatefulSet of a database's failover manager, also if that is scaled to 0. */
export function managerOf(
  set: StatefulSet,
  all: readonly StatefulSet[],
): { readonly set: StatefulSet; readonly isGuess: boolean } | undefined {
  const profile = profileFor(set, PROFILES);
  const wanted = managerProfileOf(profile?.name);
  if (wanted === undefined) return undefined;
  const { name, namespace } = set.metadata;
  const others = all.filter(({ metadata }) => metadata.namespace === namespace && metadata.name !== name);
  const managers = others
    .filter((each) => profileFor(each, PROFILES) === wanted)
    .toSorted((a, b) => (b.spec.replicas ?? 1) - (a.spec.replicas ?? 1));
  const tied = managers.find((each) => areTied(each, set));
  if (tied !== undefined) return { set: tied, isGuess: false };
  const hasRival = others.some((each) => profileFor(each, PROFILES) === profile && each.spec.replicas !== 1);
  return managers[0] === undefined || hasRival ? undefined : { set: managers[0], isGuess: true };
}

/** Why the manager would not replace the database's leader. Null if it would, or if there is no failover to make. */
export function whyManagerFails({ members }: SetDataFacts, { name, data, isGuess }: Manager): Reason | null {
  const [report, second] = members.filter(({ role }) => role === 'leader');
  // A leader with a term has a manager in its own pod.
  if (report === undefined || second !== undefined || members.length === 1 || report.term !== null) return null;
  const leader = report.name;
  const answers = data?.members.filter(responds) ?? [];
  if (report.managed !== true)
    return isGuess && answers.length > 0 ? null : noFailover.FailoverManagerDown({ leader, name });
  if (answers.length === 0)
    return noFailover.FailoverManagerUnknown({
      leader,
      name,
      error: shortened(data?.members[0]?.silent ?? NOT_RUNNING),
    });
  const losses = answers.flatMap(({ notices = [] }) => notices.find(({ why }) => isNoFailover(why))?.why ?? []);
  if (losses.length < answers.length) return null;
  return noFailover.FailoverQuorumLost({ leader, responding: Number(losses[0]!.params.responding) });
}

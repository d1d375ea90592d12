import { containersOf } from './pod-facts.ts';
import type { Member, SetFacts } from './set-facts.ts';

/** The restart count that indicates repeated crashes. A single restart can be a hiccup during startup. */
const MANY_RESTARTS = 2;

/** The member has crashed repeatedly and is not ready. */
export function crashed({ pod }: Member): boolean {
  if (pod === null) return false;
  return containersOf(pod).some(({ status, init }) => {
    const last = status?.lastState?.terminated ?? status?.state?.terminated;
    return (
      !init &&
      status !== undefined &&
      status.restartCount >= MANY_RESTARTS &&
      !status.ready &&
      last !== undefined &&
      last.exitCode !== 0
    );
  });
}

/**
 * Returns the followers that keep crashing. Every member except the first is assumed to be a follower. Returns an empty
 * list for an OrderedReady set, or if fewer than half of the followers crash.
 */
export function crashingFollowers({ ordered, members, replicas, outdated }: SetFacts): readonly Member[] {
  if (ordered) return [];
  // Ignore updated followers if the first member is still on an older revision and is not crashing. The new template is
  // then the more likely cause of their crashes.
  const isFirstOld = outdated.some((each) => each === members[0] && !crashed(each));
  const followers = members.slice(1).filter((each) => crashed(each) && (!isFirstOld || outdated.includes(each)));
  return followers.length < (replicas - 1) / 2 ? [] : followers;
}

import { deletesFor, firstUnhealthy, isHealthy, isUnavailable, type View } from '../view.ts';
import type { Invariant } from './invariant.ts';

/**
 * S7: a scale-down deletes a pod only if the pod belongs to the set, is outside the set's ordinal range, and is not
 * already terminating.
 */
export const condemnedOnly: Invariant = {
  id: 'S7',
  name: 'condemned-only',
  check(view) {
    const deletes = deletesFor(view, 'condemned');
    if (deletes.length === 0) return null;
    for (const { ordinal } of deletes) {
      const victim = view.condemned.find((member) => member.ordinal === ordinal);
      if (victim === undefined) return `removes pod ${ordinal}, which is not condemned`;
      if (victim.pod?.terminating) return `removes pod ${ordinal}, which is going already`;
    }
    return true;
  },
};

/**
 * S7: an OrderedReady set scales down one pod at a time, and always deletes the highest condemned (out-of-range) pod.
 */
export const condemnedDescending: Invariant = {
  id: 'S7',
  name: 'condemned-descending',
  check(view) {
    const [first, second] = deletesFor(view, 'condemned');
    if (!view.ordered || first === undefined) return null;
    if (second !== undefined) return `removes pods ${first.ordinal} and ${second.ordinal} at once`;
    const highest = view.condemned[0]?.ordinal;
    return first.ordinal === highest ? true : `removes pod ${first.ordinal} before pod ${highest ?? 'none'} is gone`;
  },
};

/** S7: an OrderedReady set removes a pod only while all retained pods are available. */
export const condemnedAfterRetained: Invariant = {
  id: 'S7',
  name: 'condemned-after-retained',
  check(view) {
    const [removed] = deletesFor(view, 'condemned');
    if (!view.ordered || removed === undefined) return null;
    const unhealthy = firstUnhealthy(view);
    return unhealthy === undefined
      ? true
      : `removes pod ${removed.ordinal} while pod ${unhealthy.ordinal} is not available`;
  },
};

/** S7: an OrderedReady set removes an unhealthy pod only if no lower condemned pod is unavailable. */
export const condemnedHealth: Invariant = {
  id: 'S7',
  name: 'condemned-health',
  check(view) {
    if (!view.ordered) return null;
    const [removed] = deletesFor(view, 'condemned');
    const victim = view.condemned.find((member) => member.ordinal === removed?.ordinal);
    if (victim === undefined || isHealthy(view.setting, victim.pod)) return null;
    const lower = lowestUnavailable(view);
    return lower?.ordinal === victim.ordinal
      ? true
      : `removes unhealthy pod ${victim.ordinal} before ${lower?.ordinal ?? 'none'}`;
  },
};

const lowestUnavailable = ({ condemned, setting }: View) =>
  condemned.findLast((member) => isUnavailable(setting, member.pod));

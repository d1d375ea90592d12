import type { Checker, CheckerContext, CheckerDefinition } from '../checker.ts';
import { JUDGED_WITHIN_MS, type Stop, Stops } from './stops.ts';

const NONE: Checker = {};

/**
 * Builds a checker that runs whenever a healthy database member is voluntarily stopped. `judge` creates the function
 * that checks each stop. That function returns a violation message, or null if the invariant holds.
 */
const whenStopped = (
  id: string,
  title: string,
  judge: (context: CheckerContext) => (stop: Stop, stops: Stops) => string | null,
): CheckerDefinition => ({
  id,
  title,
  create(context) {
    const { database } = context.world;
    if (!database) return NONE;
    const wrong = judge(context);
    const stops: Stops = new Stops(context, database, (stop) => {
      const why = wrong(stop, stops);
      if (why !== null) context.violated(`${stop.name} was stopped, but ${why}`);
    });
    return stops;
  },
});

export const D1 = whenStopped(
  'D1',
  'no member is stopped that holds the only copy of data or is needed for a majority',
  ({ clock }) =>
    ({ name, leaves, forgotten }, { database, policy }) => {
      const since = forgotten ? undefined : database.neededSinceMs(name);
      // A voting member that is needed for the majority normally must not be stopped. There are two exceptions: the
      // member is leaving for good, so that its vote no longer counts, or the policy sets `allowDowntime`.
      const isAllowed = leaves || policy?.spec?.rollout?.allowDowntime === true;
      if (since === undefined || (isAllowed && database.dialect.votes)) return null;
      const forMs = clock.monotonic() - since;
      return forMs <= JUDGED_WITHIN_MS ? null : `it had been unsafe to stop for ${Math.round(forMs / 1000)} s`;
    },
);

export const D2: CheckerDefinition = {
  id: 'D2',
  title: 'only one member is voluntarily disrupted at a time, and its permit is stored first',
  create(context) {
    const database = context.world.database ?? context.world.sharded;
    if (!database) return NONE;
    /** The members that were stopped and have not returned yet, each with the time of its stop. */
    const away = new Map<string, number>();
    const stops: Stops<typeof database> = new Stops(context, database, ({ name, pod }) => {
      // Stopping a pod to set its claims aside disrupts nothing, provided that it has no vote.
      const own = context.world.database;
      const isSetAside = stops.policy?.status?.scaleUp?.action?.uid === pod.metadata.uid;
      if (isSetAside && own?.voters.has(own.idOf(name)) === false) return;
      for (const [member, sinceMs] of away) if (stops.isBackSince(member, sinceMs)) away.delete(member);
      away.delete(name);
      const others = [...away.keys()];
      away.set(name, context.clock.monotonic());
      if (others.length > 0) context.violated(`${name} was stopped, but ${others.join(', ')} has not recovered`);
      else if (stops.policy?.status?.permit?.uid !== pod.metadata.uid)
        context.violated(`${name} was stopped, but no permit for it was stored`);
    });
    return stops;
  },
};

export const D3 = whenStopped(
  'D3',
  'a member that is scaled away is neither the leader nor a voter',
  ({ clock }) =>
    ({ name, leaves }, { database }) => {
      if (!leaves) return null;
      // Tolerate a race: if the member has only just rejoined the database, its stop may have been approved beforehand.
      if (clock.monotonic() - (database.rejoinedMs(name) ?? Number.NEGATIVE_INFINITY) <= JUDGED_WITHIN_MS) return null;
      if (database.dialect.votes)
        return database.voters.has(database.idOf(name)) ? 'it is still a voting member' : null;
      return database.ledForMs(name) > JUDGED_WITHIN_MS ? 'it is the leader' : null;
    },
);

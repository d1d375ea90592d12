// Invariants for the simulated sharded database. Its DataProfile reports whether each member may be stopped, and
// defines long-running actions, such as draining a member before its removal.
import type { ShardedDatabase } from '../../database/sharded.ts';
import { revisionOf } from '../at-rest.ts';
import type { CheckerContext, CheckerDefinition } from '../checker.ts';
import { isMember } from '../facts.ts';
import { JUDGED_WITHIN_MS, POLICY_KEY, type Stop, Stops } from './stops.ts';

/**
 * The longest allowed delay between the DataPolicy controller's decision and the resulting action on a member. It is
 * long because the controller may wait for several unresponsive members in turn before it acts.
 */
const STEP_WITHIN_MS = 60_000;

const whenStopped = (
  id: string,
  title: string,
  judge: (stop: Stop, database: ShardedDatabase, context: CheckerContext) => string | null,
): CheckerDefinition => ({
  id,
  title,
  create(context) {
    const { sharded } = context.world;
    if (!sharded) return {};
    return new Stops(context, sharded, (stop) => {
      const why = stop.forgotten ? null : judge(stop, sharded, context);
      if (why !== null) context.violated(`${stop.name} was stopped, but ${why}`);
    });
  },
});

export const A1 = whenStopped(
  'A1',
  'no member is stopped that a partition needs, or that is recovering',
  ({ name }, database, { clock }) => {
    if (database.isRecovering(name) && database.replicasOn(name) > 0) return 'it was recovering';
    const forMs = clock.monotonic() - (database.neededSinceMs(name) ?? Number.POSITIVE_INFINITY);
    return forMs > JUDGED_WITHIN_MS ? `a partition had needed it for ${Math.round(forMs / 1000)} s` : null;
  },
);

export const A2 = whenStopped(
  'A2',
  'a member is prepared before it is restarted, and drained before it is removed',
  ({ name, leaves }, database) => {
    const replicas = database.replicasOn(name);
    const isDrained = replicas === 0 && database.excluded.has(name);
    if (leaves) return isDrained ? null : `it was not drained: it has ${replicas} replicas`;
    return isDrained || database.isPrepared(name) ? null : 'it was not prepared';
  },
);

export const A3: CheckerDefinition = {
  id: 'A3',
  title: 'only a surplus member is drained or unregistered, and one member at a time is prepared or drained',
  create({ world: { sharded }, history, clock, evaluated, violated }) {
    if (!sharded) return {};
    const surplusAtMs = new Map<string, number>();
    return {
      on(entry) {
        if (entry.kind === 'write' && entry.event.key.startsWith('apps/statefulsets/')) {
          // Record when each member was last surplus (ordinal >= `spec.replicas`). Use the previous spec, because a
          // member that was surplus under that spec stayed surplus until now.
          const { metadata, spec } = entry.event.previous?.value ?? entry.event.entry.value;
          for (let at = spec.replicas; at < 10; at++) surplusAtMs.set(`${metadata.name}-${at}`, clock.monotonic());
        }
        if (entry.kind !== 'data' || !['prepare', 'exclude', 'unregister'].includes(entry.what)) return;
        evaluated();
        const { what, detail: member } = entry;
        const other = [...sharded.maintenance.keys(), ...sharded.excluded].find((name) => name !== member);
        if (other !== undefined) violated(`${what} ${member}, while the action for ${other} was not undone`);
        const [, set, ordinal] = /^(.*)-(\d+)$/.exec(member) ?? [];
        const stays = Number(ordinal) < history.now(`apps/statefulsets/default/${set}`)?.spec.replicas;
        const forMs = clock.monotonic() - (surplusAtMs.get(member) ?? Number.NEGATIVE_INFINITY);
        if (what !== 'prepare' && stays && forMs > STEP_WITHIN_MS) violated(`${what} ${member}, which is not surplus`);
      },
    };
  },
};

export const A4: CheckerDefinition = {
  id: 'A4',
  title: 'in the steady state every action is finished or undone, and the steps after a rollout have run',
  create({ world: { sharded }, history, evaluated, violated }) {
    if (!sharded) return {};
    let isUpgradeDue = false;
    return {
      on(entry) {
        if (entry.kind === 'data' && entry.what === 'upgrade' && sharded.versions().size === 1) isUpgradeDue = false;
        if (entry.kind !== 'write' || entry.event.key !== POLICY_KEY) return;
        const [permit, before] = [entry.event.entry, entry.event.previous].map((each) => each?.value.status?.permit);
        if (permit?.reason === 'Update' && permit.uid !== before?.uid) isUpgradeDue = true;
      },
      settled() {
        evaluated();
        const policy = history.now(POLICY_KEY);
        const { phase, message, action, permit } = policy?.status ?? {};
        // A fault can interrupt the user between creating the policy and its StatefulSets.
        const lacksSet = policy?.spec.sets.some((name: string) => !history.now(`apps/statefulsets/default/${name}`));
        if (phase !== (lacksSet ? 'Waiting' : 'Settled') || action !== undefined || permit !== undefined)
          violated(`the policy reports: ${message}`);
        for (const name of sharded.maintenance.keys()) violated(`${name} is still in maintenance`);
        for (const name of sharded.excluded) violated(`${name} is still excluded`);
        if (isUpgradeDue) violated('afterRollout has not run since the last update');
        for (const set of history.all('apps/statefulsets').values()) {
          const members = [...history.all('core/pods').values()].filter((pod) => isMember(set, pod));
          const current = members.filter((pod) => revisionOf(pod) === set.status.updateRevision).length;
          if (current !== set.spec.replicas || members.length !== current)
            violated(`${current} of ${set.spec.replicas} members of ${set.metadata.name} are up to date`);
        }
      },
    };
  },
};

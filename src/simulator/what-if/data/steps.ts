import type { StatefulSet } from '../../../operations/base/observed.ts';
import { databaseOf } from '../../../operations/databases/identify.ts';
import { DATA_POLICIES, OVERRIDE_ANNOTATION } from '../../../operations/policy/index.ts';
import type { KubeObject } from '../../../schema/object.ts';
import type { World } from '../../world/world.ts';
import type { DataStep, Scenario, ScenarioStep } from '../scenario.ts';
import { hasPolicy, resolvePod, resolveSet, setKey, setOfMember, setsOf } from '../sets.ts';
import { WhatIfError } from '../what-if-error.ts';
import { failingOverAfter, NEVER } from './assumptions.ts';
import type { SimulatedSet } from './simulated-set.ts';

/**
 * Returns the names of the StatefulSets whose database a step acts on. If the cluster has only one StatefulSet, the
 * step may omit the name, and the entry is then undefined.
 */
function setsNamedBy(step: ScenarioStep): readonly (string | undefined)[] {
  if (step.do === 'leader' || step.do === 'lag' || step.do === 'catch-up') return step.pods.map(setOfMember);
  return step.do === 'database' || (step.do === 'roll' && step.format !== undefined) ? [step.set] : [];
}

/**
 * Whether the scenario has a step that concerns the database of `set`. If `set` is omitted, a step for any set counts.
 */
export const speaksOfData = ({ steps }: Scenario, set?: KubeObject): boolean =>
  steps
    .flatMap(setsNamedBy)
    .some((named) => set === undefined || [undefined, set.metadata.name, setKey(set)].includes(named));

type SimulatedSets = ReadonlyMap<string, SimulatedSet>;

/** Finds the database that has the members of a StatefulSet. It may have started from another one. */
export function simulatedSetOf(sets: SimulatedSets, key: string): SimulatedSet | undefined {
  const [namespace, name] = key.split('/');
  const spanning = [...sets].find(
    ([own, { database }]) => own !== key && own.startsWith(`${namespace}/`) && database.isMember(`${name}-0`),
  );
  return spanning?.[1] ?? sets.get(key);
}

function databaseFor(sets: SimulatedSets, set: KubeObject, step: string) {
  const { database } = simulatedSetOf(sets, setKey(set))!;
  const known = databaseOf(set as unknown as StatefulSet)?.database;
  if (known?.hasLeader === false && database.dialect.image === '')
    throw new WhatIfError(`${step}: ${known.name} has no single leader and log; its data cannot be simulated.`);
  return database;
}

/** Performs a data step and returns notes for the report. Throws WhatIfError. */
export async function performOnData(world: World, sets: SimulatedSets, step: DataStep): Promise<readonly string[]> {
  if (step.do === 'let-go') return letGo(world, step.name);
  if (step.do === 'database') {
    const database = databaseFor(sets, resolveSet(world, step.set), step.do);
    if (step.replication !== undefined && database.dialect.votes)
      throw new WhatIfError(
        `database: the members of ${database.set} use a quorum, so replication is always synchronous.`,
      );
    database.failover = {
      ...database.failover,
      ...(step.failoverMs !== undefined && failingOverAfter(step.failoverMs)),
      ...(step.replication !== undefined && { synchronous: step.replication === 'sync' }),
    };
    return [];
  }
  for (const named of step.pods) {
    const { name = '', namespace } = resolvePod(world, named, step.do).metadata;
    const database = databaseFor(sets, resolveSet(world, `${namespace}/${setOfMember(name)}`), step.do);
    if (step.do === 'lag' && name === database.leader)
      throw new WhatIfError(`lag: ${name} is the leader at this point, and only followers can lag.`);
    if (step.do === 'lag') database.lag(name, NEVER);
    else if (step.do === 'catch-up') database.catchUp(name);
    else if (!database.promote(name))
      throw new WhatIfError(
        `leader: ${name} cannot become the leader at this point: it is not Ready, is partitioned, or would not get a quorum.`,
      );
  }
  return [];
}

/**
 * Overrides a DataPolicy once, by annotating it. `named` is the pod or StatefulSet whose blocked change may proceed.
 */
async function letGo(world: World, named: string): Promise<readonly string[]> {
  const isSet = setsOf(world).some((set) => [set.metadata.name, setKey(set)].includes(named));
  const set = resolveSet(world, isSet ? named : setOfMember(named));
  if (!hasPolicy(world, set)) return [`${setKey(set)} has no DataPolicy, so there is nothing to override`];
  const { namespace = '', name = '' } = set.metadata;
  if (!isSet) resolvePod(world, named, 'let-go');
  const annotations = { [OVERRIDE_ANNOTATION]: named.split('/').at(-1) };
  await world.client.patch({ ...DATA_POLICIES, namespace }, name, 'merge', { metadata: { annotations } });
  return [];
}

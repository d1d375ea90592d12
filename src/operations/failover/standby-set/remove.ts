// Removes the standbys that no DataPolicy asks for any more. Their claims stay.
import { NETWORK_POLICIES, POD_DISRUPTION_BUDGETS, PODS, SERVICES, STATEFUL_SETS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import type { Context } from '../../base/context.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { STANDBY_OF_LABEL } from '../../base/standby-set.ts';
import { scaleToZero } from '../../custody/effects.ts';
import { ofStandbys } from '../../custody/permits.ts';
import { restartOf } from '../../databases/day-two.ts';
import { memberTransport } from '../../members/transport.ts';
import { execIn, isReplicated } from '../database.ts';
import { readMarked } from '../disarm.ts';
import { prune, readSurroundings } from './objects.ts';

/** A leader that is down keeps an account whose password no longer exists. */
async function dismiss(context: Context, leaderSet: StatefulSet): Promise<void> {
  const database = await readMarked(context, leaderSet);
  if (!isReplicated(database)) return;
  const leader = database.members.find(({ set }) => set.metadata.uid === leaderSet.metadata.uid);
  const exec = execIn(context, memberTransport(context.client, context.clock, undefined, context), database, leader);
  await restartOf(database.profile.name)
    .standbySet?.dismiss(exec)
    .catch(() => context.signal.throwIfAborted());
}

/** Returns whether the StatefulSet still had replicas. */
export async function stopStandbys(context: Context, set: KubeObject): Promise<boolean> {
  if (set.spec.replicas === 0) return false;
  await scaleToZero(context, { ...STATEFUL_SETS, namespace: set.metadata.namespace ?? '' }, set, ofStandbys(set));
  return true;
}

/** Call it once commits no longer wait for them. Returns false while their pods are still stopping. */
export async function removeStandbys(
  context: Context,
  place: { readonly namespace: string; readonly set: string },
  leaderSet: StatefulSet | undefined,
): Promise<boolean> {
  const { client } = context;
  const { namespace } = place;
  const labelSelector = `${STANDBY_OF_LABEL}=${place.set}`;
  const sets = await client.list<KubeObject>({ ...STATEFUL_SETS, namespace }, { labelSelector });
  const pods = await client.list<KubeObject>({ ...PODS, namespace }, { labelSelector });
  // The StatefulSet goes last, so that an operator that restarts in between still finds something to remove.
  const wereRunning = await Promise.all(sets.items.map((each) => stopStandbys(context, each)));
  if (wereRunning.includes(true) || pods.items.length > 0) return false;
  if (leaderSet !== undefined) await dismiss(context, leaderSet);
  const { services, budgets, networkPolicies } = await readSurroundings(context, namespace);
  await prune(context, place, POD_DISRUPTION_BUDGETS, budgets);
  await prune(context, place, NETWORK_POLICIES, networkPolicies);
  await prune(context, place, SERVICES, services);
  await prune(context, place, STATEFUL_SETS, sets.items);
  return true;
}

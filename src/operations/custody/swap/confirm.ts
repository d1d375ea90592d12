// Waits until a workload that got other data serves it, together with its replicas in other StatefulSets.

import { type Context, OperationError, pause } from '../../base/context.ts';
import { isReady } from '../../base/facts/pod-facts.ts';
import type { Service, StatefulSet } from '../../base/observed.ts';
import { readAll, unlessForbidden } from '../../base/reads.ts';
import { queryWhole, workloadOf } from '../../workload/database.ts';
import { liveVersionOf, nameOf } from '../../workload/objects.ts';
import { podsIn } from '../../workload/pods/claims.ts';
import { stateOf } from '../../workload/pods/stuck.ts';
import { isDeployment, podsOf, referenceTo } from '../../workload/workload.ts';
import { readListeners } from '../listeners.ts';
import {
  closedServices,
  type DatabaseState,
  podsBehindServices,
  wholeStanding,
  whyIncomplete,
  whyUnreachable,
} from '../outcome.ts';
import { recordRefilled, refillReplicaSets } from './replica-sets.ts';

/** How long members get to start and connect. */
const SERVING_MS = 5 * 60_000;
/** How long a Ready member gets to open its port. Without a readiness probe, it is Ready as soon as it starts. */
const LISTENING_MS = 10_000;
const [FIRST_POLL_MS, POLL_MS] = [200, 3000];

export async function servicesIn({ client, harm }: Context, namespace: string): Promise<readonly Service[]> {
  const list = await readAll(client, 'Service', namespace).catch(unlessForbidden);
  if (list === null)
    harm('wrong-result', 'you may not list Services, so it is not checked whether they reach the database');
  return list ?? [];
}

async function stateOfSets(
  context: Context,
  set: StatefulSet,
  replicaSets: readonly StatefulSet[],
): Promise<DatabaseState> {
  const { namespace = '' } = set.metadata;
  const live = await liveVersionOf(context, namespace, set);
  if (live === null) throw new OperationError(`another client has deleted ${referenceTo(set)}`);
  const { profile } = await workloadOf(context, live);
  const pods = await podsIn(context, namespace);
  const namesIn = (each: StatefulSet): readonly string[] =>
    isDeployment(each)
      ? [podsOf(each, pods).map(nameOf)[0] ?? nameOf(each)]
      : Array.from(
          { length: each.spec.replicas ?? 1 },
          (_, at) => `${nameOf(each)}-${(each.spec.ordinals?.start ?? 0) + at}`,
        );
  const names = [...new Set([live, ...replicaSets].flatMap(namesIn))];
  return {
    members: names.map((name) => ({ name, pod: pods.find((pod) => nameOf(pod) === name) ?? null })),
    data: profile && (await queryWhole(context, live, profile)),
    services: [],
  };
}

interface Shortfall {
  readonly why: string;
  /** The leader serves, and the only members that are missing are still starting, perhaps copying a large database. */
  readonly isStarting: boolean;
}

async function shortfallOf(
  context: Context,
  read: () => Promise<DatabaseState>,
  { onlyLeader = false, startingMs = SERVING_MS },
): Promise<Shortfall | undefined> {
  const began = context.clock.monotonic();
  for (;;) {
    const state = await read();
    const whole = wholeStanding(state);
    const ready = state.members.filter(({ pod }) => pod !== null && isReady(pod)).map(({ name }) => name);
    const why = whyIncomplete(onlyLeader ? { ...whole, members: [] } : whole, state);
    if (why === undefined) return undefined;
    const crashed = state.members.find(({ pod }) => pod !== null && stateOf(pod, []).state === 'failed');
    if (crashed !== undefined) return { why: `${crashed.name} keeps crashing`, isStarting: false };
    const isStarting = ready.length > 0 && whyIncomplete({ ...whole, members: ready }, state) === undefined;
    const waitedMs = context.clock.monotonic() - began;
    if (waitedMs > (isStarting ? startingMs : SERVING_MS)) return { why, isStarting };
    context.report({ kind: 'waiting', reason: why });
    await pause(context, Math.min(POLL_MS, FIRST_POLL_MS + waitedMs / 10));
  }
}

/** Only a warning, because it is not known which ports were open when this data last served. */
async function warnOfClosedServices(context: Context, set: StatefulSet, served: DatabaseState): Promise<void> {
  let state = { ...served, services: await servicesIn(context, set.metadata.namespace ?? '') };
  const unreachable = whyUnreachable(set.spec.serviceName, state);
  if (unreachable !== undefined && !context.accepted?.includes('broken-connections'))
    context.harm('locked-out', unreachable);
  for (const end = context.clock.monotonic() + LISTENING_MS; ; await pause(context, POLL_MS)) {
    state = { ...state, listeners: await readListeners(context, podsBehindServices(state), state.listeners) };
    if (closedServices(state).length === 0 || context.clock.monotonic() > end) break;
  }
  for (const warning of closedServices(state)) context.harm('locked-out', warning);
}

/**
 * Waits until the workload has a leader that accepts writes, and every member of the database follows it. Returns what
 * is still wrong when time is up. `startingMs` limits the wait for replicas that are not Ready yet.
 */
export async function confirmServing(
  context: Context,
  set: StatefulSet,
  startingMs?: number,
): Promise<Shortfall | undefined> {
  const noLeader = await shortfallOf(context, () => stateOfSets(context, set, []), { onlyLeader: true });
  if (noLeader !== undefined) return { ...noLeader, isStarting: false };
  const live = await liveVersionOf(context, set.metadata.namespace ?? '', set);
  const replicaSets = await refillReplicaSets(context, live ?? set);
  let latest: DatabaseState | undefined;
  const read = async (): Promise<DatabaseState> => {
    latest = await stateOfSets(context, set, replicaSets);
    return latest;
  };
  const shortfall = await shortfallOf(context, read, { startingMs });
  if (shortfall === undefined) await recordRefilled(context, replicaSets);
  if (shortfall === undefined || shortfall.isStarting) await warnOfClosedServices(context, live ?? set, latest!);
  return shortfall;
}

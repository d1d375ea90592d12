import { optInsOf } from '../../api/apps/stateful-set-opt-ins.ts';
import { isReady } from '../../api/shared/pod-state.ts';
import { sleep } from '../../base/clock.ts';
import { CONTROLLER_REVISIONS, NODES, PODS, STATEFUL_SETS } from '../../client/resources.ts';
import type { Subject } from '../../operations/why/index.ts';
import type { KubeObject } from '../../schema/object.ts';
import { present } from '../operations/lookup.ts';
import type { Machine } from '../world/machine.ts';
import type { World } from '../world/world.ts';
import type { DataSimulation } from './data/simulation.ts';
import { performOnData } from './data/steps.ts';
import { drain } from './drain.ts';
import type { MemberLines } from './members.ts';
import { CRASHING, NEVER_READY, type PodBehavior } from './pod-behavior.ts';
import type { LostNodes, ScenarioStep } from './scenario.ts';
import { podsOf, resolvePod, resolveSet, setKey, setOfMember } from './sets.ts';
import { WhatIfError } from './what-if-error.ts';

/** The context in which a step runs. */
export interface Scene {
  readonly world: World;
  readonly podBehavior: PodBehavior;
  readonly lines: MemberLines;
  /** Undefined if no database is simulated. */
  readonly data?: DataSimulation | undefined;
  /** Returns true once the step's time is up. */
  readonly stopped: () => boolean;
}

/** The result of a step. `failed` means that it did not complete. */
export interface Done {
  readonly notes: readonly string[];
  readonly failed: boolean;
  /** PodDisruptionBudgets that refused an eviction. */
  readonly budgets: readonly Subject[];
}

export const DONE: Done = { notes: [], failed: false, budgets: [] };
const FAILED: Done = { ...DONE, failed: true };
/**
 * The reason codes of temporary DataPolicy refusals. A request refused for one of these reasons is retried after a few
 * seconds, as a user would do.
 */
const TRANSIENT: readonly string[] = ['SwitchoverPending', 'ChangingTooFast'];
const TRIES = 6;
const AGAIN_MS = 5_000;
const PROPAGATION = { background: 'Background', foreground: 'Foreground', orphan: 'Orphan' } as const;

/** Performs one step. Resolves when the API server has responded or a drain has ended. Throws WhatIfError or an API error. */
export async function perform(scene: Scene, step: ScenarioStep): Promise<Done> {
  const { world } = scene;
  switch (step.do) {
    case 'start':
    case 'wait':
      return DONE;
    case 'roll':
      return roll(scene, step);
    case 'undo':
      return undo(scene, resolveSet(world, step.set));
    case 'scale':
      return patchSet(scene, resolveSet(world, step.set), { spec: { replicas: step.replicas } });
    case 'annotate':
      return patchSet(scene, resolveSet(world, step.set), { metadata: { annotations: step.annotations } });
    case 'delete': {
      const { metadata } = resolveSet(world, step.set);
      await world.client.delete({ ...STATEFUL_SETS, namespace: metadata.namespace! }, metadata.name!, {
        propagationPolicy: PROPAGATION[step.cascade],
      });
      return DONE;
    }
    case 'delete-pod':
      return deletePod(scene, step);
    case 'leader':
    case 'lag':
    case 'catch-up':
    case 'database':
    case 'let-go':
      return { ...DONE, notes: await performOnData(world, scene.data?.sets ?? new Map(), step) };
    case 'followers-need-leader':
      return needLeader(scene, resolveSet(world, step.set));
    default:
      return toNodes(scene, step);
  }
}

type NodeStep = Extract<
  ScenarioStep,
  { do: 'drain' | 'uncordon' | 'lose-node' | 'restore-node' | 'lose-zone' | 'restore-zone' | 'partition' }
>;

async function toNodes(scene: Scene, step: NodeStep): Promise<Done> {
  const { world } = scene;
  switch (step.do) {
    case 'drain':
      return drained(scene, machine(world, step.node).name, step.timeoutMs);
    case 'uncordon':
      await world.client.patch(NODES, machine(world, step.node).name, 'merge', { spec: { unschedulable: null } });
      return DONE;
    case 'lose-node':
      return crash(scene, [machine(world, step.node)], step.nodes);
    case 'lose-zone':
      return crash(scene, inZone(world, step.zone), step.nodes);
    case 'restore-node':
      return restore(scene, [machine(world, step.node)]);
    case 'restore-zone':
      return restore(scene, inZone(world, step.zone));
    case 'partition': {
      const { link, name } = machine(world, step.node);
      link.cut = 'both';
      scene.lines.machine(name, true, world.clock.monotonic());
      return DONE;
    }
  }
}

async function patchSet({ world, data }: Scene, set: KubeObject, patch: object): Promise<Done> {
  const { namespace = '', name = '' } = set.metadata;
  try {
    await world.client.patch({ ...STATEFUL_SETS, namespace }, name, 'strategic', patch);
    return DONE;
  } catch (error) {
    if (data?.refused(setKey(set), 'update', name, error)) return FAILED;
    throw error;
  }
}

async function roll(scene: Scene, step: Extract<ScenarioStep, { do: 'roll' }>): Promise<Done> {
  const { world, podBehavior, data } = scene;
  const set = resolveSet(world, step.set);
  const simulated = data?.sets.get(setKey(set));
  const containers: readonly { name: string; image: string }[] = set.spec.template.spec.containers;
  const container = containers.find(({ name }) => name === simulated?.container) ?? containers[0]!;
  const { image, neverReady, crash: crashing } = step;
  for (const ordinal of [neverReady, crashing]) if (ordinal !== undefined) requireMember(set, ordinal);
  const who = { set: setKey(set), of: { image, container: containers.indexOf(container) } };
  if (neverReady !== undefined) podBehavior.misbehave({ ...who, ordinal: neverReady, annotations: NEVER_READY });
  if (crashing !== undefined) podBehavior.misbehave({ ...who, ordinal: crashing, annotations: CRASHING });
  const same = container.image === image;
  simulated?.formats.introduce(image, step.format, container.image);
  const done = await patchSet(scene, set, {
    spec: { template: { spec: { containers: [{ name: container.name, image }] } } },
  });
  return same ? { ...DONE, notes: [`${set.metadata.name} already has image ${image}; nothing to roll out`] } : done;
}

function requireMember(set: KubeObject, ordinal: number): void {
  const first = Number(set.spec?.ordinals?.start ?? 0);
  const last = first + Number(set.spec?.replicas ?? 1) - 1;
  // Skip the upper bound if the set reserves ordinals, because its highest ordinal may then exceed `last`.
  if (ordinal >= first && (ordinal <= last || optInsOf(set).reservedOrdinals.length > 0)) return;
  throw new WhatIfError(`roll: ${setKey(set)} has no ordinal ${ordinal}; its ordinals are ${first} to ${last}.`);
}

/** Like `kubectl rollout undo`: rolls back to the newest revision before the one being rolled out. */
async function undo(scene: Scene, set: KubeObject): Promise<Done> {
  const { world } = scene;
  const own = present(world, 'apps/controllerrevisions')
    .filter(({ metadata }) => metadata.ownerReferences?.some(({ uid }) => uid === set.metadata.uid))
    .sort((a, b) => Number(a.revision) - Number(b.revision));
  const last = own.at(-2);
  if (last === undefined) {
    throw new WhatIfError(`undo: ${setKey(set)} has only one revision, so there is nothing to undo.`);
  }
  const { name = '', namespace = '' } = last.metadata;
  const { data } = await world.client.get<KubeObject & { data?: object }>({ ...CONTROLLER_REVISIONS, namespace }, name);
  return patchSet(scene, set, data ?? {});
}

async function deletePod({ world, data }: Scene, step: Extract<ScenarioStep, { do: 'delete-pod' }>): Promise<Done> {
  const { namespace = '', name = '' } = resolvePod(world, step.pod, step.do).metadata;
  for (let attempt = 1; ; attempt++) {
    try {
      await world.client.delete({ ...PODS, namespace }, name, step.force && { gracePeriodSeconds: 0 });
      return DONE;
    } catch (error) {
      const reason = data?.refused(`${namespace}/${setOfMember(name)}`, 'delete', name, error);
      if (reason === undefined) throw error;
      if (attempt === TRIES || !TRANSIENT.includes(reason)) return FAILED;
      await sleep(world.clock, AGAIN_MS);
    }
  }
}

async function needLeader({ world, podBehavior }: Scene, set: KubeObject): Promise<Done> {
  const first = Number(set.spec?.ordinals?.start ?? 0);
  const leader = podsOf(world, set).find(({ metadata }) => metadata.name === `${set.metadata.name}-${first}`);
  podBehavior.needsLeader(setKey(set), first, leader !== undefined && isReady(leader));
  return DONE;
}

async function drained({ world, stopped, data }: Scene, node: string, timeoutMs: number): Promise<Done> {
  const { evicted, refused, left } = await drain(world, node, timeoutMs, stopped, (pod, error) =>
    data?.refused(setOfMember(setKey(pod)), 'evict', pod.metadata.name ?? '', error),
  );
  const notes = [
    evicted.length === 0 ? `nothing was evicted from ${node}` : `evicted: ${evicted.join(', ')}`,
    ...refused.map(
      ({ pod, budget, why }) =>
        `${pod} was not evicted${budget === '' ? '' : ` because of PodDisruptionBudget ${budget}`}: ${why}`,
    ),
    ...left.map((pod) => `${pod} was evicted but is still terminating`),
  ];
  const named = refused.filter(({ budget }) => budget !== '').map(({ pod, budget }) => `${namespaceOf(pod)}/${budget}`);
  const budgets = [...new Set(named)].map((key): Subject => {
    const [namespace = '', name = ''] = key.split('/');
    return { kind: 'PodDisruptionBudget', namespace, name };
  });
  return { notes, failed: refused.length + left.length > 0, budgets };
}

const namespaceOf = (pod: string): string => pod.slice(0, pod.indexOf('/'));

function machine(world: World, name: string): Machine {
  const found = world.machines.get(name);
  if (found === undefined) {
    throw new WhatIfError(`node "${name}" not found. Available: ${[...world.machines.keys()].join(', ')}.`);
  }
  return found;
}

function inZone(world: World, zone: string): readonly Machine[] {
  const machines = [...world.machines.values()];
  const found = machines.filter((one) => one.zone === zone);
  if (found.length === 0) {
    const zones = [...new Set(machines.map((one) => one.zone))].filter((one) => one !== '');
    throw new WhatIfError(`no node is in zone "${zone}". Available zones: ${zones.join(', ') || 'none'}.`);
  }
  return found;
}

async function crash({ world, lines }: Scene, machines: readonly Machine[], nodes: LostNodes): Promise<Done> {
  for (const one of machines) {
    one.crash();
    lines.machine(one.name, true, world.clock.monotonic());
  }
  const there = machines.filter(({ name }) => world.history.now(`core/nodes/${name}`) !== null);
  if (nodes === 'deleted') for (const { name } of there) await world.client.delete(NODES, name);
  const notes = machines.length > 1 ? [`lost: ${machines.map(({ name }) => name).join(', ')}`] : [];
  return { ...DONE, notes };
}

function restore({ world, lines }: Scene, machines: readonly Machine[]): Done {
  for (const one of machines) {
    one.link.heal();
    one.boot();
    lines.machine(one.name, false, world.clock.monotonic());
  }
  return DONE;
}

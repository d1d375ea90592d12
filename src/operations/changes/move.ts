import { NODES, STORAGE_CLASSES } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import { commandLine } from '../base/commands.ts';
import type { OperationContext } from '../base/context.ts';
import { isNodeReady } from '../base/facts/node-facts.ts';
import { isDone } from '../base/facts/pod-facts.ts';
import type { Node } from '../base/observed.ts';
import { nullIfMissing } from '../base/reads.ts';
import { listed } from '../base/text.ts';
import { noted } from '../base/warning.ts';
import { claimsIn, volumeOf } from '../custody/swap/rebind.ts';
import { isClaimOf } from '../workload/claims.ts';
import { nameOf } from '../workload/objects.ts';
import { podsIn } from '../workload/pods/claims.ts';
import { affinitiesOf, nodesWithin } from '../workload/pods/nodes.ts';
import {
  type ChangeOptions,
  type ChangeResult,
  inSequence,
  memberOf,
  NO_WORK,
  type Run,
  refuse,
  type Work,
} from './change.ts';
import { changeMembers } from './change-members.ts';
import type { View } from './gate/view.ts';
import { planTemplates } from './set/templates.ts';
import {
  confines,
  type Destination,
  isGiven,
  isKeptApart,
  placeText,
  selectorOf,
  spreadAgainst,
} from './volumes/placement.ts';
import { moveOf, planMoves, planRechecks } from './volumes/plan-moves.ts';
import type { CopyOptions, Relocation } from './volumes/relocate.ts';
import { checkUnshared, claimsOfMember, planManifests, type Selection, select } from './volumes/selection.ts';
import { claimInService } from './volumes/swap.ts';

export interface MoveOptions extends ChangeOptions, CopyOptions, Destination {
  readonly storageClass?: string | undefined;
  /** The member to move, as a pod name or an ordinal. Default: all members. */
  readonly member?: string | undefined;
  /** A volumeClaimTemplate, or a claim that the pod template names. Default: all templates, or else all such claims. */
  readonly claim?: string | undefined;
}

/**
 * Validates the destination, and returns all nodes if a node or zone was given.
 * @throws OperationError if the destination does not exist
 */
async function checkDestination({ context: { client } }: Run, options: MoveOptions): Promise<readonly KubeObject[]> {
  const { storageClass, zone, node } = options;
  if (![storageClass, zone, node].some(Boolean) || [storageClass, zone, node].includes(''))
    refuse('name a destination with --storage-class, --zone or --node');
  if (storageClass && (await client.get(STORAGE_CLASSES, storageClass).catch(nullIfMissing)) === null)
    refuse(`StorageClass ${storageClass} does not exist`);
  if (!isGiven(options)) return [];
  const { items: nodes } = await client.list<KubeObject>(NODES);
  const there = nodesWithin([selectorOf(options)], nodes);
  if (there.length === 0) refuse(`the cluster has no ${placeText(options)}`);
  if (!there.some((each) => isNodeReady(each as unknown as Node) && !each.spec?.unschedulable))
    refuse(`${placeText(options)} is cordoned or not Ready`);
  return nodes;
}

async function relocationOf(
  run: Run,
  member: string,
  selection: Selection,
  nodes: readonly KubeObject[],
  options: MoveOptions,
): Promise<Relocation> {
  const { storageClass, zone, node } = options;
  const to = { zone, node };
  const claims = await Promise.all(claimsOfMember(selection, member).map((name) => claimInService(run, name)));
  const volumes = isGiven(to) ? await Promise.all(claims.map((claim) => volumeOf(run.context, claim))) : [];
  const isElsewhere = (index: number): boolean =>
    isGiven(to) && nodesWithin([selectorOf(to), ...affinitiesOf([volumes[index]!])], nodes).length === 0;
  const leaving = claims.filter(
    ({ spec }, index) => (storageClass ?? spec.storageClassName) !== spec.storageClassName || isElsewhere(index),
  );
  if (leaving.length === 0 && isGiven(to) && !confines(volumes, to, nodes))
    refuse(
      `the volumes of ${member} can already be used from ${placeText(to)}, so no data has to move. To move the pod, use node affinity, or drain its node`,
    );
  return moveOf(run, member, leaving, { storageClass }, to);
}

async function plan(run: Run, view: View, options: MoveOptions): Promise<Work> {
  const { storageClass, member, namespace } = options;
  const { facts } = view.snapshot;
  const nodes = await checkDestination(run, options);
  const selection = select(facts, options.claim);
  const { templates } = selection;
  const members = member === undefined ? facts.members : [memberOf(facts, member)];
  if (members.length === 0) refuse(`sts/${facts.name} is scaled to 0, so no member could prove its new volume`);
  const all = await Promise.all(members.map(({ name }) => relocationOf(run, name, selection, nodes, options)));
  const relocations = all.filter(({ claims }) => claims.length > 0);
  if (relocations.length > 0) checkUnshared(facts, selection);
  const pods = isGiven(options) ? await podsIn(run.context, namespace) : [];
  for (const { member: name, to } of relocations) {
    const others = pods.filter((pod) => nameOf(pod) !== name && !isDone(pod));
    if (isKeptApart(facts.set, to, others, nodes)) refuse(`its pod anti-affinity keeps ${name} from ${placeText(to)}`);
    const key = spreadAgainst(facts.set, to, others, nodes);
    if (key !== undefined) refuse(`its topology spread constraint on ${key} keeps ${name} from ${placeText(to)}`);
  }
  const where = [storageClass && `class ${storageClass}`, placeText(options)].filter(Boolean).join(' on ');
  const moves = inSequence(
    await planMoves(run, view, relocations, options, where),
    await planRechecks(run, view, members, relocations),
  );
  const isGathering = isGiven(options) && members.length > 1;
  const risks = isGathering ? [`all members will be on ${placeText(options)}, and will fail with it`] : [];
  if (storageClass === undefined) return inSequence(moves, { steps: [], risks: noted('fact', risks) });

  const moved = relocations.flatMap(({ claims }) => claims.map(nameOf));
  const left = (await claimsIn(run.context, namespace))
    .filter(({ spec }) => spec.storageClassName !== storageClass)
    .map(nameOf)
    .filter((name) => !moved.includes(name) && templates.some((template) => isClaimOf(facts.set, template, name)));
  const isPartial = left.some((name) => facts.members.some((each) => name.endsWith(`-${each.name}`)));
  if (isPartial) risks.push(`the old class remains for ${listed([...left, 'new members'])}`);
  else
    for (const name of left)
      run.context.warn('next-step', `claim ${name} keeps its class, because its member is scaled away`);
  return inSequence(
    moves,
    isPartial ? NO_WORK : await planTemplates(run, view, templates, { storageClass }),
    moved.length > 0 ? planManifests(selection, `class ${storageClass}`) : NO_WORK,
    { steps: [], risks: noted('fact', risks) },
  );
}

/** Moves members' data to another StorageClass, zone or node, one member at a time. The old volumes are kept. @throws OperationError */
export function move(options: MoveOptions, context: OperationContext): Promise<ChangeResult> {
  const { name, storageClass, zone, node, member, claim } = options;
  const command = commandLine(`move sts/${name}`, options, {
    'storage-class': storageClass,
    zone,
    node,
    member,
    claim,
  });
  return changeMembers(context, options, {
    details: { operation: 'move' },
    command,
    plan: (run, view) => plan(run, view, options),
  });
}

import { compareText } from '../../../base/json.ts';
import { objectKey } from '../../../client/meta.ts';
import { namesNode, nodesOfVolume, topologyOf, unusable, ZONE_LABEL } from '../../base/facts/node-facts.ts';
import { majorityOf } from '../../base/facts/quorum.ts';
import { NOTHING_OBSERVED, type Node, type PersistentVolumeClaim } from '../../base/observed.ts';
import { World } from '../../base/world.ts';
import { claimInfo, type SetState, setState, volumeOf } from '../set-state.ts';
import type { Impact, PlacedMember, Topology, TopologyNode, Views } from '../types.ts';
import { setsIn, type ViewContext, ViewError } from './context.ts';

const MAX_SETS = 500;
const MAX_NODES = 120;
const MAX_PER_NODE = 24;

interface Located {
  readonly member: PlacedMember;
  readonly claims: readonly PersistentVolumeClaim[];
  /** The node where the member runs or, if it has no pod, where its volume is. */
  readonly node: string | undefined;
  readonly zone: string | undefined;
}

function locate(state: SetState, context: ViewContext): readonly Located[] {
  const { cache } = context;
  const { set, namespace, name } = state.facts;
  const place = (member: Omit<PlacedMember, 'set' | 'claims'>, claims: readonly PersistentVolumeClaim[]): Located => {
    const ties = claims
      .flatMap((claim) => topologyOf(volumeOf(claim, cache)) ?? [])
      .filter(({ values }) => values.length === 1);
    return {
      member: { ...member, set: { namespace, name }, claims: claims.map((claim) => claimInfo(claim, context)) },
      claims,
      node: member.node ?? ties.find(namesNode)?.values[0],
      zone: ties.find(({ key, operator }) => operator === 'In' && key.endsWith('/zone'))?.values[0],
    };
  };
  const used = new Set(state.members.flatMap(({ claims }) => claims));
  const leftovers = (set.spec.volumeClaimTemplates ?? [])
    .flatMap(({ metadata }) =>
      cache.lists.claims.under<PersistentVolumeClaim>('stem', objectKey(namespace, `${metadata.name}-${name}`)),
    )
    .filter((claim) => !used.has(claim));
  return [
    ...state.members.map(({ name: member, pod, state: is, report, claims }) =>
      place(
        { name: member, state: is, node: pod?.spec.nodeName, leader: report?.role === 'leader', leftover: false },
        claims,
      ),
    ),
    ...leftovers.map((claim) =>
      place({ name: claim.metadata.name ?? '', state: 'absent', leader: false, leftover: true }, [claim]),
    ),
  ];
}

function impactOn(state: SetState, all: readonly Located[], lost: ReadonlySet<string>, context: ViewContext): Impact[] {
  const { cache, clock } = context;
  const { namespace, name, replicas } = state.facts;
  const members = all.filter(({ member }) => !member.leftover);
  const there = members.filter(({ node }) => lost.has(node ?? ''));
  if (there.length === 0) return [];
  const readyAfter = members.filter((each) => each.member.state === 'ready' && !there.includes(each)).length;
  const world = new World({ ...NOTHING_OBSERVED, nodes: cache.lists.nodes.all() }, clock.now());
  const isStranded = (claim: PersistentVolumeClaim): boolean => {
    const volume = volumeOf(claim, cache);
    return volume !== undefined && nodesOfVolume(volume, world).every(({ metadata }) => lost.has(metadata.name ?? ''));
  };
  const isKnown = cache.problemOf('volumes') === undefined && cache.problemOf('nodes') === undefined;
  const impact: Impact = {
    ...{ namespace, name, replicas, readyAfter },
    members: there.map(({ member }) => member.name),
    leaders: there.filter(({ member }) => member.leader).map(({ member }) => member.name),
    losesMajority: readyAfter < majorityOf(replicas),
    onlyCopy: members.every((each) => there.includes(each) || (each.node ?? each.zone) === undefined),
    stranded: isKnown ? there.flatMap(({ claims }) => claims).filter(isStranded).length : undefined,
  };
  return [impact];
}

/**
 * Zones, their nodes, and the members and volumes on them. Everything is sorted by name, so that the layout is stable.
 */
export function topologyView(query: Views['topology'][0], context: ViewContext): Topology {
  const { cache, clock } = context;
  const sets = setsIn(query, context);
  const located = sets
    .slice(0, MAX_SETS)
    .map((set) => setState(set, context, clock.now()))
    .map((state) => ({ state, members: locate(state, context) }));
  const all = located.flatMap(({ members }) => members);
  const byNode = new Map<string, PlacedMember[]>(cache.lists.nodes.all().map(({ metadata }) => [metadata.name!, []]));
  for (const { node, member } of all) if (node !== undefined) byNode.set(node, [...(byNode.get(node) ?? []), member]);
  const nodeOf = (name: string): Node | undefined => cache.lists.nodes.get(undefined, name);
  const zoneOf = (name: string): string => nodeOf(name)?.metadata.labels?.[ZONE_LABEL] ?? '';
  const used = [...byNode].filter(([, members]) => byNode.size <= MAX_NODES || members.length > 0);
  const nodes = used
    .sort(([a], [b]) => a.length - b.length || compareText(a, b))
    .slice(0, MAX_NODES)
    .map(([name, members]): TopologyNode => {
      const node = nodeOf(name);
      const condition = node === undefined ? 'unknown' : (unusable(node) ?? 'ready');
      return {
        name,
        condition,
        members: members.slice(0, MAX_PER_NODE),
        more: Math.max(0, members.length - MAX_PER_NODE),
      };
    });
  const nodeless = all.filter(({ node }) => node === undefined);
  const waitingIn = (zone: string | undefined) =>
    nodeless.filter((each) => each.zone === zone).map(({ member }) => member);
  const zones = [...new Set([...nodes.map(({ name }) => zoneOf(name)), ...nodeless.flatMap(({ zone }) => zone ?? [])])];
  const lost = new Set([...byNode.keys()].filter((name) => name === query.node || zoneOf(name) === query.zone));
  const place = query.node ?? query.zone;
  const isUnknownPlace = place !== undefined && lost.size === 0 && !zones.includes(place);
  if (isUnknownPlace && cache.isComplete)
    throw new ViewError('NotFound', `No ${query.node === undefined ? 'zone' : 'node'} ${place} is known.`);
  const weightOf = ({ onlyCopy, losesMajority }: Impact): number => Number(onlyCopy) * 2 + Number(losesMajority);
  return {
    zones: zones.sort(compareText).map((name) => ({
      name,
      nodes: nodes.filter((node) => zoneOf(node.name) === name),
      waiting: waitingIn(name),
    })),
    unplaced: waitingIn(undefined),
    moreNodes: byNode.size - nodes.length,
    moreSets: Math.max(0, sets.length - MAX_SETS),
    impact:
      place === undefined
        ? undefined
        : located
            .flatMap(({ state, members }) => impactOn(state, members, lost, context))
            .sort((a, b) => weightOf(b) - weightOf(a)),
  };
}

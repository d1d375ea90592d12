import { objectKey } from '../../client/meta.ts';
import type { KubeObject } from '../../schema/object.ts';
import { type DataPolicy, policyFor, policySpec } from '../base/data-policy.ts';
import { type MemberState, memberState } from '../base/facts/member-state.ts';
import { isUnreachable, topologyOf, topologyText } from '../base/facts/node-facts.ts';
import { stoppedOperator } from '../base/facts/operator.ts';
import { ordinalIn } from '../base/facts/owner.ts';
import { claimNames, revisionLabel } from '../base/facts/pod-facts.ts';
import { type Member, type SetFacts, setFacts } from '../base/facts/set-facts.ts';
import type { SetDataFacts } from '../base/member-facts.ts';
import {
  NOTHING_OBSERVED,
  type Node,
  type PersistentVolume,
  type PersistentVolumeClaim,
  type StatefulSet,
} from '../base/observed.ts';
import { World } from '../base/world.ts';
import { type DataProfile, profileOf } from '../databases/profile.ts';
import { PROFILES, profileFor } from '../members/index.ts';
import type { ClusterCache } from './cluster-cache.ts';
import type { Polled } from './polled.ts';
import { isAboutCurrentRun, type Reports, reportsOf } from './reports.ts';
import type { ClaimInfo, MemberReport } from './types.ts';
import type { VolumeFill } from './volume-fill.ts';

export interface Sources {
  readonly cache: ClusterCache;
  readonly fill: VolumeFill;
  /** The members' answers for each StatefulSet that the UI is showing, keyed by StatefulSet. */
  readonly answers: Polled<SetDataFacts | undefined>;
}

export interface MemberNow extends Member {
  readonly state: MemberState | 'unknown';
  readonly revision: string | undefined;
  readonly claims: readonly PersistentVolumeClaim[];
  /** Present only if the report describes the process that is running now. */
  readonly report: MemberReport | undefined;
}

/** The current state of one StatefulSet. Building it takes only index lookups, so it stays fast in a large cluster. */
export interface SetState {
  readonly key: string;
  readonly facts: SetFacts;
  /** This `World` contains only the StatefulSet and its pods. */
  readonly world: World;
  readonly policy: DataPolicy | undefined;
  /** In ordinal order, including pods that a scale-down is removing. */
  readonly members: readonly MemberNow[];
  readonly reports: Reports | undefined;
}

const RUNNING: readonly string[] = ['ready', 'not-ready', 'leaving'];
export const isRunning = ({ state }: MemberNow): boolean => RUNNING.includes(state);

export function setState(set: StatefulSet, { cache, answers }: Sources, now: number): SetState {
  const { namespace = '', name = '' } = set.metadata;
  const key = objectKey(namespace, name);
  const { claims, nodes, operatorLeases } = cache.lists;
  const world = new World(
    { ...NOTHING_OBSERVED, statefulSets: [set], pods: cache.ofSet('pods', set), operatorLeases: operatorLeases.all() },
    now,
  );
  const facts = setFacts(set, world);
  const policy = policyFor<DataPolicy>(namespace, name, cache.ofSet('policies', set));
  // Ignore the DataPolicy's status if the operator has stopped, because the roles in that status may be arbitrarily
  // old.
  const status = policy === undefined || stoppedOperator(world) !== undefined ? undefined : policy.status;
  const reports = reportsOf(answers.peek(key), status, policySpec(policy).maxLag, (text) => world.quote(text));
  const reportsByName = new Map(reports?.members.map((report) => [report.name, report]));
  const seesPods = cache.problemOf('pods') === undefined;
  const surplus = facts.condemned.map((pod): Member => {
    const member = pod.metadata.name ?? '';
    return { name: member, ordinal: ordinalIn(set, member), pod };
  });
  const members = [...facts.members, ...surplus]
    .sort((a, b) => a.ordinal - b.ordinal)
    .map((member): MemberNow => {
      const { pod } = member;
      const node = nodes.get<Node>(undefined, pod?.spec.nodeName ?? '');
      const isLost = node !== undefined && isUnreachable(node);
      const state = !seesPods ? 'unknown' : pod === null ? 'absent' : memberState(pod as KubeObject, isLost);
      const report = reportsByName.get(member.name);
      const counts = pod !== null && report !== undefined && !isLost && RUNNING.includes(state);
      const templates = (set.spec.volumeClaimTemplates ?? []).map(({ metadata }) => `${metadata.name}-${member.name}`);
      return {
        ...member,
        state,
        revision: (pod && revisionLabel(pod)) || undefined,
        claims: (pod === null ? templates : claimNames(pod)).flatMap(
          (claim) => claims.get<PersistentVolumeClaim>(namespace, claim) ?? [],
        ),
        report: counts && isAboutCurrentRun(report, pod) ? report : undefined,
      };
    });
  return { key, facts, world, policy, members, reports };
}

export const profilesOf = ({ cache }: Sources): readonly DataProfile[] => [
  ...cache.lists.profiles.all().flatMap((each) => profileOf(each) ?? []),
  ...PROFILES,
];

export const profileOfSet = ({ facts, policy }: SetState, sources: Sources): DataProfile | undefined =>
  profileFor(facts.set, profilesOf(sources), policySpec(policy).connection.container);

export const volumeOf = ({ spec }: PersistentVolumeClaim, cache: ClusterCache): PersistentVolume | undefined =>
  cache.lists.volumes.get(undefined, spec.volumeName ?? '');

export function claimInfo(claim: PersistentVolumeClaim, { cache, fill }: Sources): ClaimInfo {
  const { name = '', deletionTimestamp } = claim.metadata;
  const topology = topologyOf(volumeOf(claim, cache));
  return {
    name,
    phase: deletionTimestamp === undefined ? (claim.status.phase ?? 'Pending') : 'Terminating',
    size: claim.status.capacity?.storage ?? claim.spec.resources.requests?.storage,
    fill: fill.fillOf(claim),
    tiedTo: topology === null ? undefined : topologyText(topology),
  };
}

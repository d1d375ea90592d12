// A policy's snapshot of a three-member database, built from reports as a driver would return them.
import { IDLE_PARTITION, type PolicyStatus, policySpec } from '../../base/data-policy.ts';
import { type SetFacts, setFacts } from '../../base/facts/set-facts.ts';
import { SAFETY_FACTS, YES } from '../../base/member-facts.ts';
import { NEW, NOW, over, pod, set, unready, world } from '../../base/testing/objects.ts';
import { World } from '../../base/world.ts';
import type { Report } from '../../databases/driver.ts';
import type { DataProfile } from '../../databases/profile.ts';
import { factsOf, notCheckedBy } from '../../members/facts.ts';
import { withIndependence } from '../../members/independent.ts';
import { decide } from '../decide.ts';
import type { PolicySnapshot } from '../snapshot.ts';
import { withAnswers } from '../status.ts';
import { judgeStop } from '../stop.ts';

const COMMON = { name: 'test', images: ['postgres'], unit: 'bytes', observe: [] };

export const KINDS = {
  replicated: { ...COMMON, votes: false, reports: SAFETY_FACTS, requires: ['term', 'received'] },
  switching: { ...COMMON, votes: false, reports: SAFETY_FACTS, requires: ['term', 'received'], handOver: {} },
  quorum: {
    ...COMMON,
    votes: true,
    reports: ['identity', 'writes'],
    requires: ['term', 'received', 'voters'],
    leave: {},
    handOver: {},
  },
  verdicts: { ...COMMON, votes: true, verdicts: true, reports: ['identity', 'writes', 'soleCopies'] },
  custom: { ...COMMON, votes: false },
} satisfies Record<string, DataProfile>;

export interface Scene {
  readonly profile?: DataProfile;
  /**
   * For each ordinal, the fields that differ from the report of a healthy member. By default, web-0 is the leader. A
   * report with `silent` (the member did not answer) replaces the whole default report.
   */
  readonly reports?: Readonly<Record<number, Report>>;
  readonly unready?: readonly number[];
  readonly rollout?: object;
  readonly status?: PolicyStatus;
  readonly override?: string;
}

/** Every action targets web-2. `remove` keeps its claim, and `destroy` deletes it. */
export const ACTIONS = {
  evict: {},
  update: { status: { updateRevision: NEW } },
  remove: { spec: { replicas: 2 } },
  destroy: { spec: { replicas: 2, persistentVolumeClaimRetentionPolicy: { whenScaled: 'Delete' } } },
};

const healthy = (ordinal: number, { verdicts }: DataProfile): Report => ({
  ...{ role: ordinal === 0 ? 'leader' : 'follower', term: 2, received: 50, applied: 50, voters: 3, id: `${ordinal}` },
  ...{ persistent: true, identity: { id: 'a', position: 50 }, writes: { refusal: null } },
  link: { upstream: 'web-0', receiving: true, applying: true },
  commit: { needed: 0, by: ['web-1', 'web-2'], setting: 'sync' },
  soleCopies: { count: 0, examples: [] },
  ...(verdicts && { healthy: YES, mayStop: YES, mayLeave: YES }),
});

const built = new Map<string, SetFacts>();

function setFactsOf(action: keyof typeof ACTIONS, down: readonly number[]): SetFacts {
  const key = `${action} ${down}`;
  if (!built.has(key)) {
    const pods = [0, 1, 2].map((ordinal) => pod(ordinal, down.includes(ordinal) ? unready(60) : {}));
    const object = set(
      over(
        { spec: { replicas: 3, updateStrategy: { rollingUpdate: { partition: IDLE_PARTITION } } } },
        ACTIONS[action],
      ),
    );
    built.set(key, setFacts(object, new World(world({ statefulSets: [object], pods }), NOW)));
  }
  return built.get(key)!;
}

export function snapshotOf(scene: Scene, action: keyof typeof ACTIONS = 'evict'): PolicySnapshot {
  const { profile = KINDS.replicated, reports = {}, rollout, status = {}, override } = scene;
  const facts = setFactsOf(action, scene.unready ?? []);
  const members = [0, 1, 2].map((ordinal) => {
    const given = reports[ordinal] ?? {};
    return factsOf(`web-${ordinal}`, given.silent ? given : over(healthy(ordinal, profile), given), profile, NOW);
  });
  const { name, unit, votes, verdicts = false }: DataProfile = profile;
  const data = {
    set: 'web',
    namespace: 'shop',
    profile: name,
    unit,
    votes,
    verdicts,
    members,
    notChecked: notCheckedBy(profile, members),
  };
  const spec = policySpec({ apiVersion: '', kind: '', metadata: {}, spec: { rollout } });
  return withAnswers({ spec, status, facts, profile, override, now: NOW }, withIndependence(data, []), NOW);
}

/**
 * Returns `yes` if the policy allows the action or starts to prepare for it, for example with a switchover. Otherwise
 * returns the code of the reason why the policy refuses or waits.
 */
export function outcomeOf(
  scene: Scene,
  action: keyof typeof ACTIONS,
  ordinal = 2,
  observed = snapshotOf(scene),
): string {
  const snapshot = { ...observed, facts: setFactsOf(action, scene.unready ?? []) };
  if (action !== 'evict') {
    const { permit, switchover, why } = decide(snapshot);
    return (permit ?? switchover) === undefined ? (why?.reason ?? '') : 'yes';
  }
  const verdict = judgeStop(snapshot.facts.members[ordinal]!.pod!, snapshot, { byController: false, force: false });
  return verdict.kind === 'refused' ? verdict.why.reason : 'yes';
}

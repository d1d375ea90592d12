import { describe, expect, it } from 'vitest';
import { IDLE_PARTITION } from '../base/data-policy.ts';
import { setFacts } from '../base/facts/set-facts.ts';
import { ago, container, NEW, NOW, OLD, pod, set, unready, world } from '../base/testing/objects.ts';
import { World } from '../base/world.ts';
import { decide } from './decide.ts';
import { formatBarrier } from './format-barrier.ts';
import { checkPermit } from './permit.ts';
import { whyChangeRejected } from './replace.ts';
import { withAnswers } from './status.ts';
import { judgeStop } from './stop.ts';

const PATRONI = { name: 'patroni', images: ['postgres'], unit: 'bytes', votes: false, observe: [], handOver: {} };
const ETCD = { name: 'etcd', images: ['postgres'], unit: 'entries', votes: true, observe: [], leave: {} };
const SPEC = { paused: false, observeMs: 5000, maxLag: 0, soakMs: 0, allowDowntime: false };

/** A set whose members are healthy; web-0 leads, unless the parts say otherwise. */
function see({ replicas = 3, change = {}, pods = [pod(0), pod(1), pod(2)], members = {}, ...rest }) {
  const said = pods.map(({ metadata: { name } }) => ({
    ...{ name, role: name === 'web-0' ? 'leader' : 'follower', term: 1, received: 50, applied: 50, format: '1' },
    ...members[name],
  }));
  const ofSet = set({ spec: { replicas }, ...change });
  const facts = setFacts(ofSet, new World(world({ statefulSets: [ofSet], pods }), NOW));
  const { profile = PATRONI, status = {}, spec = {} } = rest;
  const data = { unit: profile.unit, votes: profile.votes, members: said };
  return { ...{ facts, data, profile, status, now: NOW }, spec: { ...SPEC, ...spec } };
}
const judge = (snapshot, ordinal, asked = {}) => {
  const found = [...snapshot.facts.condemned, ...snapshot.facts.members.map((member) => member.pod)];
  return judgeStop(
    found.find(({ metadata }) => metadata.name === `web-${ordinal}`),
    snapshot,
    asked,
  );
};
const permit = (member, more = {}) => ({ member, uid: `old-${member}`, reason: 'Stop', since: ago(10), ...more });

describe('a member that leaves for good while its policy is paused', () => {
  const paused = { replicas: 2, spec: { paused: true } };
  const bySet = { byController: true };
  const leads = { 'web-0': { role: 'follower' }, 'web-2': { role: 'leader' } };

  it('switches over first if it is the leader, or stays', () => {
    expect(judge(see(paused), 2, bySet).kind).toBe('allowed');
    const switchover = { from: 'web-2', to: 'web-0' };
    expect(judge(see({ ...paused, members: leads }), 2, bySet)).toEqual({ kind: 'switchover', switchover });
    const why = { reason: 'LeaderCannotLeave', params: { candidate: 'web-0' } };
    const alone = { ...PATRONI, handOver: undefined };
    expect(judge(see({ ...paused, members: leads, profile: alone }), 2, bySet)).toMatchObject({ kind: 'refused', why });
    const behind = { ...leads, 'web-1': { received: 40, applied: 40 } };
    expect(judge(see({ ...paused, members: behind }), 2, bySet).why).toMatchObject({
      reason: 'MemberLagging',
      params: { member: 'web-1', lag: 10, unit: 'bytes' },
    });
  });

  it('stays while it is still in the membership', () => {
    const voters = (count) => ({ profile: ETCD, members: { 'web-0': { voters: count }, 'web-1': { voters: count } } });
    expect(judge(see({ ...paused, ...voters(3) }), 2, bySet).why).toMatchObject({
      reason: 'StillVoter',
      params: { automatic: false },
    });
    expect(judge(see({ ...paused, ...voters(2) }), 2, bySet).kind).toBe('allowed');
    // One of two that leave is silent, and was removed from the membership: the vote is that of the other.
    const pods = [0, 1, 2, 3].map((ordinal) => pod(ordinal));
    const four = voters(3);
    const members = { ...four.members, 'web-2': { role: null } };
    expect(judge(see({ ...paused, ...four, pods, members }), 3, bySet).why).toMatchObject({ reason: 'StillVoter' });
    // It was removed from the membership, and is no member any more.
    const leave = { permit: { member: 'web-2', uid: 'pod-uid-2', reason: 'Leave', since: ago(60) } };
    const gone = { profile: ETCD, members: { 'web-1': { role: null } }, status: leave };
    expect(judge(see({ ...paused, ...gone }), 2, bySet)).toMatchObject({ permit: { reason: 'Leave' } });
    expect(decide(see({ replicas: 2, ...gone }))).toMatchObject({ remove: { member: 'web-2' } });
  });
});

describe('a member that is not Ready', () => {
  const broken = unready(60);

  it('can be force-deleted if it does not terminate, even while another is down', () => {
    const ending = pod(1, { ...broken, metadata: { deletionTimestamp: ago(60) } });
    const snapshot = see({ pods: [pod(0), ending, pod(2)], status: { permit: permit('web-2') } });
    expect(judge(snapshot, 1, { force: true }).why).toMatchObject({ reason: 'StillResponding' });
    const silent = see({
      ...{ pods: [pod(0), ending, pod(2)], members: { 'web-1': { role: null } } },
      status: snapshot.status,
    });
    expect(judge(silent, 1, { force: true })).toEqual({ kind: 'allowed' });
  });

  it('is not replaced by one that cannot read the data', async () => {
    const newer = {
      metadata: { labels: { 'controller-revision-hash': NEW } },
      spec: { containers: [container({ image: 'postgres:18' })] },
    };
    const pods = [0, 1, 2].map((ordinal) => pod(ordinal, { ...newer, ...(ordinal === 2 ? broken : {}) }));
    const members = { 'web-0': { format: '2' }, 'web-1': { format: '2' }, 'web-2': { role: null, format: null } };
    const status = {
      formats: [
        { image: 'postgres:17', formats: ['1'] },
        { image: 'postgres:18', formats: ['2'] },
      ],
    };
    const idle = { spec: { updateStrategy: { rollingUpdate: { partition: 9 } } } };
    const undone = { pods, members, status, change: idle };
    const why = {
      reason: 'ImageFormatMismatch',
      params: { members: ['web-2'], format: '2', image: 'postgres:17', imageFormats: ['1'] },
    };
    expect(judge(see(undone), 2)).toMatchObject({ kind: 'refused', why });
    const unseen = { metadata: { generation: 2 }, status: { currentRevision: OLD, updateRevision: NEW } };
    expect(judge(see({ ...undone, change: unseen }), 2), 'the undo is not observed yet').toMatchObject({
      kind: 'refused',
      why,
    });
    const kept = { ...idle, status: { currentRevision: NEW } };
    const down = { ...members, 'web-2': { ...members['web-2'], listening: false } };
    expect(judge(see({ ...undone, members: down, change: kept }), 2), 'it comes back as it was').toMatchObject({
      kind: 'allowed',
    });
    const grown = set({ spec: { replicas: 4 } });
    const snapshot = see(undone);
    expect(await whyChangeRejected(set(), grown, snapshot, async () => snapshot)).toMatchObject({
      reason: 'ImageFormatMismatch',
      params: { members: ['web-0', 'web-1', 'web-2'], format: '2' },
    });
  });
});

describe('a member that is stopped by override while another is down', () => {
  it('takes over the permit, which ends when both are back', () => {
    const status = { permit: permit('web-2') };
    const { permit: both } = judge({ ...see({ status }), override: 'web-1' }, 1);
    expect(both).toMatchObject({ member: 'web-1', beside: ['web-2'] });
    const back = pod(1, { metadata: { uid: 'another' } });
    const away = see({ pods: [pod(0), back, pod(2, unready(5))], status: { permit: both } });
    expect(checkPermit(away)).toMatchObject({
      permit: { member: 'web-2' },
      waitingFor: { reason: 'MemberNotReady', params: { member: 'web-2' } },
    });
    expect(checkPermit(see({ pods: [pod(0), back, pod(2)], status: { permit: both } })).permit).toBeUndefined();
  });
});

describe('a member that was approved for an update, and is still there', () => {
  const updated = { spec: { updateStrategy: { rollingUpdate: { partition: 2 } } }, status: { updateRevision: NEW } };
  const bySet = { byController: true };
  const at = (seconds, others = {}, reason = 'Update') =>
    see({
      change: updated,
      members: { 'web-1': others },
      status: { permit: { member: 'web-2', uid: 'pod-uid-2', reason, since: ago(seconds) } },
    });
  const silent = { role: null };

  it('goes by what the others say now, once the answers of then are old', () => {
    expect(judge(at(4, silent), 2, bySet)).toEqual({ kind: 'allowed' });
    expect(judge(at(30, silent), 2, bySet).why).toMatchObject({
      reason: 'MemberStateUnknown',
      params: { member: 'web-1' },
    });
    expect(judge(at(30), 2, bySet), 'from now on').toMatchObject({ kind: 'allowed', permit: { since: ago(0) } });
    expect(judge(at(30, silent, 'LetGo'), 2, bySet), 'overridden').toEqual({ kind: 'allowed' });
  });

  it('is removed by its policy, or loses its permit', () => {
    const remove = { member: 'web-2', uid: 'pod-uid-2' };
    expect(decide(at(4))).toMatchObject({ phase: 'Updating', permit: { member: 'web-2' } });
    expect(decide(at(4)).remove).toBeUndefined();
    expect(decide(at(30))).toMatchObject({ remove });
    expect(decide(at(30, silent, 'LetGo'))).toMatchObject({ remove });
    expect(decide(at(7, silent)).permit, 'it may be on its way').toMatchObject({ member: 'web-2' });
    expect(decide(at(30, silent))).toMatchObject({ phase: 'Held', permit: undefined });
    const ending = pod(2, { metadata: { deletionTimestamp: ago(20) } });
    const { status } = at(30);
    const snapshot = see({ change: updated, members: { 'web-1': silent }, pods: [pod(0), pod(1), ending], status });
    expect(decide(snapshot), 'it is on its way').toMatchObject({ permit: { member: 'web-2' } });
  });
});

it('needs one override for a delete by force, however often the API server asks', () => {
  const force = (metadata, reason) => {
    const member = { ...pod(2), metadata: { ...pod(2).metadata, ...metadata } };
    const status = { permit: permit('web-2', { uid: member.metadata.uid, reason }) };
    return judge(see({ pods: [pod(0), pod(1), member], status }), 2, { force: true }).kind;
  };
  const ending = (deletionGracePeriodSeconds) => ({ deletionTimestamp: ago(1), deletionGracePeriodSeconds });
  expect([force({}, 'LetGo'), force(ending(0), 'LetGo')]).toEqual(['allowed', 'allowed']);
  expect([force({}, 'Stop'), force(ending(30), 'LetGo')]).toEqual(['refused', 'refused']);
});

it('keeps a member that was removed from the membership and has added itself again', () => {
  const status = { permit: permit('web-2', { uid: pod(2).metadata.uid, reason: 'Leave', voters: 3 }) };
  const counting = (voters) =>
    see({ replicas: 2, profile: ETCD, status, members: { 'web-0': { voters }, 'web-2': { id: 'new' } } });
  expect(judge(counting(2), 2).kind).toBe('allowed');
  expect(judge(counting(3), 2).why).toMatchObject({ reason: 'VoterRejoined' });
  expect(decide(counting(3)).removeVoter).toEqual({ member: 'web-2', id: 'new', by: 'web-0' });
});

it('removes no voter without which the others are no quorum', () => {
  const pods = [0, 1, 2, 3, 4].map((ordinal) => pod(ordinal));
  const members = { 'web-0': { voters: 5 }, 'web-3': { role: null }, 'web-4': { id: 'e' } };
  const next = (role) => decide(see({ replicas: 2, profile: ETCD, pods, members: { ...members, 'web-2': { role } } }));
  expect(next('follower').removeVoter.member).toBe('web-4');
  expect(next(null).removeVoter).toBeUndefined();
  expect(next(null).why).toMatchObject({
    reason: 'QuorumLostByRemoval',
    params: { responding: 2, voters: 4, quorum: 3 },
  });
});

it('allows an overlapping disruption only once', () => {
  const status = { permit: permit('web-2', { reason: 'LetGo', beside: ['web-1'] }) };
  const pods = [pod(0), pod(1, unready(60)), pod(2)];
  expect(judge(see({ pods, status }), 2).why).toMatchObject({ reason: 'PermitInUse', params: { member: 'web-1' } });
  expect(decide(see({ pods, status, replicas: 1 })).permit).toMatchObject({ member: 'web-1', reason: 'Leave' });
  expect(judge(see({ status }), 2).kind, 'the other is back').toBe('allowed');
});

it('remembers the member that is down when its permit for an update is not used', () => {
  const status = { permit: permit('web-2', { uid: pod(2).metadata.uid, reason: 'Update', since: ago(30) }) };
  const pods = [pod(0), pod(1), pod(2, unready(60))];
  const closed = { change: { status: { updateRevision: NEW } }, members: { 'web-1': { role: null } } };
  for (const why of [{}, closed]) {
    expect(decide(see({ ...why, status, pods })).permit).toMatchObject({ member: 'web-2', reason: 'Stop', uid: '' });
    expect(decide(see({ ...why, status })).permit).toBeUndefined();
  }
});

it('remembers the member that is down through a scale-down that is cancelled', () => {
  const pods = [pod(0), pod(1), pod(2, unready(5)), pod(3)];
  const down = decide(see({ replicas: 2, pods, status: { permit: permit('web-2') } }));
  expect(down.permit).toMatchObject({ member: 'web-2', reason: 'Leave' });
  const back = see({ replicas: 2, pods: pods.with(2, pod(2)), status: { permit: down.permit } });
  expect(decide(back).permit).toMatchObject({ member: 'web-3', reason: 'Leave' });
  expect(decide(see({ pods: pods.slice(0, 3), status: { permit: down.permit } })).permit.member).toBe('web-2');
});

it('updates a member that is not Ready after its scale-down was cancelled', () => {
  const status = { permit: permit('web-2', { uid: pod(2).metadata.uid, reason: 'Leave' }) };
  const pods = [pod(0), pod(1), pod(2, unready(60))];
  expect(decide(see({ pods, status })).why).toMatchObject({ reason: 'MemberNotReady', params: { member: 'web-2' } });
  const updateStrategy = { type: 'RollingUpdate', rollingUpdate: { partition: 3 } };
  const change = { spec: { replicas: 3, updateStrategy }, status: { updateRevision: NEW } };
  const decision = decide(see({ pods, status, change }));
  expect(decision.remove, 'it would come back as it is').toBeUndefined();
  expect(decision).toMatchObject({ partition: 2, permit: { member: 'web-2', reason: 'Update' } });
});

it('updates no member by the permit of a scale-down that was cancelled', () => {
  const status = { permit: permit('web-2', { uid: pod(2).metadata.uid, reason: 'Leave', since: ago(1) }) };
  const snapshot = see({ status, change: { status: { updateRevision: NEW } } });
  expect(judge(snapshot, 2, { byController: true }).why).toMatchObject({ reason: 'AwaitingTurn' });
});

it('holds a voter that is Ready and does not respond', () => {
  const next = (...pods) => {
    const change = { spec: { replicas: pods.length }, status: { updateRevision: NEW } };
    return decide(see({ profile: ETCD, change, pods, members: { [pods.at(-1).metadata.name]: { role: null } } }));
  };
  expect(next(pod(0), pod(1)).why).toMatchObject({
    reason: 'QuorumLost',
    params: { responding: 1, voters: 2, quorum: 2 },
  });
  expect(next(pod(0), pod(1), pod(2)).why.reason).toBe('ReadyButStateUnknown');
  expect(next(pod(0), pod(1, unready(60))).why.reason).toBe('RunningButStateUnknown');
  const crashed = unready(60, { state: { waiting: { reason: 'CrashLoopBackOff' } } });
  expect(next(pod(0), pod(1, crashed)).permit.member, 'the update may fix it').toBe('web-1');
  const silent = { profile: { ...ETCD, leave: undefined }, members: { 'web-1': { role: null } } };
  expect(decide(see({ ...silent, replicas: 1, pods: [pod(0), pod(1)] })).why).toMatchObject({ reason: 'QuorumLost' });
});

it('keeps the format barrier for the others when one member was let past it', () => {
  const formats = [
    { image: 'postgres:17', formats: ['1'] },
    { image: 'postgres:18', formats: ['2'] },
  ];
  const barrier = (format, ...tags) => {
    const pods = tags.map((tag, i) => pod(i, { spec: { containers: [container({ image: `postgres:${tag}` })] } }));
    const members = Object.fromEntries(pods.map(({ metadata }) => [metadata.name, { format, at: NOW }]));
    const snapshot = see({ pods, members, status: { formats } });
    return formatBarrier(['web-0'], withAnswers(snapshot, snapshot.data, NOW));
  };
  expect(barrier('2', 18, 18, 17)).toMatchObject({
    reason: 'ImageFormatMismatch',
    params: { members: ['web-0'], format: '2' },
  });
  expect(barrier('2', 17, 17, 17), 'all were').toBeNull();
  expect(barrier('3', 18, 18, 17), 'they came to it together').toBeNull();
});

describe('members that were updated before an undo that was cancelled', () => {
  const newer = {
    metadata: { labels: { 'controller-revision-hash': NEW } },
    spec: { containers: [container({ image: 'postgres:18' })] },
  };
  const formats = [
    { image: 'postgres:17', formats: ['1'] },
    { image: 'postgres:18', formats: ['1', '2'] },
  ];
  const from = (first, format = '1', partition = 9) =>
    see({
      change: { spec: { updateStrategy: { rollingUpdate: { partition } } }, status: { updateRevision: NEW } },
      pods: [0, 1, 2].map((i) => pod(i, { ...(i >= first && newer), ...(i === 2 && unready(60)) })),
      members: { 'web-2': { format } },
      status: { formats },
    });

  it('get their partition back, and no other member does', () => {
    expect([0, 1, 2].map((first) => decide(from(first)).partition)).toEqual([0, 1, 2]);
  });

  it('do not come back with an image that cannot read their data until then', () => {
    for (const first of [0, 1])
      expect(judge(from(first, '2'), 2).why).toMatchObject({
        reason: 'ImageFormatMismatch',
        params: { image: 'postgres:17' },
      });
    expect(judge(from(0), 2).kind).toBe('allowed');
    expect(judge(from(0, '2', 0), 2).kind).toBe('allowed');
  });

  it.each([9, 0])('nor while the controller of the set has not observed that, or the partition %i', (partition) => {
    const unseen = (format) => {
      const snapshot = from(0, format, partition);
      const { metadata, spec } = snapshot.facts.set;
      const changed = { metadata: { ...metadata, generation: 9 }, spec: { ...spec, template: { spec: newer.spec } } };
      return {
        ...snapshot,
        facts: { ...snapshot.facts, updateRevision: OLD, set: { ...snapshot.facts.set, ...changed } },
      };
    };
    expect(judge(unseen('2'), 2).why).toMatchObject({
      reason: 'ImageFormatMismatch',
      params: { image: 'postgres:17' },
    });
    expect(judge(unseen('1'), 2).kind).toBe('allowed');
  });
});

describe('a partition that another client has lowered', () => {
  const lowered = { spec: { updateStrategy: { rollingUpdate: { partition: 0 } } } };
  const bySet = { byController: true };

  it('does not let the StatefulSet controller delete a pod before it has reported the new revision', () => {
    const snapshot = see({ change: { ...lowered, metadata: { generation: 2 } } });
    expect(judge(snapshot, 2, bySet).why).toMatchObject({ reason: 'AwaitingTurn' });
  });

  it('is raised again while the rollout is held', () => {
    const change = { ...lowered, status: { updateRevision: NEW } };
    const members = { 'web-1': { received: 1 } };
    expect(decide(see({ change, members }))).toMatchObject({ phase: 'Held', partition: IDLE_PARTITION });
    const pods = [pod(0), pod(1), pod(2, { metadata: { labels: { 'controller-revision-hash': NEW } } })];
    expect(decide(see({ change, pods, members: { 'web-2': { received: 1 } } })).partition).toBe(2);
  });

  it('is not raised above a member without a pod, which would come back at the oldest revision', () => {
    const between = { metadata: { labels: { 'controller-revision-hash': 'between' } } };
    const change = { ...lowered, status: { updateRevision: NEW } };
    expect(decide(see({ change, pods: [pod(1, between), pod(2, between)] })).partition).toBeUndefined();
  });

  it('opens no gate while the policy is paused', () => {
    const change = { spec: { ...lowered.spec, replicas: 1 }, status: { updateRevision: NEW } };
    const snapshot = see({ change, pods: [pod(0)], spec: { paused: true, pauseBeforeLeader: true } });
    expect(judge(snapshot, 0, bySet).why).toMatchObject({ reason: 'PausedBeforeLeader' });
  });
});

describe('a second member', () => {
  it('may not stop while another is not Ready, has no pod, or does not answer', () => {
    const reason = (parts) => judge(see(parts), 1).why;
    expect(reason({ pods: [pod(0), pod(1), pod(2, unready(60))] })).toMatchObject({
      reason: 'MemberNotReady',
      params: { member: 'web-2' },
    });
    expect(reason({ pods: [pod(0), pod(1)] })).toMatchObject({ reason: 'PodMissing', params: { member: 'web-2' } });
    expect(reason({ members: { 'web-2': { role: null } } })).toMatchObject({
      reason: 'MemberStateUnknown',
      params: { member: 'web-2' },
    });
  });
});

describe('a voter', () => {
  it('may stop only if a majority with current data stays', () => {
    const behind = { profile: ETCD, members: { 'web-2': { received: 5 } } };
    expect(judge(see(behind), 1).why).toMatchObject({
      reason: 'QuorumLagging',
      params: { current: 1, voters: 3, behind: ['web-2'] },
    });
    expect(judge(see(behind), 2).kind).toBe('allowed');
    expect(judge(see({ ...behind, spec: { maxLag: 45 } }), 1).kind).toBe('allowed');
    expect(judge(see({ profile: ETCD, members: { 'web-2': { term: 0 } } }), 1).kind).toBe('refused');
  });

  it('needs no learner for its majority, and a learner that leaves is removed', () => {
    const pods = [0, 1, 2, 3].map((ordinal) => pod(ordinal));
    const members = { 'web-0': { voters: 3 }, 'web-3': { role: null, learner: true, id: 'd' } };
    expect(judge(see({ profile: ETCD, replicas: 4, pods, members }), 1).kind).toBe('allowed');
    expect(decide(see({ profile: ETCD, replicas: 3, pods, members })).removeVoter).toMatchObject({ id: 'd' });
  });
});

describe('a leader that cannot be switched over', () => {
  const profile = { ...PATRONI, handOver: undefined };
  const storing = (volume) => ({
    spec: {
      containers: [container({ volumeMounts: [{ name: 'data', mountPath: '/data/' }] })],
      volumes: [{ name: 'data', ...volume }],
    },
  });
  const claim = { persistentVolumeClaim: { claimName: 'v' } };
  const leading = (facts, volume = claim, spec = {}) =>
    see({
      ...{
        profile,
        spec,
        members: { 'web-0': facts },
        change: { spec: { replicas: 2 }, status: { updateRevision: NEW } },
      },
      pods: [pod(0, storing(volume)), pod(1, { metadata: { labels: { 'controller-revision-hash': NEW } } })],
    });

  it.each([
    [{ persistent: false }, claim, 'LeaderNotPersistent'],
    [{ persistent: null }, claim, 'LeaderPersistenceUnknown'],
    [{ directory: '/database' }, claim, 'LeaderDataNotOnVolume'],
    [{ directory: '/data' }, { emptyDir: {} }, 'LeaderDataNotOnVolume'],
  ])('is neither updated nor deleted if it could restart empty: %j', (facts, volume, reason) => {
    const snapshot = leading(facts, volume, { allowDowntime: true });
    const partition = 1;
    const held = decide({ ...snapshot, facts: { ...snapshot.facts, partition } });
    expect(held).toMatchObject({ phase: 'Held', why: { reason } });
    expect(judge(snapshot, 0).why.reason).toBe(reason);
    expect(judge(leading(facts, volume, { allowDataLoss: true }), 0).kind).toBe('allowed');
  });

  it.each([
    ['postgres:17', '/var/lib/postgresql', 'LeaderDataNotOnVolume'],
    ['registry.example/team/postgres:17', '/var/lib/postgresql', 'LeaderPersistenceUnknown'],
    ['postgres:17', '/var/lib/postgresql/data', undefined],
  ])("takes the image's VOLUME into account: %s with its claim at %s", (image, mountPath, reason) => {
    const spec = {
      containers: [container({ image, volumeMounts: [{ name: 'v', mountPath }] })],
      volumes: [{ name: 'v', ...claim }],
    };
    const change = { spec: { replicas: 1, template: { spec } } };
    const members = { 'web-0': { directory: '/var/lib/postgresql/data' } };
    expect(judge(see({ profile, change, members, pods: [pod(0, { spec })] }), 0).why?.reason).toBe(reason);
  });

  it('may restart with its data on a claim', () => {
    expect(judge(leading({ persistent: true, directory: '/data/db' }), 0).kind).toBe('allowed');
  });

  it('is not updated past pauseBeforeLeader because it does not answer', () => {
    const change = { spec: { replicas: 1 }, status: { updateRevision: NEW } };
    const snapshot = see({
      change,
      pods: [pod(0)],
      members: { 'web-0': { role: null } },
      spec: { pauseBeforeLeader: true },
    });
    expect(decide(snapshot).why).toMatchObject({ reason: 'PausedBeforePossibleLeader' });
  });
});

it('refuses an image that cannot read the data while no member has a pod', async () => {
  const formats = [
    { image: 'postgres:16', formats: ['1'] },
    { image: 'postgres:17', formats: ['2'] },
  ];
  const snapshot = see({ pods: [], status: { formats } });
  const older = set({ spec: { template: { spec: { containers: [container({ image: 'postgres:16' })] } } } });
  expect(await whyChangeRejected(set(), older, snapshot, async () => snapshot)).toMatchObject({
    params: { format: '2', image: 'postgres:16' },
  });
});

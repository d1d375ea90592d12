import { describe, expect, it } from 'vitest';
import { IDLE_PARTITION } from '../base/data-policy.ts';
import { setFacts } from '../base/facts/set-facts.ts';
import { ago, container, NEW, NOW, OLD, pod, set, unready, world } from '../base/testing/objects.ts';
import { World } from '../base/world.ts';
import { decide } from './decide.ts';
import { judgePermit } from './permit.ts';
import { barredChange } from './replace.ts';
import { formatBarrier } from './snapshot.ts';
import { withAnswers } from './status.ts';
import { judgeStop } from './stop.ts';

const PATRONI = { name: 'patroni', images: ['postgres'], unit: 'bytes', votes: false, observe: [], handOver: {} };
const ETCD = { name: 'etcd', images: ['postgres'], unit: 'entries', votes: true, observe: [], leave: {} };
const SPEC = { paused: false, observeMs: 5000, maxLag: 0, soakMs: 0, allowDowntime: false };

/** A set whose members are well; web-0 leads, unless the parts say otherwise. */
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
const judge = (seen, ordinal, asked = {}) => {
  const found = [...seen.facts.condemned, ...seen.facts.members.map((member) => member.pod)];
  return judgeStop(
    found.find(({ metadata }) => metadata.name === `web-${ordinal}`),
    seen,
    asked,
  );
};
const permit = (member, more = {}) => ({ member, uid: `old-${member}`, reason: 'Stop', since: ago(10), ...more });

describe('a member that leaves for good while its policy is paused', () => {
  const paused = { replicas: 2, spec: { paused: true } };
  const bySet = { byController: true };
  const leads = { 'web-0': { role: 'follower' }, 'web-2': { role: 'leader' } };

  it('hands over first where it leads, or stays', () => {
    expect(judge(see(paused), 2, bySet).kind).toBe('allowed');
    const handOver = { from: 'web-2', to: 'web-0' };
    expect(judge(see({ ...paused, members: leads }), 2, bySet)).toEqual({ kind: 'hands-over', handOver });
    const why = 'it leads: make web-0 the leader first';
    const alone = { ...PATRONI, handOver: undefined };
    expect(judge(see({ ...paused, members: leads, profile: alone }), 2, bySet)).toEqual({ kind: 'refused', why });
    const behind = { ...leads, 'web-1': { received: 40, applied: 40 } };
    expect(judge(see({ ...paused, members: behind }), 2, bySet).why).toBe('web-1 lacks the last 10 bytes');
  });

  it('stays while it has a vote, which nobody strikes off meanwhile', () => {
    const voters = (count) => ({ profile: ETCD, members: { 'web-0': { voters: count }, 'web-1': { voters: count } } });
    expect(judge(see({ ...paused, ...voters(3) }), 2, bySet).why).toMatch(/^it has a vote.*: strike it off first$/);
    expect(judge(see({ ...paused, ...voters(2) }), 2, bySet).kind).toBe('allowed');
    // One of two that leave is silent, and was struck off: the vote is that of the other.
    const pods = [0, 1, 2, 3].map((ordinal) => pod(ordinal));
    const four = voters(3);
    const members = { ...four.members, 'web-2': { role: null } };
    expect(judge(see({ ...paused, ...four, pods, members }), 3, bySet).why).toContain('it has a vote');
    // It was struck off, and is no member any more.
    const leave = { permit: { member: 'web-2', uid: 'pod-uid-2', reason: 'Leave', since: ago(60) } };
    const gone = { profile: ETCD, members: { 'web-1': { role: null } }, status: leave };
    expect(judge(see({ ...paused, ...gone }), 2, bySet)).toMatchObject({ permit: { reason: 'Leave' } });
    expect(decide(see({ replicas: 2, ...gone }))).toMatchObject({ remove: { member: 'web-2' } });
  });
});

describe('a member that is not Ready', () => {
  const broken = unready(60);

  it('can be forgotten where it does not end, whoever else is away', () => {
    const ending = pod(1, { ...broken, metadata: { deletionTimestamp: ago(60) } });
    const seen = see({ pods: [pod(0), ending, pod(2)], status: { permit: permit('web-2') } });
    expect(judge(seen, 1, { force: true }).why).toContain('it still answers');
    const silent = see({
      ...{ pods: [pod(0), ending, pod(2)], members: { 'web-1': { role: null } } },
      status: seen.status,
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
    const atRest = { spec: { updateStrategy: { rollingUpdate: { partition: 9 } } } };
    const undone = { pods, members, status, change: atRest };
    const why = 'web-2 has data of format 2, and postgres:17 was seen with format 1 only';
    expect(judge(see(undone), 2)).toEqual({ kind: 'refused', why });
    const unseen = { metadata: { generation: 2 }, status: { currentRevision: OLD, updateRevision: NEW } };
    expect(judge(see({ ...undone, change: unseen }), 2), 'nobody has looked at the undo yet').toEqual({
      kind: 'refused',
      why,
    });
    const kept = { ...atRest, status: { currentRevision: NEW } };
    expect(judge(see({ ...undone, change: kept }), 2), 'it comes back as it was').toMatchObject({ kind: 'allowed' });
    const grown = set({ spec: { replicas: 4 } });
    const seen = see(undone);
    expect(await barredChange(set(), grown, seen, async () => seen)).toContain(
      'web-0, web-1 and web-2 have data of format 2',
    );
  });
});

describe('a member that its user lets go while another is away', () => {
  it('takes over the permit, which ends when both are back', () => {
    const status = { permit: permit('web-2') };
    const { permit: both } = judge({ ...see({ status }), letGo: 'web-1' }, 1);
    expect(both).toMatchObject({ member: 'web-1', beside: ['web-2'] });
    const back = pod(1, { metadata: { uid: 'another' } });
    const away = see({ pods: [pod(0), back, pod(2, unready(5))], status: { permit: both } });
    expect(judgePermit(away)).toMatchObject({ permit: { member: 'web-2' }, waits: 'web-2 is not Ready' });
    expect(judgePermit(see({ pods: [pod(0), back, pod(2)], status: { permit: both } })).permit).toBeUndefined();
  });
});

describe('a member that had leave to be updated, and is still there', () => {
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
    expect(judge(at(30, silent), 2, bySet).why).toBe('web-1 does not say how it is');
    expect(judge(at(30), 2, bySet), 'from now on').toMatchObject({ kind: 'allowed', permit: { since: ago(0) } });
    expect(judge(at(30, silent, 'LetGo'), 2, bySet), 'its user insists').toEqual({ kind: 'allowed' });
  });

  it('is removed by its policy, or loses its leave', () => {
    const remove = { member: 'web-2', uid: 'pod-uid-2' };
    expect(decide(at(4))).toMatchObject({ phase: 'Updating', permit: { member: 'web-2' } });
    expect(decide(at(4)).remove).toBeUndefined();
    expect(decide(at(30))).toMatchObject({ remove });
    expect(decide(at(30, silent, 'LetGo'))).toMatchObject({ remove });
    expect(decide(at(7, silent)).permit, 'it may be on its way').toMatchObject({ member: 'web-2' });
    expect(decide(at(30, silent))).toMatchObject({ phase: 'Held', permit: undefined });
    const ending = pod(2, { metadata: { deletionTimestamp: ago(20) } });
    const { status } = at(30);
    const seen = see({ change: updated, members: { 'web-1': silent }, pods: [pod(0), pod(1), ending], status });
    expect(decide(seen), 'it is on its way').toMatchObject({ permit: { member: 'web-2' } });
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

it('keeps a member that was struck off and has added itself again', () => {
  const status = { permit: permit('web-2', { uid: pod(2).metadata.uid, reason: 'Leave', voters: 3 }) };
  const counting = (voters) =>
    see({ replicas: 2, profile: ETCD, status, members: { 'web-0': { voters }, 'web-2': { id: 'new' } } });
  expect(judge(counting(2), 2).kind).toBe('allowed');
  expect(judge(counting(3), 2).why).toBe('it has a vote again');
  expect(decide(counting(3)).strikeOff).toEqual({ member: 'web-2', id: 'new', by: 'web-0' });
});

it('strikes no voter off without which the others are no majority', () => {
  const pods = [0, 1, 2, 3, 4].map((ordinal) => pod(ordinal));
  const members = { 'web-0': { voters: 5 }, 'web-3': { role: null }, 'web-4': { id: 'e' } };
  const next = (role) => decide(see({ replicas: 2, profile: ETCD, pods, members: { ...members, 'web-2': { role } } }));
  expect(next('follower').strikeOff.member).toBe('web-4');
  expect(next(null).strikeOff).toBeUndefined();
  expect(next(null).message).toContain('without it only 2 of 4 voters answer, and 3 are needed');
});

it('lets a member go beside another once only', () => {
  const status = { permit: permit('web-2', { reason: 'LetGo', beside: ['web-1'] }) };
  const pods = [pod(0), pod(1, unready(60)), pod(2)];
  expect(judge(see({ pods, status }), 2).why).toBe('one member at a time may be away, and web-1 is');
  expect(decide(see({ pods, status, replicas: 1 })).permit).toMatchObject({ member: 'web-1', reason: 'Leave' });
  expect(judge(see({ status }), 2).kind, 'the other is back').toBe('allowed');
});

it('remembers who is away when its permit for an update is not used', () => {
  const status = { permit: permit('web-2', { uid: pod(2).metadata.uid, reason: 'Update', since: ago(30) }) };
  const pods = [pod(0), pod(1), pod(2, unready(60))];
  const closed = { change: { status: { updateRevision: NEW } }, members: { 'web-1': { role: null } } };
  for (const why of [{}, closed]) {
    expect(decide(see({ ...why, status, pods })).permit).toMatchObject({ member: 'web-2', reason: 'Stop', uid: '' });
    expect(decide(see({ ...why, status })).permit).toBeUndefined();
  }
});

it('remembers who is away through a scale-down that is taken back', () => {
  const pods = [pod(0), pod(1), pod(2, unready(5)), pod(3)];
  const down = decide(see({ replicas: 2, pods, status: { permit: permit('web-2') } }));
  expect(down.permit).toMatchObject({ member: 'web-2', reason: 'Leave' });
  const back = see({ replicas: 2, pods: pods.with(2, pod(2)), status: { permit: down.permit } });
  expect(decide(back).permit).toMatchObject({ member: 'web-3', reason: 'Leave' });
  expect(decide(see({ pods: pods.slice(0, 3), status: { permit: down.permit } })).permit.member).toBe('web-2');
});

it('updates a member that is not Ready after its scale-down was taken back', () => {
  const status = { permit: permit('web-2', { uid: pod(2).metadata.uid, reason: 'Leave' }) };
  const pods = [pod(0), pod(1), pod(2, unready(60))];
  expect(decide(see({ pods, status })).message).toBe('web-2 is not Ready');
  const updateStrategy = { type: 'RollingUpdate', rollingUpdate: { partition: 3 } };
  const change = { spec: { replicas: 3, updateStrategy }, status: { updateRevision: NEW } };
  const decision = decide(see({ pods, status, change }));
  expect(decision.remove, 'it would come back as it is').toBeUndefined();
  expect(decision).toMatchObject({ partition: 2, permit: { member: 'web-2', reason: 'Update' } });
});

it('updates nobody by the leave of a scale-down that was taken back', () => {
  const status = { permit: permit('web-2', { uid: pod(2).metadata.uid, reason: 'Leave', since: ago(1) }) };
  const seen = see({ status, change: { status: { updateRevision: NEW } } });
  expect(judge(seen, 2, { byController: true }).why).toMatch(/^it waits for its turn/);
});

it('stops a voter that is Ready and cannot be asked only where the others are a majority', () => {
  const next = (...pods) => {
    const change = { spec: { replicas: pods.length }, status: { updateRevision: NEW } };
    return decide(see({ profile: ETCD, change, pods, members: { [pods.at(-1).metadata.name]: { role: null } } }));
  };
  expect(next(pod(0), pod(1)).message).toContain('only 1 of 2 voters answer, and 2 are needed');
  expect(next(pod(0), pod(1), pod(2)).permit.member).toBe('web-2');
  expect(next(pod(0), pod(1, unready(60))).permit.member, 'the update may mend it').toBe('web-1');
  const silent = { profile: { ...ETCD, leave: undefined }, members: { 'web-1': { role: null } } };
  expect(decide(see({ ...silent, replicas: 1, pods: [pod(0), pod(1)] })).message).toContain('only 1 of 2 voters');
});

it('keeps the format barrier for the others when one member was let past it', () => {
  const formats = [
    { image: 'postgres:17', formats: ['1'] },
    { image: 'postgres:18', formats: ['2'] },
  ];
  const barrier = (format, ...tags) => {
    const pods = tags.map((tag, i) => pod(i, { spec: { containers: [container({ image: `postgres:${tag}` })] } }));
    const members = Object.fromEntries(pods.map(({ metadata }) => [metadata.name, { format, at: NOW }]));
    const seen = see({ pods, members, status: { formats } });
    return formatBarrier(['web-0'], withAnswers(seen, seen.data, NOW));
  };
  expect(barrier('2', 18, 18, 17)).toBe('web-0 has data of format 2, and postgres:17 was seen with format 1 only');
  expect(barrier('2', 17, 17, 17), 'all were').toBeNull();
  expect(barrier('3', 18, 18, 17), 'they came to it together').toBeNull();
});

describe('members that were updated before an undo that was taken back', () => {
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

  it('get their partition back, and nobody else', () => {
    expect([0, 1, 2].map((first) => decide(from(first)).partition)).toEqual([0, 1, 2]);
  });

  it('do not come back with an image that cannot read their data until then', () => {
    for (const first of [0, 1]) expect(judge(from(first, '2'), 2).why).toContain('postgres:17 was seen with format 1');
    expect(judge(from(0), 2).kind).toBe('allowed');
    expect(judge(from(0, '2', 0), 2).kind).toBe('allowed');
  });

  it.each([9, 0])('nor while the controller of the set has not seen that, or the partition %i', (partition) => {
    const unseen = (format) => {
      const seen = from(0, format, partition);
      const { metadata, spec } = seen.facts.set;
      const changed = { metadata: { ...metadata, generation: 9 }, spec: { ...spec, template: { spec: newer.spec } } };
      return { ...seen, facts: { ...seen.facts, updateRevision: OLD, set: { ...seen.facts.set, ...changed } } };
    };
    expect(judge(unseen('2'), 2).why).toContain('postgres:17 was seen with format 1');
    expect(judge(unseen('1'), 2).kind).toBe('allowed');
  });
});

describe('a partition that another client has lowered', () => {
  const lowered = { spec: { updateStrategy: { rollingUpdate: { partition: 0 } } } };
  const bySet = { byController: true };

  it('does not let the StatefulSet controller delete a pod before it has reported the new revision', () => {
    const seen = see({ change: { ...lowered, metadata: { generation: 2 } } });
    expect(judge(seen, 2, bySet).why).toMatch(/^it waits for its turn/);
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
    const seen = see({ change, pods: [pod(0)], spec: { paused: true, pauseBeforeLeader: true } });
    expect(judge(seen, 0, bySet).why).toContain('pauseBeforeLeader');
  });
});

describe('a second member', () => {
  it('may not stop while another is not Ready, has no pod, or does not answer', () => {
    const reason = (parts) => judge(see(parts), 1).why.replace('one member at a time may be away, and ', '');
    expect(reason({ pods: [pod(0), pod(1), pod(2, unready(60))] })).toBe('web-2 is not Ready');
    expect(reason({ pods: [pod(0), pod(1)] })).toBe('web-2 has no pod');
    expect(reason({ members: { 'web-2': { role: null } } })).toBe('web-2 does not report its state');
  });
});

describe('a voter', () => {
  it('may stop only if a majority with current data stays', () => {
    const behind = { profile: ETCD, members: { 'web-2': { received: 5 } } };
    expect(judge(see(behind), 1).why).toContain('only 1 of 3 voters would have current data');
    expect(judge(see(behind), 2).kind).toBe('allowed');
    expect(judge(see({ ...behind, spec: { maxLag: 45 } }), 1).kind).toBe('allowed');
    expect(judge(see({ profile: ETCD, members: { 'web-2': { term: 0 } } }), 1).kind).toBe('refused');
  });

  it('needs no learner for its majority, and a learner that leaves is removed', () => {
    const pods = [0, 1, 2, 3].map((ordinal) => pod(ordinal));
    const members = { 'web-0': { voters: 3 }, 'web-3': { role: null, learner: true, id: 'd' } };
    expect(judge(see({ profile: ETCD, replicas: 4, pods, members }), 1).kind).toBe('allowed');
    expect(decide(see({ profile: ETCD, replicas: 3, pods, members })).strikeOff).toMatchObject({ id: 'd' });
  });
});

describe('a leader that cannot be switched over', () => {
  const profile = { ...PATRONI, handOver: undefined };
  const storing = (volume) => ({
    spec: {
      containers: [container({ volumeMounts: [{ name: 'v', mountPath: '/data/' }] })],
      volumes: [{ name: 'v', ...volume }],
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
    [{ persistent: false }, claim, 'persistence is turned off'],
    [{ persistent: null }, claim, 'whether it persists its data is unknown'],
    [{ directory: '/database' }, claim, '/database is not on a persistent volume'],
    [{ directory: '/data' }, { emptyDir: {} }, '/data is not on a persistent volume'],
  ])('is neither updated nor deleted if it could restart empty: %j', (facts, volume, reason) => {
    const seen = leading(facts, volume, { allowDowntime: true });
    const partition = 1;
    const held = decide({ ...seen, facts: { ...seen.facts, partition } });
    expect(held).toMatchObject({ phase: 'Held', message: expect.stringContaining(reason) });
    expect(judge(seen, 0).why).toContain(reason);
    expect(judge(leading(facts, volume, { allowDataLoss: true }), 0).kind).toBe('allowed');
  });

  it('may restart with its data on a claim', () => {
    expect(judge(leading({ persistent: true, directory: '/data/db' }), 0).kind).toBe('allowed');
  });

  it('is not updated past pauseBeforeLeader because it does not answer', () => {
    const change = { spec: { replicas: 1 }, status: { updateRevision: NEW } };
    const seen = see({
      change,
      pods: [pod(0)],
      members: { 'web-0': { role: null } },
      spec: { pauseBeforeLeader: true },
    });
    expect(decide(seen).message).toContain('may be the leader');
  });
});

it('refuses an image that cannot read the data while no member has a pod', async () => {
  const formats = [
    { image: 'postgres:16', formats: ['1'] },
    { image: 'postgres:17', formats: ['2'] },
  ];
  const seen = see({ pods: [], status: { formats } });
  const older = set({ spec: { template: { spec: { containers: [container({ image: 'postgres:16' })] } } } });
  expect(await barredChange(set(), older, seen, async () => seen)).toContain('have data of format 2');
});

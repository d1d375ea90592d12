import { describe, expect, it } from 'vitest';
import { beforeStop, cancelDrain, drain } from './actions.ts';
import { askAll } from './client.ts';
import { reportsOf } from './reports.ts';
import recorded from './testing/three-members.json' with { type: 'json' };

const host = (ordinal) => recorded[ordinal].host;

/** MongoDB 7.0's answers, in which mongodb-0 is the primary, after `change`. */
function observed(change = (_) => {}, flags = {}) {
  const answers = structuredClone(recorded);
  const [primary] = answers;
  const set = {
    answers,
    primary,
    configure: (ordinal, fields) => Object.assign(primary.config.members[ordinal], fields),
    progress: (ordinal, fields) => Object.assign(primary.members[ordinal], fields),
    down(ordinal) {
      answers[ordinal] = { pod: `mongodb-${ordinal}`, error: 'connect ECONNREFUSED' };
      set.progress(ordinal, { reachable: false, state: '(not reachable/healthy)' });
    },
    arbiter(ordinal) {
      answers[ordinal] = { pod: `mongodb-${ordinal}`, host: host(ordinal), setName: 'rs0', state: 'ARBITER' };
      set.configure(ordinal, { arbiterOnly: true, priority: 0 });
      set.progress(ordinal, { state: 'ARBITER' });
      primary.defaultW = 1;
    },
    remove(ordinal) {
      answers[ordinal] = { pod: `mongodb-${ordinal}`, state: 'REMOVED' };
      primary.config.members.splice(ordinal, 1);
    },
  };
  change(set);
  const peers = answers.flatMap(({ pod: name }) =>
    name
      ? { name, pod: { metadata: { uid: name }, status: { podIP: '10.0.0.1' } }, outdated: false, ...flags[name] }
      : [],
  );
  return { answers, peers, maxLag: 0 };
}

const reports = (change?, maxLag = 0) => {
  const { answers, peers } = observed(change);
  return Object.values(reportsOf(answers, peers, maxLag));
};
const verdicts = (name, change?, maxLag?) =>
  reports(change, maxLag).map((each) => each[name]?.why?.reason ?? each[name]?.value);

describe('the facts of MongoDB', () => {
  it('come from a healthy replica set', () => {
    const common = { term: 1, version: '7.0.34', format: '7.0', voters: 3, lag: 0, healthy: { value: true } };
    expect(reports()).toMatchObject(['leader', 'follower', 'follower'].map((role) => ({ role, ...common })));
    expect(verdicts('mayStop')).toEqual([true, true, true]);
  });

  it('count a lagging secondary neither as healthy nor towards majority writes', () => {
    const lagging = (set) => set.progress(2, { behind: 7 });
    expect(verdicts('healthy', lagging)).toEqual([true, true, 'MongoLagging']);
    expect(verdicts('mayStop', lagging)).toEqual(['MongoWriteMajority', 'MongoWriteMajority', true]);
    expect(verdicts('mayStop', lagging, 7)).toEqual([true, true, true]);
  });

  it('do not treat stopping the primary as mere downtime while a lagging member could be elected', () => {
    const lagging = (priority) => (set) => {
      for (const ordinal of [1, 2]) {
        set.progress(ordinal, { behind: 7 });
        set.configure(ordinal, { priority });
      }
    };
    expect([1, 0].map((priority) => reports(lagging(priority))[0].mayStop.downtimeOnly)).toEqual([false, true]);
  });

  it('measure a delayed member from its delay, and never count it towards majority writes', () => {
    const delayed = (behind) => (set) => {
      set.configure(2, { priority: 0, secondaryDelaySecs: 3600 });
      set.progress(2, { behind });
    };
    expect(verdicts('healthy', delayed(3610))).toEqual([true, true, true]);
    expect(verdicts('healthy', delayed(4000))[2]).toBe('MongoLagging');
    expect(verdicts('mayStop', delayed(0))).toEqual(['MongoWriteMajority', 'MongoWriteMajority', true]);
  });

  it('keep the election majority, also for a voter outside the StatefulSet', () => {
    const outside = (set) => {
      set.down(2);
      set.answers.pop();
    };
    expect(reports(outside)[1].mayStop).toMatchObject({
      downtimeOnly: false,
      why: { reason: 'MongoElectionMajority' },
    });
  });

  it('do not count a member without a vote', () => {
    const learner = (set) => set.configure(2, { votes: 0, priority: 0 });
    expect(verdicts('mayStop', learner)).toEqual(['MongoElectionMajority', 'MongoElectionMajority', true]);
    expect(reports(learner)).toMatchObject([{ voters: 2, mayStop: { downtimeOnly: true } }, {}, { learner: true }]);
  });

  it('let a set with an arbiter spare a member, unless its default write concern needs both', () => {
    expect(reports((set) => set.arbiter(2))[2]).toMatchObject({ role: null, healthy: { value: true } });
    expect(verdicts('mayStop', (set) => set.arbiter(2))).toEqual([true, true, true]);
    for (const defaultW of ['majority', 2]) {
      const strict = (set) => [set.arbiter(2), Object.assign(set.primary, { defaultW })];
      expect(verdicts('mayStop', strict)).toEqual(['MongoWriteMajority', 'MongoWriteMajority', true]);
    }
  });

  it('keep a primary that no member could replace', () => {
    const unelectable = (set) => [1, 2].map((ordinal) => set.configure(ordinal, { priority: 0 }));
    expect(verdicts('mayStop', unelectable)).toEqual(['MongoNoSuccessor', true, true]);
  });

  it('do not trust a primary of an older term', () => {
    const deposed = (set) => Object.assign(set.answers[1], { term: 2 });
    expect(verdicts('healthy', deposed)).toEqual(['MongoStalePrimary', 'MongoNoPrimary', 'MongoNoPrimary']);
    expect(verdicts('mayStop', deposed)).not.toContain(true);
  });

  it('notice members that were initiated separately under one name', () => {
    const split = (set) => Object.assign(set.answers[2].config.settings, { replicaSetId: { $oid: 'other' } });
    expect(verdicts('healthy', split)).toEqual(Array(3).fill('MongoSeparateDatabases'));
  });

  it('judge the replica sets of different StatefulSets separately', () => {
    const shards = (set) => {
      const other = JSON.parse(JSON.stringify(set.answers).replaceAll('mongodb-', 'shard-').replaceAll('rs0', 'rs1'));
      set.answers.push(...other);
      set.progress(2, { behind: 7 });
    };
    expect(verdicts('mayStop', shards).map((each) => each === true)).toEqual([false, false, true, true, true, true]);
    expect(reports(shards).map(({ shard }) => shard)).toEqual(['rs0', 'rs0', 'rs0', 'rs1', 'rs1', 'rs1']);
  });

  it('report an initial sync as recovering', () => {
    expect(verdicts('recovering', (set) => Object.assign(set.answers[2], { state: 'STARTUP2' }))).toEqual([
      false,
      false,
      'MongoMemberState',
    ]);
  });

  it('let a member leave only once a majority has the configuration without it', () => {
    expect(verdicts('mayLeave', (set) => set.down(2))[2]).toBe('MongoStillInReplicaSet');
    expect(verdicts('mayLeave', (set) => set.remove(2))[2]).toBe(true);
    expect(verdicts('mayLeave', (set) => [set.down(2), set.primary.config.members.pop()])[2]).toBe(true);
    expect(verdicts('mayLeave', (set) => [set.remove(2), Object.assign(set.primary, { committed: false })])[2]).toBe(
      'MongoReconfiguring',
    );
  });

  it('do not guess which entry is a silent pod if the entries are not pod names', () => {
    const external = (set) => {
      set.down(2);
      set.answers.splice(0, 3, ...JSON.parse(JSON.stringify(set.answers).replace(/mongodb-(\d)\.mongodb/g, 'lb$1')));
    };
    expect(verdicts('mayLeave', external)[2]).toBe('MongoMemberUnidentified');
  });
});

describe('the actions of MongoDB', () => {
  const commands = (plan) => plan.commands?.map((each) => [each.host, Object.keys(each.command)[0]]);
  const reconfigured = (plan) => plan.commands[0].command.replSetReconfig;
  const saved = JSON.stringify({ ...recorded[0].config.members[2], priority: 3, tags: { zone: 'c' } });

  it.each([
    ['the lowest ordinal', {}, undefined, 2],
    ['an updated member', { 'mongodb-1': { outdated: true } }, undefined, 1],
    ['a member that stays', { 'mongodb-1': { leaving: true } }, (set) => set.configure(1, { priority: 9 }), 1],
    ['the highest priority', {}, (set) => set.configure(2, { priority: 9 }), 1],
  ])('step down in favor of %s', (_, flags, change, frozen) => {
    const plan = beforeStop(observed(change, flags), { member: 'mongodb-0' });
    expect(plan.done).toBe(false);
    expect(commands(plan)).toEqual([
      [host(frozen), 'replSetFreeze'],
      [host(0), 'replSetStepDown'],
    ]);
  });

  it('freeze a secondary before it stops only if its priority would make it the primary', () => {
    expect(beforeStop(observed(), { member: 'mongodb-1' })).toEqual({ done: true });
    const plan = beforeStop(
      observed((set) => set.configure(1, { priority: 9 })),
      { member: 'mongodb-1' },
    );
    expect(commands(plan)).toEqual([[host(1), 'replSetFreeze']]);
  });

  it('save the entry of a member before they remove it', () => {
    const first = drain(observed(), { member: 'mongodb-2' });
    expect(first.commands).toBeUndefined();
    expect(JSON.parse(first.state)).toEqual(recorded[0].config.members[2]);
    const { config } = recorded[0];
    expect(reconfigured(drain(observed(), { member: 'mongodb-2', state: first.state }))).toEqual({
      ...config,
      version: config.version + 1,
      members: config.members.slice(0, 2),
    });
    expect(
      drain(
        observed((set) => set.remove(2)),
        { member: 'mongodb-2', state: first.state },
      ).done,
    ).toBe(true);
  });

  it('do not remove a member that the rest needs', () => {
    const plan = drain(
      observed((set) => set.down(1)),
      { member: 'mongodb-2', state: saved },
    );
    expect(plan).toMatchObject({ blocked: true, why: { reason: 'MongoElectionMajority' } });
    expect(plan.commands).toBeUndefined();
  });

  it('add a member back with its settings, and its priority last', () => {
    const task = { member: 'mongodb-2', state: saved };
    const entry = (change) => reconfigured(cancelDrain(observed(change), task)).members[2];
    expect(entry((set) => set.remove(2))).toEqual({ ...JSON.parse(saved), priority: 0 });
    expect(entry((set) => set.configure(2, { priority: 0 })).priority).toBe(3);
    expect(cancelDrain(observed(), task).done).toBe(true);
  });
});

describe('a query of MongoDB', () => {
  const ask = async (answer) => {
    const asked = [];
    const exec = async ({ name }) => JSON.stringify(answer(name, asked.push(name)));
    return { answers: await askAll({ members: observed().peers, exec }), asked };
  };

  it('starts mongosh once', async () => {
    expect(await ask(() => recorded)).toEqual({ answers: recorded, asked: ['mongodb-0'] });
  });

  it('asks a member in its own pod if the first cannot reach it', async () => {
    const { answers } = observed((set) => set.down(2));
    const result = await ask((name) => (name === 'mongodb-0' ? answers : [recorded[2]]));
    expect(result.asked).toEqual(['mongodb-0', 'mongodb-2']);
    expect(result.answers[2]).toEqual(recorded[2]);
  });
});

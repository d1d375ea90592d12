import { describe, expect, it } from 'vitest';
import { StatusError } from '../../schema/status.ts';
import type { MemberFacts, SetDataFacts } from '../base/member-facts.ts';
import type { Pod } from '../base/observed.ts';
import { NOW, over, pod, set } from '../base/testing/objects.ts';
import { PROFILES } from '../databases/index.ts';
import { extract } from './extract.ts';
import { profilesIn } from './in-cluster.ts';
import { lagsOf, mayStop, neededMembers, stopVerdict } from './may-stop.ts';
import { queryMembers, runAction } from './query.ts';
import { profileFor } from './select.ts';
import { memberTable } from './table.ts';
import { MemberTimeout, type MemberTransport } from './transport.ts';

const member = (name: string, part: Partial<MemberFacts> = {}): MemberFacts => ({
  name,
  role: 'follower',
  term: 3,
  received: 100,
  applied: 100,
  version: '15.4',
  format: '15',
  voters: null,
  at: NOW,
  ...part,
});
const unknown = (name: string): MemberFacts =>
  member(name, {
    role: null,
    term: null,
    received: null,
    applied: null,
    version: null,
    silent: 'no answer within 5 s',
  });
const data = (members: readonly MemberFacts[], votes = false): SetDataFacts => ({
  set: 'web',
  namespace: 'shop',
  profile: 'test',
  unit: 'bytes',
  votes,
  members,
});
const needed = (members: readonly MemberFacts[], votes = false): readonly string[] =>
  neededMembers(data(members, votes)).map(({ name, why }) =>
    [`${name}:`, why.reason, ...Object.values(why.params).flat()].join(' '),
  );

describe('may this member stop now?', () => {
  it('any may, while another has all it has', () => {
    expect(needed([member('a', { role: 'leader' }), member('b'), member('c', { received: 40 })])).toEqual([]);
  });

  it('not the one with the only copy of the newest data', () => {
    expect(needed([member('a', { role: 'leader', received: 120 }), member('b'), member('c')])).toEqual([
      'a: OnlyCopy 20 bytes',
    ]);
  });

  it('a follower has nothing that its leader lacks, whatever the moment of the answer', () => {
    expect(needed([member('a', { role: 'leader', received: 99 }), member('b')])).toEqual([]);
  });

  it('nor do others lag behind a follower that was asked after its leader', () => {
    const asked = data([
      member('a', { role: 'leader' }),
      member('b', { received: 140 }),
      member('c', { received: 110 }),
    ]);
    expect(lagsOf(asked.members[2]!, asked)).toEqual({ received: 0, applied: 0 });
  });

  it('without a leader not the longest log', () => {
    expect(needed([unknown('a'), member('b', { received: 130 }), member('c')])).toEqual(['b: OnlyCopy 30 bytes a']);
  });

  it('none of several leaders', () => {
    expect(needed([member('a', { role: 'leader' }), member('b', { role: 'leader' }), member('c')])).toEqual([
      'a: DivergedWrites',
      'b: DivergedWrites',
    ]);
  });

  it('what is unknown is no copy', () => {
    expect(needed([member('a', { role: 'leader' }), unknown('b')])).toEqual(['a: OnlyCopy bytes b']);
  });

  it('a longer log of an older term is no copy of anything that counts', () => {
    expect(needed([member('a', { role: 'leader' }), member('b'), member('c', { term: 2, received: 900 })])).toEqual([]);
  });

  it('a member of an older term is no copy either', () => {
    expect(needed([member('a', { role: 'leader' }), member('c', { term: 2, received: 900 })])).toEqual([
      'a: OnlyCopy bytes c',
    ]);
  });

  it('no voter may when all that answer are needed', () => {
    const three = [member('a', { role: 'leader', voters: 3 }), member('b'), unknown('c')];
    expect(needed(three, true)).toEqual(['a: NeededForQuorum 2 3 2', 'b: NeededForQuorum 2 3 2']);
    expect(needed([...three.slice(0, 2), member('c')], true)).toEqual([]);
  });
});

describe('facts', () => {
  it('stay text on the screen', () => {
    const text = memberTable(data([member('a', { version: '1\u001b[31m\u009b2J' }), unknown('b')]), NOW);
    expect(text).toContain('1[31m2J');
    expect(text).not.toMatch(/\p{Cc}(?<!\n)/u);
  });

  it('are unknown where the answer does not have them', () => {
    expect(extract({ role: 'standby_leader' }, { json: '.role', map: { primary: 'leader' } })).toBeNull();
    expect(extract({ role: 'constructor' }, { json: '.role', map: {} })).toBeNull();
    expect(extract({ xlog: { received: 7 } }, { json: ['.xlog.location', '.xlog.received'] })).toBe('7');
    expect(extract('a:1\nb:2\n', { match: '^b:(\\d+)' })).toBe('2');
    expect(extract({ a: 'x', b: 'x' }, { same: ['.a', '.b'], map: { true: 'leader' } })).toBe('leader');
    expect(extract({}, { same: ['.a', '.b'] })).toBeNull();
    expect(extract({ members: [1, 2, 3] }, { count: '.members' })).toBe('3');
  });

  it('count no learner of etcd as a voter', () => {
    const { voters } = PROFILES.find(({ name }) => name === 'etcd')!.observe[1]!.facts;
    expect(extract({ members: [{ ID: '1' }, { ID: '2', isLearner: true }] }, voters!)).toBe('1');
  });

  it.each([
    [
      'patroni',
      { role: 'primary', server_version: 150018, xlog: { location: 50331648 }, timeline: 1 },
      {
        role: 'leader',
        term: '1',
        received: '50331648',
        applied: '50331648',
        version: '150018',
        identity: null,
        format: '15',
      },
    ],
    [
      'patroni',
      {
        role: 'replica',
        server_version: 150018,
        xlog: { received_location: 50331648, replayed_location: 50331000, replayed_timestamp: null, paused: false },
        timeline: 1,
      },
      {
        role: 'follower',
        term: '1',
        received: '50331648',
        applied: '50331000',
        version: '150018',
        identity: null,
        format: '15',
      },
    ],
    [
      'redis',
      'redis_version:7.0.15\r\nrole:slave\r\nslave_read_repl_offset:84\r\nslave_repl_offset:70\r\nmaster_repl_offset:70\r\nconfig-epoch\n4\nmaster0:name=m,status=ok,address=r-0:6379,slaves=2,sentinels=3\r\npersistent:false\ndirectory=/data\n',
      {
        role: 'follower',
        term: '4',
        received: '84',
        applied: '70',
        version: '7.0.15',
        voters: '3',
        persistent: 'false',
        directory: '/data',
        profile: null,
      },
    ],
    [
      'redis',
      'redis_version:7.2.4\r\nserver_name:valkey\r\nvalkey_version:9.1.0\r\nserver_mode:cluster\r\n',
      expect.objectContaining({ role: null, version: '9.1.0', profile: 'redis-cluster' }),
    ],
    [
      'etcd',
      {
        header: { member_id: '7', cluster_id: '5' },
        leader: '8',
        isLearner: true,
        raftTerm: '2',
        raftIndex: '9',
        version: '3.5.21',
      },
      {
        role: null,
        term: '2',
        received: '9',
        applied: null,
        version: '3.5.21',
        id: '7',
        identity: '5',
        learner: 'true',
      },
    ],
  ])('are read from what %s answers', (name, answer, facts) => {
    const [ask] = PROFILES.find((profile) => profile.name === name)!.observe;
    const found = Object.entries(ask!.facts).map(([fact, extraction]) => [fact, extract(answer, extraction)]);
    expect(Object.fromEntries(found)).toEqual(facts);
  });

  it('are asked of the container of the database, and again of who is behind', async () => {
    const asked: string[] = [];
    const written = { 'web-0': [500], 'web-1': [450, 500], 'web-2': [] } as Record<string, number[]>;
    const transport: MemberTransport = {
      http: () => Promise.reject(new Error('not over HTTP')),
      async exec({ metadata }: Pod, container, command) {
        asked.push(`${metadata.name} ${container} ${command[0]}`);
        const received = written[metadata.name!]!.shift();
        if (received === undefined) throw new Error('no answer within 5 s');
        return JSON.stringify({ role: metadata.name === 'web-0' ? 'leader' : 'follower', term: 1, received });
      },
    };
    const profile = { ...profileFor(set(), PROFILES), reports: [] };
    const found = await queryMembers(set(), [pod(0), pod(1), pod(2)], profile, transport, () => NOW);
    expect(asked).toEqual(['web-0 db sh', 'web-1 db sh', 'web-2 db sh', 'web-1 db sh']);
    expect(found.members.map(({ received }) => received)).toEqual([500, 500, null]);
    expect(memberTable(found, NOW + 2000).split('\n')).toEqual([
      '  MEMBER  ROLE      TERM  LAG RECEIVED  LAG APPLIED  VERSION  MAY STOP  AGE',
      '  web-0   leader    1     0             ?            ?        no        2s',
      '  web-1   follower  1     0             ?            ?        no        2s',
      '  web-2   ?         ?     ?             ?            ?        ?         2s',
      '  web-2: no answer within 5 s',
    ]);
  });

  it('have all when they have what their leader had, however much is written meanwhile', async () => {
    let written = 500;
    const transport: MemberTransport = {
      http: async ({ metadata }) => {
        written += 10;
        return { role: metadata.name === 'web-0' ? 'leader' : 'follower', lastIndex: written };
      },
      exec: () => Promise.reject(new Error('runs no commands')),
    };
    const profile = PROFILES.find(({ name }) => name === 'ledger-store')!;
    const found = await queryMembers(set(), [pod(1), pod(0), pod(2)], profile, transport, () => NOW);
    expect(found.members.map((each) => lagsOf(each, found).received)).toEqual([0, 0, 0]);
  });

  it('are asked as the annotation says, whatever the image is', () => {
    const named = (name: string) => set({ metadata: { annotations: { 'perdure.dev/data-profile': name } } });
    expect([profileFor(set(), PROFILES)?.name, profileFor(named('redis'), PROFILES)?.name]).toEqual([
      'postgresql',
      'redis',
    ]);
    expect(profileFor(named('none'), PROFILES)).toBeUndefined();
    const other = over<ReturnType<typeof set>>(set(), {
      spec: { template: { spec: { containers: [{ name: 'c', image: 'nginx' }] } } },
    });
    expect(profileFor(other, PROFILES)).toBeUndefined();
  });
});

describe('asking', () => {
  const etcd = PROFILES.find(({ name }) => name === 'etcd')!;

  it('gives up a member at its first silence', async () => {
    const paths = [];
    const http = async (_pod, _port, path) => {
      paths.push(path);
      throw new MemberTimeout('no answer within 5 s');
    };
    await queryMembers(set(), [pod(0)], etcd, { http }, () => NOW);
    expect(paths).toEqual(['v3/maintenance/status', 'v3/kv/range']);
  });

  it('passes on no word of a member that could mean more than a name', async () => {
    const posts = [];
    const transport = { http: async (_pod, _port, _path, post) => posts.push(post) };
    const strikeOff = (id) =>
      runAction(etcd.leave, { id }, 'web-0', { sets: [{ set: set(), pods: [pod(0)] }], profile: etcd, transport });
    for (const id of ['1","ID":"2', '1; reboot', '../x', '--all'])
      await expect(strikeOff(id)).rejects.toThrow('is not a valid value');
    await strikeOff('10276657743932975437');
    expect(posts).toEqual([{ ID: '10276657743932975437' }]);
  });

  it('lets Patroni choose when it refuses the candidate, and only then', async () => {
    const patroni = PROFILES.find(({ name }) => name === 'patroni');
    const names = { leader: 'db-2', candidate: 'db-0' };
    const posted = async (error) => {
      const posts = [];
      const transport = { http: (_pod, _port, _path, post) => posts.push(post) && Promise.reject(error) };
      const access = { sets: [{ set: set(), pods: [pod(2)] }], profile: patroni, transport };
      await expect(runAction(patroni.handOver, names, 'web-2', access)).rejects.toBe(error);
      return posts;
    };
    expect(await posted(new StatusError(412, '', 'no'))).toEqual([names, { leader: 'db-2' }]);
    for (const error of [new MemberTimeout(), new StatusError(503, '', 'unknown')])
      expect(await posted(error)).toEqual([names]);
  });

  it('does not take a server that fails for one without profiles', async () => {
    const failing = (code) => ({ list: () => Promise.reject(new StatusError(code, '', 'no')) });
    expect([await profilesIn(failing(404)), await profilesIn(failing(403))]).toEqual([PROFILES, PROFILES]);
    await expect(profilesIn(failing(403), { strictly: true })).rejects.toThrow('no');
    await expect(profilesIn(failing(503))).rejects.toThrow('no');
  });
});

it('does not say that a leader without persistence or failover may stop', () => {
  const answer = (persistent: boolean | null) => {
    const members = [member('a', { role: 'leader', term: null, persistent }), member('b', { term: null })];
    return mayStop(members[0]!, { votes: false, unit: 'bytes', members } as SetDataFacts);
  };
  expect([true, false, null].map(answer)).toEqual([true, false, null]);
});

it('gives a reason if a member may not stop because of another', () => {
  const members = [member('a', { role: 'leader' }), member('b'), member('c')];
  expect(stopVerdict(members[1]!, { ...data(members), absent: ['d'] }, 0)).toBe('d is not running');
  expect(stopVerdict(members[1]!, data([...members, unknown('d')]), 0)).toContain('no answer within 5 s');
});

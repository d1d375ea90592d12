import { describe, expect, it } from 'vitest';
import type { Peer, Session } from '../driver.ts';
import { parseMembers, parseStatus } from './client.ts';
import { flagsFor, needsTls } from './connection.ts';
import { etcd } from './profile.ts';
import { secureDriver } from './secure.ts';
import list from './testing/members.txt?raw' with { type: 'text' };
import status from './testing/status.txt?raw' with { type: 'text' };
import { entryOf, reportOf } from './verdicts.ts';

const containerWith = (variables: object, args: string[] = []) => ({
  name: 'etcd',
  args,
  env: [
    { name: 'POD', valueFrom: { fieldRef: { fieldPath: 'metadata.name' } } },
    ...Object.entries(variables).map(([name, value]) => ({ name, value })),
  ],
});
const peer = (container, name = 'db-0') =>
  ({ name, container, ready: true, pod: { metadata: { name }, status: {} } }) as Peer;

describe('reaching etcd', () => {
  const flags = (member, connection) => flagsFor(member, connection).filter((flag) => !flag.includes('timeout'));
  const MUTUAL = [
    '--listen-client-urls=https://0.0.0.0:2479',
    '--trusted-ca-file',
    '/ca',
    '--cert-file=/$(POD).crt',
    '--key-file=/key',
  ];

  it("uses loopback and the server's own certificate", () => {
    expect(flags(peer(containerWith({}, MUTUAL)), {})).toEqual([
      '--endpoints=https://127.0.0.1:2479',
      '--cert=/db-0.crt',
      '--key=/key',
      '--insecure-skip-tls-verify=true',
    ]);
  });

  it("verifies against the policy's CA under the member's own name, never a Service's", () => {
    const container = containerWith({ ETCD_ADVERTISE_CLIENT_URLS: 'https://db:2379,https://$(POD).db:2379' });
    expect(flags(peer(container), { tls: { caFile: '/ca' } })).toEqual([
      '--endpoints=https://db-0.db:2379',
      '--cacert=/ca',
    ]);
  });

  it('passes no flag that the container sets as a variable', () => {
    expect(flags(peer(containerWith({ ETCDCTL_CERT: '/mine' }, MUTUAL)), {}).join()).not.toContain('--cert');
  });

  it.each([
    ['http://0.0.0.0:2379', false],
    ['https://0.0.0.0:2379', true],
    ['https://0.0.0.0:2479,http://0.0.0.0:2379', false],
    ['https://10.0.0.1:2379,http://127.0.0.1:2379', true],
  ])('%s needs TLS: %s', (urls, expected) => {
    expect(needsTls(containerWith({ ETCD_LISTEN_CLIENT_URLS: urls }))).toBe(expected);
  });

  it.each([
    ['etcdserver: user name is empty', 'etcd-secure'],
    ['connection refused', undefined],
  ])('changes the profile after "%s" to %s', async (message, expected) => {
    const http = () => Promise.reject(new Error(message));
    expect(await etcd.detect({ members: [peer({})], connection: {}, http } as unknown as Session)).toBe(expected);
  });
});

const ENTRIES = parseMembers(list).toSorted((a, b) => a.name.localeCompare(b.name));
const NAMES = ENTRIES.map(({ name }) => name);
/** The first member leads. A change of null is a member that does not respond. */
function cluster(changes = [], entries = ENTRIES) {
  const base = { ...parseStatus(status), leader: ENTRIES[0].id, received: 100, applied: 100 };
  const statuses = ENTRIES.flatMap(({ id, name }, n) =>
    changes[n] === null ? [] : [[name, { ...base, id, ...changes[n] }]],
  );
  return { statuses: new Map(statuses), entries, maxLag: 0 };
}
const codes = (state, verdict: string) =>
  [...state.statuses].map(([name, each]) => reportOf(name, each, state)[verdict].why?.reason);

describe("etcd's verdicts", () => {
  it('keeps all 64 bits of an ID', () => {
    for (const { id } of ENTRIES) expect(list).toContain(`"ID":${id},`);
  });

  it('counts neither a lagging voter nor a learner towards the quorum', () => {
    const lagging = cluster([{}, {}, { applied: 90 }]);
    expect(codes(lagging, 'healthy')).toEqual([undefined, undefined, 'EtcdLagging']);
    expect(codes(lagging, 'mayStop')).toEqual(['EtcdQuorumAtRisk', 'EtcdQuorumAtRisk', undefined]);
    expect(reportOf(NAMES[0], lagging.statuses.get(NAMES[0]), lagging).mayStop.downtimeOnly).toBeUndefined();
    const two = cluster([], [ENTRIES[0], ENTRIES[1], { ...ENTRIES[2], isLearner: true }]);
    expect(reportOf(NAMES[1], two.statuses.get(NAMES[1]), two).mayStop).toMatchObject({
      value: false,
      downtimeOnly: true,
    });
  });

  it('trusts no leader of an earlier term', () => {
    expect(new Set(codes(cluster([{}, { term: 99, leader: null }]), 'healthy'))).toEqual(new Set(['EtcdNoLeader']));
  });

  it('finds a silent member by its name, also under a new ID', () => {
    expect(entryOf(NAMES[2], cluster([{}, {}, null]), '1')).toBe(ENTRIES[2]);
    expect(entryOf(NAMES[2], cluster([{}, {}, null], ENTRIES.slice(0, 2)))).toBeNull();
    const renamed = ENTRIES.map((each) => ({ ...each, name: each.id }));
    expect(entryOf(NAMES[2], cluster([{}, {}, null], renamed))).toBeUndefined();
  });
});

describe('a voter without a pod', () => {
  const entry = (n: number, host: string, more = {}) => ({
    ID: `${n + 250}`,
    name: `db-${n}`,
    peerURLs: [`http://${host}:2380`],
    ...more,
  });
  const byName = (n: number, more = {}) => entry(n, `db-${n}.db.shop.svc`, more);
  const byAddress = (n: number) => entry(n, `10.0.0.${n}`);
  const noticed = (list: object, leader = '250') => {
    const own = { peer: peer({}), answers: [{ header: { member_id: '250' }, leader }, list] };
    return etcd.derive(own, [own], ['db-0', 'db-1']).notices?.map(({ why }) => why);
  };
  const STRAY = ['EtcdVoterWithoutPod'];

  it.each([
    ['is reported', [byName(0), byName(1), byName(10)], STRAY],
    ['is reported if it never started', [byName(0), byName(10, { name: undefined })], STRAY],
    ['is found by its name if peer URLs have pod IPs', [byAddress(0), byAddress(1), byAddress(10)], STRAY],
    ['is not a learner', [byName(0), byName(10, { isLearner: true })], undefined],
    ['is not a member in another namespace', [byName(0), entry(10, 'db-10.db.other.svc')], undefined],
    ['is not a member that runs elsewhere', [byAddress(0), entry(10, '10.1.0.1', { name: 'vm-10' })], undefined],
  ])('%s', (_, members, expected) => {
    expect(noticed({ members })?.map(({ reason }) => reason)).toEqual(expected);
  });

  it('has a wording that names the member and its ID', () => {
    expect(noticed({ members: [byName(0), byName(10)] })[0].message).toMatch(/^db-10 .* remove 104$/);
  });

  it('is reported by the leader alone, and only from a list that was read', () => {
    expect(noticed({ members: [byName(0), byName(10)] }, '251')).toBeUndefined();
    expect(noticed(new Error('timed out'))).toBeUndefined();
  });
});

describe('removing an etcd member', () => {
  const session = (remove: () => Promise<string>) => {
    const exec = async ({ name }, command: string[]) => {
      if (command.includes('remove')) return remove();
      if (command.includes('list')) return list;
      const { id } = ENTRIES.find((each) => each.name === name);
      return status
        .replace(/"member_id":\d+/, `"member_id":${id}`)
        .replace(/"leader":\d+/, `"leader":${ENTRIES[0].id}`);
    };
    const members = NAMES.map((name) => peer(containerWith({}), name));
    return { members, exec, connection: {}, maxLag: 0, pause: async () => {} } as unknown as Session;
  };
  const task = { member: NAMES[2], state: 'removing' };

  it('is done only when the member list shows it', async () => {
    const accepted = session(async () => 'removed');
    expect((await secureDriver.actions.drain(accepted, task)).done).toBe(false);
  });

  it("shows etcd's refusal", async () => {
    const refused = session(() => Promise.reject(new Error('{"level":"warn"}\nError: etcdserver: permission denied')));
    await expect(secureDriver.actions.drain(refused, task)).rejects.toThrow(/^Error: etcdserver: permission denied$/);
  });
});

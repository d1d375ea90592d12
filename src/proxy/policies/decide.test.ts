import { describe, expect, it } from 'vitest';
import { letsThrough } from '../../api/shared/pod-traffic.ts';
import { decideTraffic } from './decide.ts';

const pod = (uid, namespace, labels, last, ports = []) => ({
  uid,
  namespace,
  labels,
  address: `10.100.1.${last}`,
  ports: ports.map(([name, port]) => ({ name, port, protocol: 'TCP' })),
});
const PODS = [
  pod('db', 'shop', { app: 'db' }, 1, [['sql', 5432]]),
  pod('old', 'shop', { app: 'db', old: 'yes' }, 2, [['sql', 5433]]),
  pod('web', 'shop', { app: 'web' }, 3),
  pod('probe', 'watch', { app: 'web' }, 4),
];
const NAMESPACES = new Map([
  ['shop', { team: 'a' }],
  ['watch', { team: 'b' }],
]);
const OUTSIDE = '192.0.2.9';

/** Who reaches whom by these policies of the namespace `shop`: `to:port` or `PROTOCOL to:port` for each client. */
function reach(specs, ...targets) {
  const policies = specs.map((spec) => ({ metadata: { namespace: 'shop' }, spec }));
  const decided = decideTraffic({ policies, pods: PODS, namespaces: NAMESPACES });
  const known = new Map(PODS.map((one) => [one.uid, one.address]));
  const out = {};
  for (const target of targets) {
    const [, protocol = 'TCP', to, port] = /^(?:(\w+) )?(\w+):(\d+)$/.exec(target);
    const at = { protocol, port: Number(port) };
    const address = known.get(to) ?? OUTSIDE;
    out[target] = [...PODS.map(({ uid }) => uid), 'outside']
      .filter((from) => from !== to)
      .filter(
        (from) =>
          letsThrough(decided.get(from)?.egress ?? null, address, at) &&
          letsThrough(decided.get(to)?.ingress ?? null, known.get(from) ?? OUTSIDE, at),
      )
      .join(' ');
  }
  return out;
}
const DB = { matchLabels: { app: 'db' } };
const ALL = 'db old web probe outside';
const but = (name) => ALL.replace(`${name} `, '');

describe('network policies', () => {
  it('isolate what they select, in the directions they name', () => {
    expect(reach([], 'db:1')).toEqual({ 'db:1': but('db') });
    expect(reach([{ podSelector: DB }], 'db:1', 'web:1')).toEqual({ 'db:1': '', 'web:1': but('web') });
    expect(reach([{ podSelector: {}, policyTypes: ['Egress'] }], 'db:1', 'outside:1')).toEqual({
      'db:1': 'probe outside',
      'outside:1': 'probe',
    });
    // Without types: ingress always, egress where there are rules for it.
    const egress = [{ to: [{ podSelector: DB }] }];
    expect(reach([{ podSelector: {}, egress }], 'old:1', 'web:1', 'probe:1')).toEqual({
      'old:1': '',
      'web:1': '',
      'probe:1': 'outside',
    });
  });

  it('select peers by pod, by namespace, by both, and by address', () => {
    const from = (...peers) =>
      reach([{ podSelector: { matchLabels: { old: 'yes' } }, ingress: [{ from: peers }] }], 'old:1');
    expect(from()).toEqual({ 'old:1': but('old') });
    expect(from({ podSelector: { matchLabels: { app: 'web' } } })).toEqual({ 'old:1': 'web' });
    expect(from({ podSelector: {} })).toEqual({ 'old:1': 'db web' });
    expect(from({ namespaceSelector: { matchLabels: { team: 'b' } } })).toEqual({ 'old:1': 'probe' });
    expect(from({ namespaceSelector: {}, podSelector: { matchLabels: { app: 'web' } } })).toEqual({
      'old:1': 'web probe',
    });
    expect(from({ namespaceSelector: { matchLabels: { team: 'b' } }, podSelector: DB })).toEqual({ 'old:1': '' });
    expect(from({ ipBlock: { cidr: '10.100.1.0/24', except: ['10.100.1.3/32'] } })).toEqual({ 'old:1': 'db probe' });
    expect(from({ ipBlock: { cidr: '192.0.2.0/24' } }, { podSelector: DB })).toEqual({ 'old:1': 'db outside' });
  });

  it('open numbers, ranges and names of ports, each for its protocol', () => {
    const to = (...ports) => ({ podSelector: DB, ingress: [{ ports }] });
    expect(reach([to({ port: 80 }, { protocol: 'UDP' })], 'db:80', 'db:81', 'UDP db:81', 'SCTP db:80')).toEqual({
      'db:80': but('db'),
      'db:81': '',
      'UDP db:81': but('db'),
      'SCTP db:80': '',
    });
    expect(reach([to({ port: 80, endPort: 90 })], 'db:90', 'db:91')).toEqual({ 'db:90': but('db'), 'db:91': '' });
    // A name means another number in each pod, and nothing in one that has no such port.
    expect(reach([to({ port: 'sql' })], 'db:5432', 'db:5433', 'old:5433')).toEqual({
      'db:5432': but('db'),
      'db:5433': '',
      'old:5433': but('old'),
    });
    const out = {
      podSelector: { matchLabels: { app: 'web' } },
      policyTypes: ['Egress'],
      egress: [{ ports: [{ port: 'sql' }] }],
    };
    expect(reach([out], 'db:5432', 'db:5433', 'old:5433', 'outside:5432')).toEqual({
      'db:5432': 'old web probe outside',
      'db:5433': 'old probe outside',
      'old:5433': 'db web probe outside',
      'outside:5432': 'db old probe',
    });
  });

  it('add up', () => {
    const allow = (app) => ({ podSelector: DB, ingress: [{ from: [{ podSelector: { matchLabels: { app } } }] }] });
    expect(reach([{ podSelector: {} }, allow('web'), allow('db')], 'db:1', 'web:1')).toEqual({
      'db:1': 'old web',
      'web:1': '',
    });
  });
});

describe('cluster DNS under an egress policy', () => {
  const dns = '10.100.0.1';
  const system = { namespaceSelector: { matchLabels: { name: 'kube-system' } } };
  const TARGETS = [
    ['UDP', 53],
    ['TCP', 53],
    ['TCP', 6443],
  ];

  it.each([
    [[], ''],
    [[{ to: [{ podSelector: {} }] }], ''],
    [[{ to: [{ ...system, podSelector: DB }] }], ''],
    [[{ to: [system] }], 'UDP/53 TCP/53'],
    [
      [
        {
          to: [{ namespaceSelector: {}, podSelector: { matchLabels: { 'k8s-app': 'kube-dns' } } }],
          ports: [{ port: 53 }],
        },
      ],
      'TCP/53',
    ],
    [[{ ports: [{ protocol: 'UDP', port: 'dns' }] }], 'UDP/53'],
  ])('%j opens "%s"', (egress, expected) => {
    const policies = [{ metadata: { namespace: 'shop' }, spec: { podSelector: DB, policyTypes: ['Egress'], egress } }];
    const namespaces = new Map([...NAMESPACES, ['kube-system', { name: 'kube-system' }]]);
    const rules = decideTraffic({ policies, pods: PODS, namespaces, dns }).get('db').egress;
    const open = TARGETS.filter(([protocol, port]) => letsThrough(rules, dns, { protocol, port }));
    expect(open.map((target) => target.join('/')).join(' ')).toBe(expected);
  });
});

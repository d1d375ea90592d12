import { expect, it } from 'vitest';
import { judgePort, parseListeners } from './listeners.ts';
import { standingOf, wholeStanding, whyIncomplete } from './outcome.ts';

const DB = { name: 'db', ports: [{ name: 'sql', containerPort: 5432 }] };
const podOf = (name: string, containers = [DB], podIP = '10.1.2.3') => ({
  metadata: { name, uid: name, labels: { app: 'db' } },
  spec: { containers },
  status: { phase: 'Running', podIP, conditions: [{ type: 'Ready', status: 'True' }] },
});
const bound = (socket: string) => parseListeners(`sl local_address\n   0: ${socket} 00000000:0000 0A 0\n`);

it.each([
  ['00000000:1538', '10.1.2.3', 'open'],
  ['0302010A:1538', '10.1.2.3', 'open'],
  ['00000000000000000000000000000000:1538', '10.1.2.3', 'open'],
  ['0000000000000000FFFF00000302010A:1538', '10.1.2.3', 'open'],
  ['000000FD000000000000000005000000:1538', 'fd00::5', 'open'],
  ['00000000:1538', 'fd00::5', 'closed'],
  ['0100007F:1538', '127.128.0.2', 'closed'],
  ['00000000000000000000000001000000:1538', '10.1.2.3', 'closed'],
  ['00000000:1539', '10.1.2.3', 'closed'],
])('a socket %s leaves the port of %s %s', (socket, ip, expected) => {
  for (const target of [5432, 'sql']) expect(judgePort(podOf('db-0', [DB], ip), target, bound(socket))).toBe(expected);
});

it('does not judge a loopback listener behind a mesh', () => {
  expect(judgePort(podOf('db-0', [DB, { name: 'istio-proxy' }]), 5432, bound('0100007F:1538'))).toBe('unknown');
});

/** Each member listens on one of `ports`. */
const stateOf = (ports: number[], { targetPort = 5432, containers = [DB] } = {}) => ({
  members: ports.map((_, at) => ({ name: `db-${at}`, pod: podOf(`db-${at}`, containers) })),
  services: [{ metadata: { name: 'db' }, spec: { selector: { app: 'db' }, ports: [{ port: 1, targetPort }] } }],
  listeners: new Map(ports.map((port, at) => [`db-${at}`, [{ address: '0.0.0.0', port }]])),
});
const EXPORTED = { targetPort: 9187, containers: [DB, { name: 'metrics', ports: [{ containerPort: 9187 }] }] };

it.each([
  ['one member stops listening', stateOf([5432, 5432]), stateOf([5432, 9]), false],
  ['the only listener stops', stateOf([5432, 9]), stateOf([9, 9]), false],
  ['the only listener moves to another member', stateOf([5432, 9]), stateOf([9, 5432]), true],
  ['the Service follows a new port', stateOf([5432]), stateOf([9], { targetPort: 9 }), true],
  ['a sidecar is removed with its port', stateOf([9187], EXPORTED), stateOf([5432], { targetPort: 9187 }), true],
])('judges a change in which %s', (_, before, after, isComplete) => {
  expect(whyIncomplete(standingOf(before), after) === undefined).toBe(isComplete);
});

it('reads a journal that records no ports', () => {
  expect(whyIncomplete({ members: ['db-0'], acceptsWrites: true, services: ['db'] }, stateOf([9]))).toBeUndefined();
});

function ledBy(name: string, ...databases: string[]) {
  const refusal =
    databases.length === 0 ? null : { reason: 'PostgresReadOnly', params: { databases }, message: 'read-only' };
  const leader = { name, role: 'leader', writes: { known: true, value: { refusal } } };
  return { members: [], services: [], data: { members: [leader] } };
}

it.each([
  ['an archive stays read-only', ledBy('db-0', 'archive'), ledBy('db-0', 'archive'), true],
  ['everything else becomes read-only too', ledBy('db-0', 'archive'), ledBy('db-0', 'postgres', 'archive'), false],
  ['one database becomes read-only', ledBy('db-0'), ledBy('db-0', 'shop'), false],
  ['another member leads', ledBy('db-0'), ledBy('db-1'), true],
  ['another database leads', ledBy('db-0'), ledBy('old-0'), false],
])('judges a change after which %s', (_, before, after, isComplete) => {
  expect(whyIncomplete(standingOf(before), after) === undefined).toBe(isComplete);
});

it('accepts a restored database with a read-only archive', () => {
  expect(whyIncomplete(wholeStanding(ledBy('db-0')), ledBy('db-0', 'archive'))).toBeUndefined();
});

it('fails a change after which commits wait for a replica, unless they did before', () => {
  const blocked = ledBy('db-0');
  blocked.data.members[0].commit = { known: true, value: { needed: 1, by: [], setting: 'standbys' } };
  expect(whyIncomplete(standingOf(ledBy('db-0')), blocked)).toContain('cannot commit');
  expect(whyIncomplete(standingOf(blocked), blocked)).toBeUndefined();
});

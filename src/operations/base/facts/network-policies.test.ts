import { describe, expect, it } from 'vitest';
import type { KubeObject } from '../../../schema/object.ts';
import { deniedConnection, deniedDns, type Endpoint } from './network-policies.ts';

const policy = (spec: object, name = 'p', namespace = 'shop'): KubeObject => ({
  apiVersion: 'networking.k8s.io/v1',
  kind: 'NetworkPolicy',
  metadata: { name, namespace },
  spec: { podSelector: {}, ...spec },
});

const db: Endpoint = {
  namespace: 'shop',
  labels: { app: 'db' },
  containers: [{ ports: [{ name: 'sql', containerPort: 5432 }] }],
};
const app = (name: string) => ({ podSelector: { matchLabels: { app: name } } });
const named = (name: string) => ({ namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': name } } });

describe('deniedConnection', () => {
  it.each<[string, object, string[]]>([
    ['no rules', {}, ['Ingress']],
    ['both types, no rules', { policyTypes: ['Ingress', 'Egress'] }, ['Egress', 'Ingress']],
    ['other pods selected', app('web'), []],
    ['an empty rule', { ingress: [{}] }, []],
    ['from other pods', { ingress: [{ from: [app('web')] }] }, ['Ingress']],
    ['from peers', { ingress: [{ from: [app('web'), app('db')] }] }, []],
    ['from another namespace', { ingress: [{ from: [named('web')] }] }, ['Ingress']],
    [
      'from namespaces with unknown labels',
      { ingress: [{ from: [{ namespaceSelector: { matchLabels: { a: 'b' } } }] }] },
      [],
    ],
    ['from an ipBlock, address unknown', { ingress: [{ from: [{ ipBlock: { cidr: '10.0.0.0/8' } }] }] }, []],
    ['another port', { ingress: [{ ports: [{ port: 80 }] }] }, ['Ingress']],
    ['another protocol', { ingress: [{ ports: [{ port: 5432, protocol: 'UDP' }] }] }, ['Ingress']],
    ['a port range', { ingress: [{ ports: [{ port: 5000, endPort: 6000 }] }] }, []],
    ['a named port', { ingress: [{ ports: [{ port: 'sql' }] }] }, []],
    ['egress rules imply the type', { ingress: [{}], egress: [{ to: [app('web')] }] }, ['Egress']],
  ])('%s', (_, spec, directions) => {
    expect(deniedConnection([policy(spec)], db, db, { port: 5432 }).map(({ direction }) => direction)).toEqual(
      directions,
    );
  });

  it('adds up what several policies allow, and ignores other namespaces', () => {
    const [deny, allow] = [policy({}, 'deny'), policy({ ingress: [{ from: [app('db')] }] }, 'allow')];
    expect(deniedConnection([deny, allow], db, db)).toEqual([]);
    expect(deniedConnection([deny, policy({ ingress: [{}] }, 'other', 'web')], db, db)).toEqual([
      { direction: 'Ingress', policies: ['deny'] },
    ]);
  });

  it('evaluates an ipBlock when the address is known', () => {
    const block = policy({ ingress: [{ from: [{ ipBlock: { cidr: '10.0.0.0/8', except: ['10.1.0.0/16'] } }] }] });
    const from = (ip: string) => deniedConnection([block], { ...db, ip }, db).length;
    expect([from('10.2.0.1'), from('10.1.0.1'), from('192.0.2.1')]).toEqual([0, 1, 1]);
  });
});

describe('deniedDns', () => {
  it.each<[string, object[], boolean]>([
    ['no rules', [], true],
    ['only peers', [{ to: [app('db')] }], true],
    ['only its own namespace', [{ to: [named('shop')] }], true],
    ['only TCP', [{ ports: [{ port: 53 }] }], true],
    ['UDP 53 anywhere', [{ ports: [{ port: 53, protocol: 'UDP' }] }], false],
    ['kube-system', [{ to: [named('kube-system')] }], false],
  ])('%s', (_, egress, denied) => {
    expect(deniedDns([policy({ policyTypes: ['Egress'], egress })], db) !== null).toBe(denied);
  });
});

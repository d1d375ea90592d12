import { describe, expect, it } from 'vitest';
import { apiServerFlags } from './api-server-flags.ts';
import { tokenUsers } from './certificates.ts';
import { Flags } from './flags.ts';

const read = (...args: string[]) => apiServerFlags(new Flags(['--etcd-servers=http://127.0.0.1:1', ...args]));

it('takes flags in each of their forms, once or again', () => {
  const flags = new Flags(['--a=1,2', '--a', '3', '--on', '--b=x=y', '-v', '4', 'word', '--off=false', '--last']);
  expect(flags.list('a')).toEqual(['1', '2', '3']);
  expect(['a', 'on', 'b', 'v', 'off', 'last', 'none'].map((name) => flags.text(name))).toEqual([
    '3',
    'true',
    'x=y',
    '4',
    'false',
    'true',
    '',
  ]);
});

describe('flags of kube-apiserver', () => {
  it('have its defaults', () => {
    expect(read('--cert-dir=/c')).toMatchObject({
      host: '127.0.0.1',
      port: 6443,
      certificateFile: '/c/apiserver.crt',
      keyFile: '/c/apiserver.key',
      ranges: { serviceCidr: '10.0.0.0/24', nodePorts: [30000, 32767] },
      allowAll: true,
      ignored: [],
    });
  });

  it('check tokens by the key that signs them, unless another is named', () => {
    expect(read('--service-account-signing-key-file=/k').publicKeyFile).toBe('/k');
    expect(read('--service-account-signing-key-file=/k', '--service-account-key-file=/p').publicKeyFile).toBe('/p');
  });

  it('give gates, plugins and modes as lists', () => {
    const { gates, withoutPlugins, allowAll } = read(
      '--feature-gates=A=true,B=False',
      '--feature-gates=C=true',
      '--disable-admission-plugins=ServiceAccount,PodSecurity',
      '--authorization-mode=Node,RBAC',
    );
    expect(gates).toEqual({ A: true, B: false, C: true });
    expect(withoutPlugins).toEqual(['ServiceAccount', 'PodSecurity']);
    expect(allowAll).toBe(false);
  });

  it('are named where they change nothing although they should', () => {
    expect(read('--audit-log-path=-', '--v=4', '--allow-privileged=true').ignored).toEqual(['audit-log-path']);
  });

  it.each([
    [['--secure-port=0'], '--secure-port 0 must be between 1 and 65535'],
    [['--service-cluster-ip-range=fd00::/108'], 'must be an IPv4 range in CIDR notation, not "fd00::/108"'],
    [['--service-node-port-range=9'], 'must be N1-N2, not "9"'],
    [['--feature-gates=A'], '--feature-gates must be NAME=true|false, not "A"'],
  ])('%j is refused', (args, message) => {
    expect(() => read(...args)).toThrow(message);
  });

  it('need etcd', () => {
    expect(() => apiServerFlags(new Flags([]))).toThrow('--etcd-servers must be specified');
  });
});

it('reads users from a token file', () => {
  expect(tokenUsers('t1,anna,u1,"a,b"\n\nt2,bert,u2\r\nbroken\n')).toEqual({
    t1: { name: 'anna', uid: 'u1', groups: ['a', 'b'] },
    t2: { name: 'bert', uid: 'u2', groups: [] },
  });
});

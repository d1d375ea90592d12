import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, expect, it } from 'vitest';
import { loadKubeconfig } from './kubeconfig-files.ts';

let home: string;
beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), 'kubeconfigs-'));
});
afterEach(() => rmSync(home, { recursive: true }));

function write(name: string, text: string): string {
  writeFileSync(join(home, name), text, { mode: 0o700 });
  return join(home, name);
}

function load(user: object | null, cluster: object = {}, env: Record<string, string> = {}) {
  const config = {
    'current-context': 'x',
    contexts: [{ name: 'x', context: { cluster: 'c', user: 'u' } }],
    clusters: [{ name: 'c', cluster: { server: 'https://api.test', ...cluster } }],
    users: [{ name: 'u', user }],
  };
  return loadKubeconfig({
    env: { KUBECONFIG: write('config', JSON.stringify(config)), PATH: '/usr/bin:/bin', ...env },
  });
}

const printing = (answer: object) => ({ exec: { command: 'echo', args: [JSON.stringify(answer)] } });
const jwt = (exp: number): string => `a.${Buffer.from(JSON.stringify({ exp })).toString('base64url')}.c`;
const oidc = (token: string) => ({ 'auth-provider': { name: 'oidc', config: { 'id-token': token } } });

it('merges files: the first entry of a name wins, and paths are relative to its file', async () => {
  mkdirSync(join(home, 'b'));
  write('b/ca.pem', 'PEM');
  const paths = [
    write('empty', ''),
    write('a', 'current-context: ""\ncontexts: [{name: x, context: {cluster: c, user: u}}]\nclusters: null\n'),
    join(home, 'none'),
    write(
      'b/config',
      'current-context: x\ncontexts: [{name: x, context: {cluster: other, namespace: lost}}]\nclusters: [{name: c, cluster: {server: "https://127.0.0.1:1", certificate-authority: ca.pem}}]\nusers: [{name: u, user: {<<: {token: t}}}]\n',
    ),
  ];
  expect(await loadKubeconfig({ paths })).toEqual({
    server: 'https://127.0.0.1:1',
    token: 't',
    certificateAuthority: 'PEM',
    namespace: 'default',
  });
  await expect(loadKubeconfig({ env: { HOME: home } })).rejects.toThrow(`no kubeconfig found at ${home}/.kube/config`);
});

it('does not quote a broken file, which holds secrets', async () => {
  const error = await loadKubeconfig({ paths: [write('a', 'token: secret\n  b: [')] }).catch(String);
  expect(error).toMatch(/line \d/);
  expect(error).not.toContain('secret');
});

it('runs a credential plug-in with its arguments, variables and the cluster', async () => {
  write(
    'plugin',
    `#!/bin/sh\nprintf '{"status":{"token":"%s"}}' "$1 $A $(echo "$KUBERNETES_EXEC_INFO" | base64 | tr -d '\\n')"`,
  );
  write('ca.pem', 'PEM');
  const exec = {
    command: './plugin',
    args: ['a'],
    env: [{ name: 'A', value: 'b' }],
    provideClusterInfo: true,
    interactiveMode: 'Never',
  };
  const extensions = [{ name: 'client.authentication.k8s.io/exec', extension: { audience: 'x' } }];
  const { token = '' } = await load({ exec }, { 'certificate-authority': 'ca.pem', extensions });
  const [argument, variable, info = ''] = token.split(' ');
  expect([argument, variable]).toEqual(['a', 'b']);
  expect(JSON.parse(atob(info)).spec).toEqual({
    interactive: false,
    cluster: { server: 'https://api.test', 'certificate-authority-data': btoa('PEM'), config: { audience: 'x' } },
  });
});

it.each<[object | null, string | undefined]>([
  [null, undefined],
  [{ token: 't', exec: null, 'auth-provider': null, 'client-key-data': '' }, 't'],
  [{ token: '', tokenFile: 'token' }, 'file'],
  [{ token: 't', tokenFile: 'token' }, 'file'],
  [{ token: 't', tokenFile: 'missing' }, 't'],
  [{ token: 't', exec: { command: 'false' } }, 't'],
  [oidc(jwt(9e9)), jwt(9e9)],
])('takes the token that kubectl takes from %j', async (user, token) => {
  write('token', 'file\n');
  expect((await load(user)).token).toBe(token);
});

it.each<[object, object, string]>([
  [{ exec: { command: './missing', installHint: 'get it' } }, {}, 'is not installed: get it'],
  [{ exec: { command: 'false' } }, {}, 'exit code 1'],
  [{ exec: { command: 'true', interactiveMode: 'Always' } }, {}, 'needs a terminal'],
  [{ exec: { command: 'true', apiVersion: 'client.authentication.k8s.io/v1alpha1' } }, {}, 'apiVersion must be'],
  [printing({ status: {} }), {}, 'neither a token nor a certificate'],
  [printing({ status: { clientKeyData: 'k' } }), {}, 'only one of'],
  [printing({ apiVersion: 'v0', status: { token: 't' } }), {}, 'returned v0'],
  [{ 'auth-provider': { name: 'gcp' } }, {}, '"gcp" is not supported'],
  [oidc(jwt(1)), {}, 'has expired'],
  [{ token: 't', username: 'u' }, {}, 'both set'],
  [{ token: 5 }, {}, 'user "u": token must be a string'],
  [{ 'client-certificate-data': 'YQ==' }, {}, 'needs client-key'],
  [{}, { 'certificate-authority-data': 'YQ==', 'insecure-skip-tls-verify': 'yes' }, 'both set'],
  [{}, { 'certificate-authority-data': 'YQ==', 'certificate-authority': 'a' }, 'both set'],
  [{}, { 'certificate-authority-data': '-----BEGIN' }, 'not base64'],
  [{}, { 'proxy-url': 'ftp://a' }, 'proxy-url must be'],
])('refuses the user %j with the cluster %j', async (user, cluster, message) => {
  await expect(load(user, cluster)).rejects.toThrow(message);
});

it('sends no credentials without TLS', async () => {
  const connection = await load({ token: 't', as: 'a' }, { server: '127.0.0.1:8001/prefix/?a' });
  expect(connection).toMatchObject({ server: 'http://127.0.0.1:8001/prefix', impersonate: { user: 'a' } });
  expect(connection.token).toBeUndefined();
});

it('takes the proxy and the CAs from the environment unless the cluster names them', async () => {
  const env = { HTTPS_PROXY: 'proxy.test:3128', SSL_CERT_FILE: write('ca', 'COMPANY') };
  expect(await load({}, {}, env)).toMatchObject({
    proxyUrl: 'http://proxy.test:3128',
    certificateAuthority: expect.stringContaining('COMPANY'),
  });
  expect((await load({}, { 'proxy-url': 'socks5://own' }, { ...env, NO_PROXY: '*' })).proxyUrl).toBe('socks5://own');
});

it('reads UTF-16, as Windows PowerShell writes it', async () => {
  const expected = await load(null);
  const path = join(home, 'config');
  writeFileSync(path, `\ufeff${readFileSync(path, 'utf8')}`, 'utf16le');
  expect(JSON.stringify(await loadKubeconfig({ env: { KUBECONFIG: path } }))).toBe(JSON.stringify(expected));
});

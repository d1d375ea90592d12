import { once } from 'node:events';
import { createServer, type RequestListener } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { HttpClient } from './http.ts';
import { parseKubeconfig } from './kubeconfig.ts';
import { CONFIG_MAPS, PODS } from './resources.ts';

async function served(
  listener: RequestListener,
  user: object = {},
  options: Parameters<typeof parseKubeconfig>[1] = {},
) {
  const server = createServer(listener);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const config = {
    'current-context': 'a',
    contexts: [{ name: 'a', context: { cluster: 'a', user: 'a' } }],
    clusters: [{ name: 'a', cluster: { server: `http://127.0.0.1:${(server.address() as AddressInfo).port}` } }],
    users: [{ name: 'a', user }],
  };
  const connection = await parseKubeconfig(JSON.stringify(config), options);
  const client = new HttpClient(connection);
  onTestFinished(() => {
    client.close();
    server.close().closeAllConnections();
  });
  return { client, connection };
}

it('sends what a deletion asks for', async () => {
  const { client } = await served(async (request, response) => {
    let text = '';
    for await (const chunk of request) text += chunk;
    response.end(JSON.stringify({ kind: 'ConfigMap', asked: JSON.parse(text) }));
  });
  const deleted = await client.delete({ ...CONFIG_MAPS, namespace: 'a' }, 'b', {
    propagationPolicy: 'Orphan',
    dryRun: true,
  });
  expect(deleted).toMatchObject({ asked: { propagationPolicy: 'Orphan', dryRun: ['All'] } });
});

it.each([{ tokenFile: 'token' }, { exec: { command: 'login' } }])('follows a token that rotates: %j', async (user) => {
  let token = '1';
  const sent: string[] = [];
  const { client } = await served(
    ({ headers: { authorization = '' } }, response) => {
      sent.push(authorization.replace('Bearer ', ''));
      if (sent.at(-1) === token && token !== 'revoked') response.end('{}');
      else response.writeHead(401).end(JSON.stringify({ kind: 'Status', reason: 'Unauthorized' }));
    },
    user,
    { readFile: () => token, runPlugin: async () => ({ token }) },
  );
  token = '2';
  await client.get(PODS, 'a');
  token = '3';
  expect(
    await new Promise((onEnd) => client.watch(PODS, { resourceVersion: '1' }, { onEvents() {}, onEnd })),
  ).toBeNull();
  await expect(client.exec({ namespace: 'a', pod: 'b', container: 'c', command: [] })).rejects.toThrow('200');
  token = 'revoked';
  await expect(client.get(PODS, 'a')).rejects.toMatchObject({ code: 401 });
  expect(sent).toEqual(['1', '2', '2', '3', '3', '3', 'revoked']);
});

it('reaches the API however many questions a silent pod leaves open', async () => {
  const { client } = await served(
    ({ url = '' }, response) => url.includes('/proxy/') || response.end('{"kind":"Pod"}'),
  );
  for (let i = 0; i < 70; i++) client.get(PODS, 'a:80', 'proxy/status').catch(() => undefined);
  expect(await client.get(PODS, 'a')).toEqual({ kind: 'Pod' });
});

it('asks a busy server again ten times, but not for an eviction', async () => {
  let busy = 10;
  const { client } = await served((_, response) =>
    busy-- > 0 ? response.writeHead(429, { 'retry-after': '0' }).end('Too many requests') : response.end('{}'),
  );
  expect(await client.get(PODS, 'a')).toEqual({});
  busy = 11;
  await expect(client.get(PODS, 'a')).rejects.toMatchObject({ code: 429, message: 'Too many requests' });
  busy = 1;
  await expect(client.createSub(PODS, 'a', 'eviction', {})).rejects.toMatchObject({ code: 429 });
});

it('impersonates on requests, watches and exec', async () => {
  const seen: object[] = [];
  const { client } = await served(
    ({ headersDistinct }, response) => {
      seen.push(headersDistinct);
      response.end('{}');
    },
    { token: 't', as: 'zoë', 'as-uid': '7', 'as-groups': ['a', 'b'], 'as-user-extra': { 'x.io/scope': ['1', '2'] } },
  );
  await client.get(PODS, 'a');
  await new Promise((onEnd) => client.watch(PODS, { resourceVersion: '1' }, { onEvents() {}, onEnd }));
  await client.exec({ namespace: 'a', pod: 'b', container: 'c', command: [] }).catch(() => undefined);
  const headers = {
    'impersonate-user': [Buffer.from('zoë').toString('latin1')],
    'impersonate-uid': ['7'],
    'impersonate-group': ['a', 'b'],
    'impersonate-extra-x.io%2fscope': ['1', '2'],
  };
  expect(seen).toMatchObject([headers, headers, headers]);
});

it.each([{ 'as-groups': ['a'] }, { as: 7 }])('refuses an impersonation that it cannot send: %j', async (user) => {
  await expect(served(() => undefined, user)).rejects.toThrow(/need a user|must be a string/);
});

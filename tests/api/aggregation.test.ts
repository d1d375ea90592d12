import { createServer, request, type Server } from 'node:https';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import type { TLSSocket } from 'node:tls';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { forward, type RemoteService } from '../../src/apiserver/aggregation/backend.ts';
import { httpsSend } from '../../src/apiserver/http/https-send.ts';
import type { ApiServer } from '../../src/apiserver/server.ts';
import { systemRandom } from '../../src/base/random.ts';
import type { LocalClient } from '../../src/client/local.ts';
import { NODES } from '../../src/client/resources.ts';
import { ManualClock } from '../../src/client/testing/manual-clock.ts';
import { frontProxy } from '../../src/cluster/front-proxy.ts';
import { issue } from '../../src/cluster/pki/certificate.ts';
import type { KubeObject } from '../../src/schema/object.ts';
import { testServer } from '../rig/simulated/test-server.ts';

const around = () => ({ nowMs: Date.now(), serial: systemRandom.bytes(16) });
const identity = frontProxy(() => ({ nowMs: Date.now(), serial: systemRandom.bytes(16) }));
const authority = issue({ commonName: 'ca', use: 'authority', days: 2 }, null, around());
const pair = (...names: string[]) => issue({ commonName: 'x', names, use: 'server', days: 1 }, authority, around());

let server: ApiServer;
let client: LocalClient;
let backend: Server;
let port = 0;

/** An extension API server that tells who it was asked by, if it knows the one who passes that on. */
beforeAll(async () => {
  const { certificate: cert, key } = pair('ext.default.svc');
  const options = { cert, key, ca: identity.authority, requestCert: true, rejectUnauthorized: true };
  backend = createServer(options, (asked, answer) => {
    const { headers, url, method } = asked;
    const via = (asked.socket as TLSSocket).getPeerCertificate().subject.CN;
    const resources = [{ name: 'things', singularName: 'thing', namespaced: false, kind: 'Thing', verbs: ['get'] }];
    const list = { kind: 'APIResourceList', groupVersion: 'ext.example/v1', resources };
    const seen = { method, via, user: headers['x-remote-user'], secret: headers.authorization ?? null };
    answer.setHeader('content-type', 'application/json');
    if (url.endsWith('/broken')) return void answer.writeHead(500).end('{"message":"no such queue"}');
    if (url === '/endless') return void answer.write('{');
    answer.end(JSON.stringify(url === '/apis/ext.example/v1' ? list : seen));
  });
  await new Promise<void>((resolve) => backend.listen(0, 'localhost', resolve));
  ({ server, client } = await testServer({ proxyIdentity: identity, nodes: () => null }));
  const own = pair('127.0.0.1');
  port = await server.listen({
    host: '127.0.0.1',
    port: 0,
    certificate: own.certificate,
    key: own.key,
    clientAuthorities: [],
  });
});
afterAll(async () => {
  await server.close();
  backend.close();
});

function ask(path: string, method = 'GET'): Promise<{ code: number; text: string }> {
  return new Promise((resolve, reject) => {
    const headers = { authorization: 'Bearer admin', 'x-remote-user': 'somebody' };
    const sent = request({ host: '127.0.0.1', port, path, method, headers, rejectUnauthorized: false, agent: false });
    sent.on('error', reject);
    sent.on('response', async (answer) => {
      let text = '';
      for await (const part of answer) text += part;
      resolve({ code: answer.statusCode!, text });
    });
    sent.end();
  });
}

const SERVICES = { group: 'apiregistration.k8s.io', version: 'v1', resource: 'apiservices' };

/** Resolves once the condition of the APIService has this reason. */
function becomes(reason: string, name = 'v1.ext.example'): Promise<KubeObject> {
  return new Promise((resolve) => {
    const look = async (): Promise<void> => {
      const service = await client.get<KubeObject>(SERVICES, name);
      if (service.status?.conditions?.[0]?.reason === reason) {
        stop();
        resolve(service);
      }
    };
    const { store } = server.core;
    const watch = store.watch(`${SERVICES.group}/${SERVICES.resource}/`, store.revision, () => void look());
    const stop = (): void => watch.stop();
    void look();
  });
}

it('passes a group on to the server behind its APIService, in the name of the user', async () => {
  const core = (resource: string) => ({ group: '', version: 'v1', resource, namespace: 'default' });
  const spec = {
    group: 'ext.example',
    version: 'v1',
    groupPriorityMinimum: 100,
    versionPriority: 10,
    service: { namespace: 'default', name: 'ext', port: (backend.address() as AddressInfo).port },
    caBundle: Buffer.from(authority.certificate).toString('base64'),
  };
  await client.create(SERVICES, { metadata: { name: 'v1.ext.example' }, spec });
  await becomes('ServiceNotFound');
  expect(await ask('/apis/ext.example/v1/things/a')).toEqual({ code: 503, text: 'service unavailable\n' });

  const external = { type: 'ExternalName', externalName: 'localhost' };
  await client.create(core('services'), { metadata: { name: 'ext' }, spec: external });
  await becomes('Passed');
  const answer = await ask('/apis/ext.example/v1/things/a');
  const wanted = { method: 'GET', via: 'front-proxy-client', user: 'admin', secret: null };
  expect([answer.code, JSON.parse(answer.text)]).toEqual([200, wanted]);
  expect(JSON.parse((await ask('/apis')).text).groups.map((group: { name: string }) => group.name)).toContain(
    'ext.example',
  );
  const controller = { name: 'controller', groups: [] };
  const read = (path) => server.readExtension(path, controller);
  expect(await read('/apis/ext.example/v1/things/a')).toEqual({ ...wanted, user: 'controller' });
  await expect(read('/apis/ext.example/v1/broken')).rejects.toThrow('no such queue');
  expect(await read('/apis/other.example/v1/things')).toBeNull();
  // Another priority interrupts nobody.
  await client.patch(SERVICES, 'v1.ext.example', 'merge', { spec: { versionPriority: 20 } });
  expect((await ask('/apis/ext.example/v1/things/a')).code).toBe(200);

  await client.delete(SERVICES, 'v1.ext.example');
  expect((await ask('/apis/ext.example/v1/things/a')).code).toBe(404);
});

it('goes on serving a group of its own whose APIService leads to simulated pods, and says so', async () => {
  const at = (group: string, resource: string) => ({ group, version: 'v1', resource, namespace: 'default' });
  const nodeInfo = { containerRuntimeVersion: 'perdure-simulated://1' };
  await client.create(NODES, { metadata: { name: 'simulated' }, status: { nodeInfo } });
  await client.create(at('', 'services'), { metadata: { name: 'played' }, spec: { ports: [{ port: 443 }] } });
  await client.create(at('discovery.k8s.io', 'endpointslices'), {
    metadata: { name: 'played', labels: { 'kubernetes.io/service-name': 'played' } },
    addressType: 'IPv4',
    ports: [{ port: 443 }],
    endpoints: [{ addresses: ['10.1.2.3'], nodeName: 'simulated' }],
  });
  const groups = async () => JSON.parse((await ask('/apis')).text).groups;
  const before = await groups();
  for (const [group, status, code] of [
    ['metrics.k8s.io', 'True', 200],
    ['external.metrics.k8s.io', 'False', 503],
  ] as const) {
    const name = `v1beta1.${group}`;
    const service = { namespace: 'default', name: 'played' };
    const spec = { group, version: 'v1beta1', groupPriorityMinimum: 100, versionPriority: 100, service };
    await client.create(SERVICES, { metadata: { name }, spec });
    expect((await becomes('SimulatedPods', name)).status.conditions).toMatchObject([{ status }]);
    expect((await ask(`/apis/${group}/v1beta1`)).code).toBe(code);
    expect(await groups()).toEqual(before);
    await client.delete(SERVICES, name);
  }
});

it('gives up on a server that begins to answer and never ends', async () => {
  const services = { group: '', version: 'v1', resource: 'services', namespace: 'default' };
  const external = { type: 'ExternalName', externalName: 'localhost' };
  await client.create(services, { metadata: { name: 'endless' }, spec: external });
  const service = { namespace: 'default', name: 'endless', port: (backend.address() as AddressInfo).port };
  const clock = new ManualClock();
  const answer = await forward(
    { ...server.core, clock },
    { identity, send: httpsSend },
    { spec: { service, insecureSkipTLSVerify: true } } as RemoteService,
    { method: 'GET', url: '/endless', headers: {}, body: null, user: { name: 'admin', groups: [] }, timeoutMs: 5000 },
  );
  const read = text(answer);
  await Promise.all([expect(read).rejects.toThrow('aborted'), clock.advance(5000)]);
});

it('has an APIService for what it serves itself, as long as it does', async () => {
  const { store } = server.core;
  const prefix = `${SERVICES.group}/${SERVICES.resource}/`;
  const names = () => store.list<KubeObject>(prefix).entries.map(({ value }) => value.metadata.name);
  const until = (holds: () => boolean) =>
    new Promise<void>((resolve) => {
      const look = () => {
        if (!holds()) return;
        watch.stop();
        resolve();
      };
      const watch = store.watch(prefix, store.revision, look);
      look();
    });
  await until(() => names().includes('v2.autoscaling'));
  const { metadata, spec } = await client.get<KubeObject>(SERVICES, 'v1.apps');
  expect(metadata.labels).toEqual({ 'kube-aggregator.kubernetes.io/automanaged': 'onstart' });
  expect(spec).toEqual({ group: 'apps', version: 'v1', groupPriorityMinimum: 17800, versionPriority: 15 });
  expect(names()).toHaveLength(21);

  const definitions = { group: 'apiextensions.k8s.io', version: 'v1', resource: 'customresourcedefinitions' };
  const versions = [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema: { type: 'object' } } }];
  const definition = { group: 'ex.io', scope: 'Cluster', names: { plural: 'foos', kind: 'Foo' }, versions };
  await client.create(definitions, { metadata: { name: 'foos.ex.io' }, spec: definition });
  await until(() => names().includes('v1.ex.io'));
  await client.delete(definitions, 'foos.ex.io');
  await until(() => !names().includes('v1.ex.io'));
  await until(() => store.get<KubeObject>(`${prefix}v1.apps`)?.value.status?.conditions[0].reason === 'Local');
});

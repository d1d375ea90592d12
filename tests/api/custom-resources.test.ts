import https from 'node:https';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { ApiServer } from '../../src/apiserver/server.ts';
import { systemRandom } from '../../src/base/random.ts';
import type { LocalClient } from '../../src/client/local.ts';
import { issue } from '../../src/cluster/pki/certificate.ts';
import type { KubeObject } from '../../src/schema/object.ts';
import { testServer } from '../rig/simulated/test-server.ts';

const NODES = { group: '', version: 'v1', resource: 'nodes' };
const SERVICES = { group: '', version: 'v1', resource: 'services', namespace: 'default' };
const SLICES = { group: 'discovery.k8s.io', version: 'v1', resource: 'endpointslices', namespace: 'default' };
const CRDS = { group: 'apiextensions.k8s.io', version: 'v1', resource: 'customresourcedefinitions' };

/** What the conversion webhook was asked, by desired version. */
const asked: string[] = [];

/** Moves `spec.host` of v1 to `spec.hosts[0]` of v2 and back. */
async function convert(_address: unknown, body: string): Promise<string> {
  const { request } = JSON.parse(body);
  asked.push(request.desiredAPIVersion);
  const convertedObjects = request.objects.map((object: KubeObject) => {
    const { host, hosts, ...rest } = object.spec;
    const spec = request.desiredAPIVersion.endsWith('v2') ? { ...rest, hosts: [host] } : { ...rest, host: hosts[0] };
    return { ...object, apiVersion: request.desiredAPIVersion, spec };
  });
  const response = { uid: request.uid, result: { status: 'Success' }, convertedObjects };
  return JSON.stringify({ apiVersion: 'apiextensions.k8s.io/v1', kind: 'ConversionReview', response });
}

let server: ApiServer;
let client: LocalClient;

beforeAll(async () => {
  ({ server, client } = await testServer({ webhookPost: convert as never }));
});
afterAll(() => server.close());

/** The answer to a GET over HTTP. */
async function read(path: string): Promise<string> {
  const around = { nowMs: 1_750_000_000_000, serial: systemRandom.bytes(16) };
  const pair = issue({ commonName: 'localhost', names: ['127.0.0.1'], use: 'server', days: 36_500 }, null, around);
  const port = await server.listen({ host: '127.0.0.1', port: 0, ...pair, clientAuthorities: [] });
  const headers = { authorization: 'Bearer admin' };
  const options = { host: '127.0.0.1', port, path, headers, rejectUnauthorized: false, agent: false };
  return new Promise((resolve, reject) => {
    https.get(options, (answer) => text(answer).then(resolve, reject)).on('error', reject);
  });
}

const version = (name: string, storage: boolean, properties: object, more: object = {}, fields: object[] = []) => ({
  name,
  selectableFields: fields,
  served: true,
  storage,
  schema: { openAPIV3Schema: { type: 'object', properties: { spec: { type: 'object', properties } }, ...more } },
});

async function define(plural: string, versions: readonly object[], more: object = {}) {
  const kind = plural[0]!.toUpperCase() + plural.slice(1, -1);
  const spec = { group: 'x.example', scope: 'Namespaced', names: { plural, kind }, versions, ...more };
  const crd = await client.create(CRDS, { metadata: { name: `${plural}.x.example` }, spec });
  const at = (name: string) => ({ group: 'x.example', version: name, resource: plural, namespace: 'default' });
  return { crd, at };
}

const STRING = { type: 'string' };

it('keeps a field named __proto__ as a field, where unknown ones are kept', async () => {
  const open = version('v1', true, {}, { 'x-kubernetes-preserve-unknown-fields': true });
  const { at } = await define('traps', [{ ...open, subresources: { status: {} } }]);
  const sent = '{"apiVersion":"x.example/v1","kind":"Trap","metadata":{"name":"a"},"__proto__":{"spec":{"a":1}}}';
  const made = await client.create(at('v1'), JSON.parse(sent));
  const patched = await client.patch(at('v1'), 'a', 'merge', { other: 1 });
  const { __proto__: _, ...without } = patched;
  const reported = await client.update(at('v1'), { ...without, status: { a: 1 } }, 'status');
  for (const object of [made, patched, reported]) {
    expect(object.spec).toBeUndefined();
    expect(JSON.stringify(object)).toContain('"__proto__":{"spec":{"a":1}}');
  }
});

it('replaces a null in a list or map with its default', async () => {
  const item = { type: 'string', default: 'd' };
  const fields = { list: { type: 'array', items: item }, map: { type: 'object', additionalProperties: item } };
  const { at } = await define('nulls', [version('v1', true, fields)]);
  const made = await client.create(at('v1'), {
    metadata: { name: 'n' },
    spec: { list: ['a', null], map: { a: null } },
  });
  expect(made.spec).toEqual({ list: ['a', 'd'], map: { a: 'd' } });
});

describe('versions', () => {
  it('shows objects in the version asked for, and keeps only what that version knows', async () => {
    const { at } = await define('doors', [
      version('v1', true, { a: STRING, b: STRING }),
      version('v2', false, { a: STRING, c: STRING }),
    ]);
    await client.create(at('v2'), { metadata: { name: 'd' }, spec: { a: '1', b: '2', c: '3' } });
    const v1 = await client.get<KubeObject>(at('v1'), 'd');
    expect([v1.apiVersion, v1.spec]).toEqual(['x.example/v1', { a: '1' }]);
    await client.patch(at('v1'), 'd', 'merge', { spec: { b: '2' } });
    expect((await client.get<KubeObject>(at('v2'), 'd')).spec).toEqual({ a: '1' });
    expect((await client.get<KubeObject>(at('v1'), 'd')).spec).toEqual({ a: '1', b: '2' });
  });

  it('reads what was stored in an earlier storage version, with defaults of today', async () => {
    const { crd, at } = await define('walls', [
      version('v1', true, { a: STRING }),
      version('v2', false, { a: STRING }),
    ]);
    await client.create(at('v1'), { metadata: { name: 'w' }, spec: { a: '1' } });
    const live = await client.get<KubeObject>(CRDS, 'walls.x.example');
    const fresh = { a: STRING, e: { type: 'string', default: 'new' } };
    const versions = [version('v1', false, fresh), version('v2', true, fresh)];
    await client.update(CRDS, { ...live, spec: { ...live.spec, versions } });
    expect((crd as KubeObject).metadata.name).toBe('walls.x.example');
    for (const name of ['v1', 'v2']) {
      const wall = await client.get<KubeObject>(at(name), 'w');
      expect([wall.apiVersion, wall.spec]).toEqual([`x.example/${name}`, { a: '1', e: 'new' }]);
    }
    const patched = (await client.patch(at('v2'), 'w', 'merge', { spec: { a: '2' } })) as KubeObject;
    expect([patched.apiVersion, patched.spec]).toEqual(['x.example/v2', { a: '2', e: 'new' }]);
  });

  it('has a webhook convert where it is told to', async () => {
    const clientConfig = { url: 'https://127.0.0.1:1/convert' };
    const { at } = await define(
      'gates',
      [version('v1', true, { host: STRING }), version('v2', false, { hosts: { type: 'array', items: STRING } })],
      { conversion: { strategy: 'Webhook', webhook: { clientConfig, conversionReviewVersions: ['v1'] } } },
    );
    const made = (await client.create(at('v2'), { metadata: { name: 'g' }, spec: { hosts: ['a'] } })) as KubeObject;
    expect([made.apiVersion, made.spec]).toEqual(['x.example/v2', { hosts: ['a'] }]);
    expect((await client.get<KubeObject>(at('v1'), 'g')).spec).toEqual({ host: 'a' });
    const patched = (await client.patch(at('v2'), 'g', 'merge', { spec: { hosts: ['b'] } })) as KubeObject;
    expect(patched.spec).toEqual({ hosts: ['b'] });
    expect((await client.get<KubeObject>(at('v1'), 'g')).spec).toEqual({ host: 'b' });
    expect(new Set(asked)).toEqual(new Set(['x.example/v1', 'x.example/v2']));
  });

  it('changes no more than the version where only simulated pods would convert', async () => {
    const nodeInfo = { containerRuntimeVersion: 'perdure-simulated://1' };
    await client.create(NODES, { metadata: { name: 'simulated' }, status: { nodeInfo } });
    await client.create(SERVICES, { metadata: { name: 'converter' }, spec: { ports: [{ port: 443 }] } });
    await client.create(SLICES, {
      metadata: { name: 'converter-1', labels: { 'kubernetes.io/service-name': 'converter' } },
      addressType: 'IPv4',
      ports: [{ port: 9443 }],
      endpoints: [{ addresses: ['10.1.2.3'], nodeName: 'simulated', conditions: { ready: true } }],
    });
    const clientConfig = { service: { namespace: 'default', name: 'converter' } };
    const { at } = await define('fences', [version('v1', true, { a: STRING }), version('v2', false, { a: STRING })], {
      conversion: { strategy: 'Webhook', webhook: { clientConfig, conversionReviewVersions: ['v1'] } },
    });
    await client.create(at('v2'), { metadata: { name: 'f' }, spec: { a: '1' } });
    const fence = await client.get<KubeObject>(at('v1'), 'f');
    expect([fence.apiVersion, fence.spec]).toEqual(['x.example/v1', { a: '1' }]);
  });

  it('selects by the fields of the version that is asked for, in lists and watches', async () => {
    const clientConfig = { url: 'https://127.0.0.1:1/convert' };
    const hosts = { type: 'array', items: STRING };
    const { at } = await define(
      'ports',
      [version('v1', false, { host: STRING }, {}, [{ jsonPath: '.spec.host' }]), version('v2', true, { hosts })],
      { conversion: { strategy: 'Webhook', webhook: { clientConfig, conversionReviewVersions: ['v1'] } } },
    );
    const { resourceVersion } = await client.list(at('v2'));
    for (const host of ['a', 'b']) await client.create(at('v2'), { metadata: { name: host }, spec: { hosts: [host] } });
    const selected = await client.list<KubeObject>(at('v1'), { fieldSelector: 'spec.host=b' });
    expect(selected.items.map(({ spec }) => spec)).toEqual([{ host: 'b' }]);
    await client.patch(at('v2'), 'b', 'merge', { spec: { hosts: ['c'] } });
    const path = `/apis/x.example/v1/ports?watch=1&timeoutSeconds=1&resourceVersion=${resourceVersion}`;
    const events = (await read(`${path}&fieldSelector=spec.host%3Db`))
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line));
    expect(events.map(({ type, object }) => [type, object.apiVersion, object.spec])).toEqual([
      ['ADDED', 'x.example/v1', { host: 'b' }],
      ['DELETED', 'x.example/v1', { host: 'b' }],
    ]);
  });
});

describe('apply', () => {
  it('owns fields that no schema names', async () => {
    const open = { 'x-kubernetes-preserve-unknown-fields': true };
    const { at } = await define('trees', [version('v1', true, { a: STRING }, open)]);
    const apply = (body: object, manager: string, force = false) =>
      client.patch<KubeObject>(
        at('v1'),
        't',
        'apply',
        { apiVersion: 'x.example/v1', kind: 'Tree', metadata: { name: 't' }, ...body },
        '',
        { manager, force } as never,
      );
    const made = await apply({ free: { deep: { x: 1, l: [1] } }, top: 'a' }, 'one');
    expect(made.metadata.managedFields?.[0]?.fieldsV1).toEqual({
      'f:free': { '.': {}, 'f:deep': { '.': {}, 'f:l': {}, 'f:x': {} } },
      'f:top': {},
    });
    const next = await apply({ free: { deep: { x: 1 } } }, 'one');
    expect([next.free, next.top]).toEqual([{ deep: { x: 1 } }, undefined]);
  });

  it('refuses a value of the wrong type, and a null that other writes would drop', async () => {
    const { at } = await define('ropes', [version('v1', true, { a: STRING, b: { ...STRING, nullable: true } })]);
    const rope = { apiVersion: 'x.example/v1', kind: 'Rope', metadata: { name: 'r' } };
    const apply = (spec: object) =>
      client.patch<KubeObject>(at('v1'), 'r', 'apply', { ...rope, spec }, '', { manager: 'one' } as never);
    await expect(apply({ a: 1 })).rejects.toThrow('.spec.a: expected string');
    await expect(apply({ a: null })).rejects.toThrow('spec.a in body must be of type string: "null"');
    expect((await apply({ a: 'a', b: null })).spec).toEqual({ a: 'a', b: null });
  });
});

describe('values', () => {
  it('drops a null where none may be, and keeps one where it may', async () => {
    const { at } = await define('roofs', [
      version('v1', true, { a: STRING, b: { ...STRING, nullable: true }, c: { ...STRING, default: 'x' } }),
    ]);
    const made = (await client.create(at('v1'), {
      metadata: { name: 'r' },
      spec: { a: null, b: null, c: null },
    })) as KubeObject;
    expect(made.spec).toEqual({ b: null, c: 'x' });
  });

  it('refuses replicas that a Scale cannot hold, unless they are stored already', async () => {
    const plain = version('v1', true, { replicas: { type: 'integer' }, a: STRING });
    const { at } = await define('herds', [plain]);
    await client.create(at('v1'), { metadata: { name: 'h' }, spec: { replicas: -1 } });
    const scale = { specReplicasPath: '.spec.replicas', statusReplicasPath: '.status.replicas' };
    await client.patch(CRDS, 'herds.x.example', 'merge', {
      spec: { versions: [{ ...plain, subresources: { scale } }] },
    });
    const patch = (spec: object) => client.patch<KubeObject>(at('v1'), 'h', 'merge', { spec });
    expect((await patch({ a: 'b' })).spec).toEqual({ replicas: -1, a: 'b' });
    await expect(patch({ replicas: -2 })).rejects.toThrow(
      '.spec.replicas: Invalid value: -2: should be a non-negative integer',
    );
    await expect(patch({ replicas: 2 ** 31 })).rejects.toThrow('should be less than or equal to 2147483647');
  });

  it('does not refuse again what was accepted once', async () => {
    const { at } = await define('lamps', [version('v1', true, { a: STRING, b: STRING })]);
    await client.create(at('v1'), { metadata: { name: 'l' }, spec: { a: 'long', b: '1' } });
    const live = await client.get<KubeObject>(CRDS, 'lamps.x.example');
    const versions = [version('v1', true, { a: { ...STRING, maxLength: 1 }, b: STRING })];
    await client.update(CRDS, { ...live, spec: { ...live.spec, versions } });
    const patch = (spec: object) => client.patch(at('v1'), 'l', 'merge', { spec });
    expect(((await patch({ b: '2' })) as KubeObject).spec.b).toBe('2');
    await expect(patch({ a: 'longer' })).rejects.toThrow('spec.a: Too long');
  });
});

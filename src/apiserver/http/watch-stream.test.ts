import { expect, it } from 'vitest';
import { testServer } from '../../../tests/rig/simulated/test-server.ts';
import { CONFIG_MAPS } from '../../client/resources.ts';
import { ManualClock } from '../../client/testing/manual-clock.ts';
import { FlushQueue } from './flush.ts';
import { negotiate } from './negotiation.ts';
import { framerOf } from './watch-frames.ts';
import { WatchStream, watchStart } from './watch-stream.ts';

/** A watch whose connection is full after every write, until `drain`. */
async function slowWatch() {
  const clock = new ManualClock();
  const { server, client } = await testServer({ clock });
  const { core } = server;
  const kind = core.kinds.find('', 'v1', 'configmaps')!;
  const seen = { writes: [] as string[][], ended: false, destroyed: false };
  let onDrain = () => {};
  const out = {
    write(chunk: Buffer) {
      const lines = chunk.toString().trim().split('\n');
      seen.writes.push(lines.map((line) => JSON.parse(line).object.metadata.name));
      return false;
    },
    end() {
      seen.ended = true;
    },
    destroy() {
      seen.destroyed = true;
    },
    buffered: () => 0,
    drained(callback: () => void) {
      onDrain = callback;
    },
  };
  const start = watchStart(core, kind, { resourceVersion: String(core.store.revision) });
  const framer = framerOf(kind, negotiate(undefined, true), '', () => 0);
  const stream = new WatchStream(core, { kind, namespace: 'default', start }, framer, out, new FlushQueue(clock));
  stream.open();
  const create = async (names: readonly string[], value = '') => {
    for (const name of names)
      await client.create({ ...CONFIG_MAPS, namespace: 'default' }, { metadata: { name }, data: { value } });
    await clock.settle();
  };
  const drain = () => {
    onDrain();
    return clock.settle();
  };
  return { seen, stream, clock, create, drain };
}

it('holds events back while the connection is full, and then sends them in one write', async () => {
  const { seen, create, drain } = await slowWatch();
  await create(['a', 'b', 'c']);
  expect(seen.writes).toEqual([['a']]);
  await drain();
  await drain();
  await create(['d']);
  expect(seen.writes).toEqual([['a'], ['b', 'c'], ['d']]);
});

it('sends what it held back before it ends', async () => {
  const { seen, stream, clock, create } = await slowWatch();
  await create(['a', 'b']);
  stream.end();
  await clock.settle();
  expect(seen).toEqual({ writes: [['a'], ['b']], ended: true, destroyed: false });
});

it('disconnects a client that is 16 MiB behind', async () => {
  const { seen, create } = await slowWatch();
  const names = Array.from({ length: 18 }, (_, i) => `m${i}`);
  await create(names.slice(0, 17), 'x'.repeat(1_000_000));
  expect(seen.destroyed).toBe(false);
  await create(names.slice(17), 'x'.repeat(1_000_000));
  expect(seen.destroyed).toBe(true);
});

it('sends no bookmark while an earlier event is at the conversion webhook', async () => {
  const clock = new ManualClock();
  let respond = () => {};
  async function webhookPost(_address: unknown, body: string) {
    const { request, ...review } = JSON.parse(body);
    await new Promise<void>((resolve) => {
      respond = resolve;
    });
    const convertedObjects = request.objects.map((each) => ({ ...each, apiVersion: request.desiredAPIVersion }));
    return JSON.stringify({
      ...review,
      response: { uid: request.uid, result: { status: 'Success' }, convertedObjects },
    });
  }
  const { server, client } = await testServer({ clock, webhookPost });
  const [group, schema] = ['x.example', { openAPIV3Schema: { type: 'object' } }];
  const webhook = { clientConfig: { url: 'https://127.0.0.1:1' }, conversionReviewVersions: ['v1'] };
  const spec = {
    ...{ group, scope: 'Cluster', names: { plural: 'gates', kind: 'Gate' } },
    versions: ['v1', 'v2'].map((name) => ({ name, served: true, storage: name === 'v1', schema })),
    conversion: { strategy: 'Webhook', webhook },
  };
  const crds = { group: 'apiextensions.k8s.io', version: 'v1', resource: 'customresourcedefinitions' };
  await client.create(crds, { metadata: { name: `gates.${group}` }, spec });
  const { core } = server;
  const kind = core.kinds.find(group, 'v2', 'gates')!;
  const types: string[] = [];
  const out = { write: (chunk: Buffer) => types.push(JSON.parse(chunk.toString()).type) > 0, buffered: () => 0 };
  const start = watchStart(core, kind, { resourceVersion: String(core.store.revision), allowWatchBookmarks: true });
  const framer = framerOf(kind, negotiate(undefined, true), '', () => 0);
  new WatchStream(core, { kind, namespace: '', start }, framer, out, new FlushQueue(clock)).open();

  await client.create({ group, version: 'v1', resource: 'gates' }, { metadata: { name: 'g' } });
  await clock.advance(61_000);
  respond();
  await clock.settle();
  await clock.advance(61_000);
  expect(types).toEqual(['ADDED', 'BOOKMARK']);
});

it('sends an object once if it is created before the initial events are flushed', async () => {
  const { server, client } = await testServer({ clock: new ManualClock() });
  const { core } = server;
  const kind = core.kinds.find('', 'v1', 'configmaps')!;
  const chunks: Buffer[] = [];
  const out = { write: (chunk: Buffer) => chunks.push(chunk) > 0, buffered: () => 0 };
  const place = { kind, namespace: 'default', start: watchStart(core, kind, {}) };
  const framer = framerOf(kind, negotiate(undefined, true), '', () => 0);
  const stream = new WatchStream(core, place, framer, out, { add() {}, join: Buffer.concat });
  stream.open();
  await client.create({ ...CONFIG_MAPS, namespace: 'default' }, { metadata: { name: 'late' } });
  stream.flush();
  expect(chunks.join('').match(/"name":"late"/g)).toHaveLength(1);
});

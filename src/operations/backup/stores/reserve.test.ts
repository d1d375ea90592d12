import { Readable } from 'node:stream';
import { expect, it } from 'vitest';
import { systemClock } from '../../../base/clock.ts';
import { systemRandom } from '../../../base/random.ts';
import { freeName } from '../backup.ts';
import { NAME as BACKUP_NAME } from '../description.ts';
import { ObjectExists } from './bucket.ts';
import { ObjectStore } from './object-store.ts';
import { AccessDenied, isOwnFile } from './store.ts';

const NAME = 'db-20260115t123000z';

function storeThat({ honoursConditions, refusesProbe = false, refusesListing = false }) {
  const objects = new Map<string, string>();
  const bucket = {
    address: 's3://b',
    mayIgnoreConditions: true,
    async keys(prefix) {
      if (refusesListing) throw new AccessDenied(prefix);
      return { items: [...objects.keys()].filter((key) => key.startsWith(prefix)) };
    },
    head: async () => ({}),
    async put(key, body, upload) {
      if (refusesProbe && key.includes('/.perdure')) throw new AccessDenied(key);
      if (honoursConditions && upload && objects.has(key)) throw new ObjectExists(key);
      objects.set(key, String(body));
    },
    delete: async (key) => void objects.delete(key),
  };
  const open = () => new ObjectStore(bucket, 'shop', systemClock);
  async function save(text: string, name = NAME): Promise<string> {
    const draft = await open().begin(name);
    await draft.write('data', Readable.from([Buffer.from(text)]));
    await draft.finish(text);
    return text;
  }
  return { objects, open, save };
}

it.each([true, false])('lets no backup replace its namesake; conditions honoured: %s', async (honoursConditions) => {
  const { objects, open, save } = storeThat({ honoursConditions });
  await save('first');
  await expect(save('second')).rejects.toThrow('another backup has this name');
  expect(objects.get(`shop/${NAME}/data`)).toBe('first');
  const listing = await open().list('');
  expect([...listing.keys()]).toEqual([NAME]);
  expect(listing.get(NAME).filter(isOwnFile)).toHaveLength(honoursConditions ? 2 : 3);
});

it('lets at most one of two simultaneous backups succeed where conditions are ignored', async () => {
  const { save } = storeThat({ honoursConditions: false });
  const results = await Promise.allSettled([save('first'), save('second')]);
  expect(results.filter(({ status }) => status === 'fulfilled').length).toBeLessThanOrEqual(1);
});

it('does not trust a store that refuses the test of its conditions', async () => {
  const { save } = storeThat({ honoursConditions: false, refusesProbe: true });
  await save('first');
  await expect(save('second')).rejects.toThrow('another backup has this name');
});

it('gives backups of one second different names if nothing else can keep them apart', async () => {
  const context = { clock: { now: () => Date.UTC(2026, 0, 15, 12, 30) }, random: systemRandom };
  const nameIn = async (store) => (await freeName(context, store.open(), 'db')).name;
  expect(await nameIn(storeThat({ honoursConditions: true, refusesListing: true }))).toBe(NAME);
  const blind = storeThat({ honoursConditions: false, refusesListing: true });
  await expect(blind.save('unreserved')).rejects.toThrow(AccessDenied);
  for (const text of ['first', 'second']) {
    const name = await nameIn(blind);
    expect(BACKUP_NAME.exec(name)[1]).toBe('db');
    await blind.save(text, name);
  }
  expect([...blind.objects].flatMap(([key, text]) => (key.endsWith('/data') ? text : []))).toEqual(['first', 'second']);
});

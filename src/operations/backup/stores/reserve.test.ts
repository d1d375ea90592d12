import { Readable } from 'node:stream';
import { expect, it } from 'vitest';
import { systemClock } from '../../../base/clock.ts';
import { ObjectExists } from './bucket.ts';
import { ObjectStore } from './object-store.ts';
import { isOwnFile } from './store.ts';

const NAME = 'db-20260115t123000z';

function storeThat({ honoursConditions }) {
  const objects = new Map<string, string>();
  const bucket = {
    address: 's3://b',
    mayIgnoreConditions: true,
    keys: async (prefix) => ({ items: [...objects.keys()].filter((key) => key.startsWith(prefix)) }),
    head: async () => ({}),
    async put(key, body, upload) {
      if (honoursConditions && upload && objects.has(key)) throw new ObjectExists(key);
      objects.set(key, String(body));
    },
    delete: async (key) => void objects.delete(key),
  };
  const open = () => new ObjectStore(bucket, 'shop', systemClock);
  async function save(text: string): Promise<string> {
    const draft = await open().begin(NAME);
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

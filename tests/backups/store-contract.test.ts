// What every cloud's store must do, on MinIO, Azurite and fake-gcs-server.
import { randomBytes } from 'node:crypto';
import { Readable } from 'node:stream';
import { buffer, text } from 'node:stream/consumers';
import {
  AccountSASPermissions,
  generateAccountSASQueryParameters,
  StorageSharedKeyCredential,
} from '@azure/storage-blob';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { systemClock } from '../../src/base/clock.ts';
import { download } from '../../src/operations/backup/direct/agent/download.ts';
import { send } from '../../src/operations/backup/direct/agent/requests.ts';
import { upload } from '../../src/operations/backup/direct/agent/upload.ts';
import {
  AccessDenied,
  type BackupStore,
  type Draft,
  ObjectLocked,
  ObjectMissing,
} from '../../src/operations/backup/stores/store.ts';
import { CLOUDS, EmulatedCloud, hasEmulator } from '../rig/clouds/cloud.ts';
import { AZURE_ACCOUNT, EMULATORS } from '../rig/clouds/emulators.ts';
import type { Asked, Layer } from '../rig/clouds/front.ts';
import { azureIdentity } from '../rig/clouds/sign-in.ts';

const PART = 8 * 1024 * 1024;
const LARGE = randomBytes(2 * PART);
const SMALL = LARGE.subarray(0, 100);
const NAME = 'db-20260115t120000z';

async function save(store: BackupStore, data = SMALL, name = NAME): Promise<void> {
  const draft = await store.begin(name);
  await draft.write('data', Readable.from([data]));
  await draft.finish('described');
}

async function sendAsPod(draft: Draft, data: Buffer) {
  const [opened, parts] = [await draft.upload('data'), []];
  for await (const part of upload(Readable.from([data]), opened.parting, opened.sign)) parts.push(part);
  return { ...opened, parts };
}

async function saveAsPod(store: BackupStore, data: Buffer): Promise<boolean> {
  const { complete, parts } = await sendAsPod(await store.begin(NAME), data);
  return complete(parts);
}

const holds = async (store: BackupStore, data: Buffer) => (await buffer(store.read(NAME, 'data'))).equals(data);
const signerOf = async ({ remote }: BackupStore) => (await remote.open([{ name: NAME, file: 'data' }])).sign;

async function podReads(store: BackupStore, data: Buffer): Promise<boolean> {
  const sign = await signerOf(store);
  return (await buffer(download(data.length, (range) => sign({ ...range, index: 0 })))).equals(data);
}

for (const name of CLOUDS)
  describe.skipIf(!hasEmulator(name))(`a store in ${name}`, () => {
    const cloud = new EmulatedCloud(name);
    beforeAll(() => cloud.start());
    afterAll(() => cloud.stop());
    let stores = 0;
    const fresh = (env = {}) => cloud.open(`backups/${++stores}/a b/ü+%`, env);

    /** Disturbs the first request that matches, and fails the test if there is none. */
    function disturb(matches: (asked: Asked) => unknown, fault: Layer): void {
      let seen = 0;
      const remove = cloud.add((asked, next) => (matches(asked) && ++seen === 1 ? fault(asked, next) : next()));
      onTestFinished(() => {
        remove();
        expect(seen).toBeGreaterThan(0);
      });
    }
    const loseAnswer: Layer = async (_, next) => ({ ...(await next()), cutAt: 0 });
    const isPart = ({ body }: Asked) => body.length === PART;

    it.for([0, 100, PART + 1, 2 * PART])('keeps a file of %i bytes from the command or a pod', async (bytes) => {
      const [data, store, direct] = [LARGE.subarray(0, bytes), await fresh(), await fresh()];
      await save(store, data);
      expect(await saveAsPod(direct, data)).toBe(name !== 'gcs');
      expect([await holds(direct, data), await podReads(store, data), await store.sizeOf(NAME, 'data')]).toEqual([
        true,
        true,
        bytes,
      ]);
      expect([...(await store.list('d'))]).toEqual([[NAME, ['backup.yaml', 'data']]]);
      await store.remove(NAME, ['data', 'backup.yaml', 'accepted']);
      expect((await store.list('')).size).toBe(0);
      await expect(holds(store, data)).rejects.toThrow(store.address(`${NAME}/data`));
      await expect(store.sizeOf(NAME, 'data')).rejects.toBeInstanceOf(ObjectMissing);
    });

    it('takes one request for a small file, a description or the first keys', async () => {
      const store = await fresh();
      for (const each of [NAME, 'e', 'c']) await save(store, SMALL, each);
      await store.list('db');
      let requests = 0;
      onTestFinished(cloud.add((_, next) => ++requests && next()));
      await save(store, SMALL, 'log.db');
      for (const each of [NAME, 'log.db']) await text(store.read(each, 'backup.yaml'));
      expect([...(await store.list('', 3)).keys()]).toEqual(['c', NAME]);
      expect(requests).toBe(5);
    });

    it('leaves nothing of a backup that fails', async () => {
      const store = await fresh();
      const draft = await store.begin(NAME);
      async function* broken() {
        yield LARGE;
        throw new Error('gone');
      }
      await draft.write('manifests.yaml', Readable.from([SMALL]));
      await expect(draft.write('data', broken())).rejects.toThrow('gone');
      await (await sendAsPod(draft, SMALL)).close();
      await draft.discard();
      expect((await store.list('')).size).toBe(0);
    });

    it('never replaces the data of another backup', async () => {
      const store = await fresh();
      await save(store);
      const draft = await store.begin(NAME);
      for (const data of [Buffer.from('other'), LARGE])
        await expect(draft.write('data', Readable.from([data]))).rejects.toThrow('another backup has this name');
      await draft.discard();
      expect(await holds(store, SMALL)).toBe(true);
    });

    it.for(
      [SMALL, LARGE].map((data) => ({ data, bytes: data.length })),
    )('recognizes its own $bytes bytes after a lost response', async ({ data }) => {
      const store = await fresh();
      disturb(EMULATORS[name].changedBy, loseAnswer);
      await save(store, data);
      expect(await holds(store, data)).toBe(true);
    });

    it.for(
      Object.entries({ 'the command': save, 'a pod': saveAsPod }),
    )('continues after throttling and broken connections of %s', async ([, write]) => {
      const store = await fresh();
      disturb(isPart, loseAnswer);
      disturb(isPart, () => (name === 'gcs' ? { status: 308, headers: { range: 'bytes=0-9' } } : { status: 503 }));
      await write(store, LARGE);
      disturb(
        ({ method }) => method === 'GET',
        async (_, next) => ({ ...(await next()), cutAt: PART }),
      );
      expect(await holds(store, LARGE)).toBe(true);
    });

    it('repeats a request that is never answered', async () => {
      const store = await cloud.open('backups/stalled', {}, { clock: systemClock, stallMs: 1000 });
      disturb(EMULATORS[name].changedBy, () => new Promise(() => {}));
      await save(store);
      expect(await holds(store, SMALL)).toBe(true);
    });

    it('lets a pod read one file, and nothing else', async () => {
      const store = await fresh();
      await save(store);
      const signed = await (await signerOf(store))({ index: 0, offset: 0, bytes: 1 });
      await expect(send('GET', { ...signed, url: signed.url.replace('data?', 'backup.yaml?') })).rejects.toThrow('403');
      await expect(send('DELETE', signed)).rejects.toThrow('403');
    });

    it('records tests where nothing can be replaced or deleted', async () => {
      onTestFinished(cloud.lock('locked'));
      const open = () => cloud.open('backups/locked');
      disturb((asked) => EMULATORS[name].changedBy(asked)?.endsWith('backup.yaml'), loseAnswer);
      await save(await open());
      for (const result of ['passed', 'failed']) {
        await (await open()).replace(NAME, 'backup.yaml', result);
        expect(await text((await open()).read(NAME, 'backup.yaml'))).toBe(result);
      }
      await expect((await open()).remove(NAME, ['data'])).rejects.toBeInstanceOf(
        name === 's3' ? AccessDenied : ObjectLocked,
      );
    });

    it('is read as it was before its objects were deleted or overwritten', async () => {
      const store = await cloud.open('versioned/p');
      await save(store, LARGE);
      expect(await store.timeBeforeLoss([''])).toBeUndefined();
      await cloud.destroyAll('versioned/p');
      await save(store, SMALL, 'later');
      const past = store.asOf(await store.timeBeforeLoss(['']));
      expect([...(await past.list(''))]).toEqual([[NAME, ['backup.yaml', 'data']]]);
      expect([await holds(past, LARGE), await podReads(past, LARGE), await past.sizeOf(NAME, 'data')]).toEqual([
        true,
        true,
        LARGE.length,
      ]);
      expect((await store.asOf(0).list('')).size).toBe(0);
      // Azure does not record when a blob was deleted.
      expect((await store.asOf(Date.now()).list('db')).get(NAME)).toEqual(
        name === 'azure' ? ['backup.yaml', 'data'] : ['data'],
      );
    });

    if (name === 'azure')
      it('takes a workload identity, a connection string or a SAS token', async () => {
        const { AZURE_STORAGE_KEY: key, AZURE_STORAGE_SERVICE_ENDPOINT: url } = cloud.env;
        const AZURE_STORAGE_CONNECTION_STRING = `DefaultEndpointsProtocol=https;AccountName=account;AccountKey=${key};BlobEndpoint=${url}`;
        for (const env of [azureIdentity(cloud.origin, cloud.home), { AZURE_STORAGE_CONNECTION_STRING }]) {
          const store = await fresh({ AZURE_STORAGE_KEY: '', ...env });
          expect([await saveAsPod(store, SMALL), await podReads(store, SMALL)]).toEqual([true, true]);
        }
        const rights = {
          services: 'b',
          resourceTypes: 'co',
          permissions: AccountSASPermissions.parse('w'),
          expiresOn: new Date(4e12),
        };
        const token = generateAccountSASQueryParameters(
          rights,
          new StorageSharedKeyCredential(...Object.values(AZURE_ACCOUNT)),
        );
        const store = await fresh({ AZURE_STORAGE_KEY: '', AZURE_STORAGE_SAS_TOKEN: `?${token}` });
        await save(store);
        await expect(store.list('')).rejects.toBeInstanceOf(AccessDenied);
        await expect((await signerOf(store))({ index: 0, offset: 0, bytes: 1 })).rejects.toThrow('cannot be narrowed');
      });
  });

// What the emulators of the clouds lack, from a server on loopback.
import { once } from 'node:events';
import { createServer } from 'node:http';
import { expect, it, onTestFinished } from 'vitest';
import { systemClock } from '../../../base/clock.ts';
import { AzureBucket } from './azure/bucket.ts';
import { firstFromMetadataServer } from './gcs/credentials.ts';

const blob = (name: string, metadata = '') =>
  `<Blob><Name>${name}</Name><Properties/><Metadata>${metadata}</Metadata></Blob>`;
const LISTING = `<?xml version="1.0"?><EnumerationResults><Blobs>${blob('db', '<hdi_isfolder>true</hdi_isfolder>')}${blob('db/data')}</Blobs></EnumerationResults>`;

async function azure() {
  const deleted = [];
  const server = createServer(({ method, url }, response) => {
    if (method === 'DELETE') deleted.push(url);
    const headers = { 'content-type': 'application/xml', 'x-ms-access-tier': url.includes('old') ? 'Archive' : 'Cool' };
    response.writeHead(method === 'DELETE' ? 202 : 200, headers).end(method === 'GET' ? LISTING : undefined);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close().closeAllConnections());
  const endpoint = `http://127.0.0.1:${server.address().port}/account`;
  const env = {
    AZURE_STORAGE_ACCOUNT: 'account',
    AZURE_STORAGE_KEY: btoa('key'),
    AZURE_STORAGE_SERVICE_ENDPOINT: endpoint,
  };
  return { bucket: await AzureBucket.open('backups', env, { clock: systemClock }), deleted };
}

it("leaves Azure's directories out of a listing, and deletes them with their blobs", async () => {
  const { bucket, deleted } = await azure();
  expect((await bucket.keys('')).items).toEqual(['db/data']);
  await bucket.delete('db/data');
  expect(deleted).toEqual(['/account/backups/db/data', '/account/backups/db']);
});

it('tells an archived blob from one that can be read', async () => {
  const { bucket } = await azure();
  expect((await bucket.head({ key: 'old/data' })).isArchived).toBe(true);
  expect((await bucket.head({ key: 'new/data' })).isArchived).toBe(false);
});

it('gives a SAS a start in the past', async () => {
  const { url } = await (await azure()).bucket.signRange({ key: 'db/data' }, { offset: 0, bytes: 1 });
  expect(Date.parse(new URL(url).searchParams.get('st'))).toBeLessThan(Date.now() - 60_000);
});

it.each([
  [10_000, 'token'],
  [60_000, 'not ready'],
])("waits a while for GKE's metadata server, which answers after %i ms", async (readyAt, outcome) => {
  let now = 0;
  const setTimer = (delayMs, fire) => {
    now += delayMs;
    queueMicrotask(fire);
  };
  const tokens = async () => (now >= readyAt ? 'token' : Promise.reject(new Error('not ready')));
  expect(
    await firstFromMetadataServer(tokens, { monotonic: () => now, setTimer }).catch(({ message }) => message),
  ).toBe(outcome);
});

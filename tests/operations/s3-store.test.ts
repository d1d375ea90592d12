import { createHash, randomBytes } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { createServer as createSecureServer } from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { type Clock, systemClock } from '../../src/base/clock.ts';
import { openObjectStore } from '../../src/operations/backup/stores/index.ts';
import { AccessDenied, type BackupStore } from '../../src/operations/backup/stores/store.ts';
import { certificate, listening, proxyTo } from '../rig/servers/proxies.ts';

const MIB = 1024 * 1024;
const KEYS = { AWS_ACCESS_KEY_ID: 'static', AWS_SECRET_ACCESS_KEY: 'secret' };
const data = randomBytes(25 * MIB);
type Answer = (request: IncomingMessage, response: ServerResponse) => unknown;

let home: string;
let pausedMs: number;
/** Adds up the pauses instead of taking them. */
const clock: Clock = {
  ...systemClock,
  setTimer(delayMs, callback) {
    pausedMs += delayMs;
    return systemClock.setTimer(0, callback);
  },
};

beforeEach(() => {
  home = mkdtempSync(join(tmpdir(), 'perdure-s3-'));
  pausedMs = 0;
  for (const name of Object.keys(process.env)) if (/^AWS_|_proxy$/i.test(name)) vi.stubEnv(name, undefined);
  vi.stubEnv('HOME', home);
  vi.stubEnv('AWS_EC2_METADATA_DISABLED', 'true');
});
afterEach(() => {
  vi.unstubAllEnvs();
  rmSync(home, { recursive: true });
});

const refuse = (response: ServerResponse, status: number, code: string, headers = {}) =>
  response.writeHead(status, headers).end(`<Error><Code>${code}</Code><Message>a &amp; b</Message></Error>`);

/** A bucket with Object Lock that holds one object. `interfere` returns something if it has answered in its place. */
function bucket(interfere: Answer = () => undefined) {
  const seen = { requests: [] as string[], keys: new Set<string>(), parts: [] as Buffer[] };
  let upload: string | string[] = '';
  const listener = async (request: IncomingMessage, response: ServerResponse): Promise<unknown> => {
    const body = await buffer(request).catch(() => Buffer.alloc(0));
    const { method, headers } = request;
    const { pathname, searchParams: query } = new URL(request.url ?? '', 'http://a');
    seen.requests.push(`${method} ${pathname} ${headers.range ?? ''}`.trim());
    seen.keys.add(/Credential=(\w+)/.exec(headers.authorization ?? '')?.[1] ?? '');
    if (interfere(request, response)) return;
    upload = headers['x-amz-meta-upload'] ?? upload;
    if (query.has('uploads')) return response.end('<R><UploadId>u</UploadId></R>');
    if (method === 'POST') return response.end('<R><ETag>e</ETag></R>');
    if (method === 'HEAD')
      return response
        .writeHead(200, { 'content-length': Buffer.concat(seen.parts).length, 'x-amz-meta-upload': upload })
        .end();
    if (method !== 'PUT') return response.writeHead(204).end();
    if (Object.keys(headers).some((name) => name.includes('checksum'))) return refuse(response, 501, 'NotImplemented');
    if (headers['content-md5'] !== createHash('md5').update(body).digest('base64'))
      return refuse(response, 400, 'InvalidRequest');
    seen.parts[Number(query.get('partNumber') ?? 1) - 1] = body;
    return response.writeHead(200, { etag: '"e"' }).end();
  };
  return { listener, ...seen };
}

async function open(env: Record<string, string | undefined>, stallMs = 60_000): Promise<BackupStore> {
  for (const [name, value] of Object.entries(env)) vi.stubEnv(name, value);
  return openObjectStore('s3://bucket/p', process.env, { clock, stallMs });
}

const serve = async (listener: Answer): Promise<string> =>
  `http://127.0.0.1:${await listening(createServer(listener))}`;

async function storeWith(interfere?: Answer, stallMs?: number) {
  const { listener, ...seen } = bucket(interfere);
  return { ...seen, store: await open({ ...KEYS, AWS_ENDPOINT_URL: await serve(listener) }, stallMs) };
}

const upload = async (store: BackupStore, content: AsyncIterable<Buffer> = Readable.from([data])) =>
  (await store.begin('db-1')).write('data', content);

/** Answers the first request that `matches`. */
function first(matches: (request: IncomingMessage) => unknown, answer: (response: ServerResponse) => unknown): Answer {
  let isDone = false;
  return (request, response) => {
    if (isDone || !matches(request)) return false;
    isDone = true;
    answer(response);
    return true;
  };
}
const isPart = ({ url }: IncomingMessage) => url?.includes('partNumber=2');
const isCompletion = ({ method, url }: IncomingMessage) => method === 'POST' && url?.includes('uploadId');

it.each<[string, Answer]>([
  ['nothing', () => false],
  ['RequestTimeout', first(isPart, (response) => refuse(response, 400, 'RequestTimeout'))],
  ['a reset', first(isPart, (response) => response.destroy())],
  ['an error in a 200', first(isCompletion, (response) => refuse(response, 200, 'InternalError'))],
  ['a completion that had succeeded', first(isCompletion, (response) => refuse(response, 404, 'NoSuchUpload'))],
  [
    '30 s of SlowDown',
    (request, response) => isPart(request) && pausedMs < 30_000 && refuse(response, 503, 'SlowDown'),
  ],
])('uploads equal parts with checksums despite %s', async (_, interfere) => {
  const { store, parts } = await storeWith(interfere);
  await upload(store);
  expect(parts.map(({ length }) => length / MIB)).toEqual([8, 8, 8, 1]);
  expect(Buffer.concat(parts).equals(data)).toBe(true);
});

it('fails, and aborts the upload, when the completion keeps failing or the source does', async () => {
  const { store, requests } = await storeWith(
    (request, response) => isCompletion(request) && refuse(response, 200, 'InternalError'),
  );
  await expect(upload(store)).rejects.toThrow('s3://bucket/p/db-1/data: InternalError');
  async function* broken() {
    yield data;
    throw new Error('gone');
  }
  await expect(upload(store, broken())).rejects.toThrow('gone');
  expect(requests.filter((request) => request.startsWith('DELETE'))).toHaveLength(2);
});

it('follows a bucket to its region once', async () => {
  const redirect = vi.fn((response) =>
    refuse(response, 301, 'PermanentRedirect', { 'x-amz-bucket-region': 'eu-west-1' }),
  );
  const { store } = await storeWith(
    ({ headers }, response) => !headers.authorization?.includes('eu-west-1') && redirect(response),
  );
  await upload(store);
  expect(redirect).toHaveBeenCalledTimes(1);
});

it('does not repeat what was denied', async () => {
  const { store, requests } = await storeWith((_, response) => refuse(response, 403, 'AccessDenied'));
  await expect(upload(store)).rejects.toThrow('s3://bucket/p/db-1/data: AccessDenied: a & b');
  await expect(buffer(store.read('db-1', 'data'))).rejects.toBeInstanceOf(AccessDenied);
  await expect(store.sizeOf('db-1', 'data')).rejects.toBeInstanceOf(AccessDenied);
  expect(requests).toHaveLength(3);
});

it.each([
  'breaks',
  'stalls',
  'ignores ranges',
  'replaces the object',
])('resumes a download from a store that %s', async (fault) => {
  let sent = 0;
  const { store, requests } = await storeWith(({ headers }, response) => {
    if (sent++ === 0) {
      response.writeHead(200, { etag: '"1"', 'content-length': data.length });
      response.write(data.subarray(0, 10 * MIB), () => fault === 'stalls' || response.destroy());
    } else if (fault === 'replaces the object' && headers['if-match'] === '"1"')
      refuse(response, 412, 'PreconditionFailed');
    else if (fault === 'ignores ranges') response.end(data);
    else response.writeHead(206).end(data.subarray(Number(/\d+/.exec(headers.range ?? '0'))));
    return true;
  }, 1000);
  const read = buffer(store.read('db-1', 'data'));
  if (fault === 'replaces the object') await expect(read).rejects.toThrow('PreconditionFailed');
  else expect((await read).equals(data)).toBe(true);
  expect(requests[1]).toMatch(/^GET \/bucket\/p\/db-1\/data bytes=[1-9]\d*-$/);
});

it('repeats a request that is never answered', async () => {
  const { store, parts } = await storeWith(
    first(
      () => true,
      () => undefined,
    ),
    500,
  );
  await store.replace('db-1', 'backup.yaml', 'a');
  expect(parts.join()).toBe('a');
});

it('honours AWS_CA_BUNDLE and HTTPS_PROXY', async () => {
  const authority = certificate('authority', 'root', null);
  const own = certificate('server', 's3.test', authority);
  const { listener, parts } = bucket();
  const port = await listening(createSecureServer({ cert: own.certificate, key: own.key }, listener));
  const proxy = await proxyTo(port, 'http', authority);
  const env = { ...KEYS, AWS_ENDPOINT_URL: 'https://s3.test', HTTPS_PROXY: proxy.url };
  await expect(upload(await open(env))).rejects.toThrow('certificate');
  writeFileSync(join(home, 'ca'), authority.certificate);
  await upload(await open({ ...env, AWS_CA_BUNDLE: join(home, 'ca') }));
  expect(Buffer.concat(parts).equals(data)).toBe(true);
  expect(proxy.destinations).toEqual(['s3.test:443', 's3.test:443']);
});

it('asks a metadata service only when a variable says so', async () => {
  const asked: string[] = [];
  const metadata = await serve(({ url = '', headers }, response) => {
    asked.push(url);
    const AccessKeyId = url === '/pod' ? headers.authorization : 'instance';
    const keys = { AccessKeyId, SecretAccessKey: 's', Token: 't', Expiration: '2099-01-01T00:00:00Z' };
    response.end(url === '/pod' || url.endsWith('/role') ? JSON.stringify(keys) : 'role');
  });
  const { listener, keys } = bucket();
  const use = async (env: Record<string, string | undefined>) => (await open(env)).replace('db-1', 'backup.yaml', 'a');
  vi.stubEnv('AWS_ENDPOINT_URL', await serve(listener));
  vi.stubEnv('AWS_EC2_METADATA_SERVICE_ENDPOINT', metadata);
  await expect(use({ AWS_EC2_METADATA_DISABLED: undefined, AWS_DEFAULTS_MODE: 'auto' })).rejects.toThrow(
    'no credentials found',
  );
  writeFileSync(join(home, 'keys'), '[shop]\naws_access_key_id = profile\naws_secret_access_key = a=/+\n');
  await use({ AWS_SHARED_CREDENTIALS_FILE: join(home, 'keys'), AWS_PROFILE: 'shop' });
  await use(KEYS);
  expect(asked).toEqual([]);
  await use({ AWS_PROFILE: undefined, AWS_ACCESS_KEY_ID: undefined, AWS_EC2_METADATA_DISABLED: 'false' });
  writeFileSync(join(home, 'token'), 'pod');
  await use({
    AWS_EC2_METADATA_DISABLED: undefined,
    AWS_CONTAINER_CREDENTIALS_FULL_URI: `${metadata}/pod`,
    AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE: join(home, 'token'),
  });
  expect([...keys]).toEqual(['profile', 'static', 'instance', 'pod']);
});

it.each([100, data.length])('leaves another backup with the same name alone (%i bytes)', async (bytes) => {
  const { store, requests } = await storeWith(({ headers, method }, response) =>
    method === 'HEAD'
      ? response.writeHead(200, { 'content-length': bytes, 'x-amz-meta-upload': 'other' }).end()
      : headers['if-none-match'] === '*' && refuse(response, 412, 'PreconditionFailed'),
  );
  const draft = await store.begin('db-1');
  await expect(draft.write('data', Readable.from([data.subarray(0, bytes)]))).rejects.toThrow(
    'another backup has this name',
  );
  requests.length = 0;
  await draft.discard();
  expect(requests).toEqual([]);
});

it('writes to a store that has no conditional writes', async () => {
  const { store, parts } = await storeWith(
    ({ headers }, response) => 'if-none-match' in headers && refuse(response, 501, 'NotImplemented'),
  );
  await upload(store);
  expect(Buffer.concat(parts).equals(data)).toBe(true);
});

it('tries a conditional write only once where it is not implemented', async () => {
  const { store, requests } = await storeWith(
    ({ headers }, response) => 'if-none-match' in headers && response.writeHead(501).end(),
  );
  for (const _ of [1, 2]) await upload(store, Readable.from([Buffer.from('ab')]));
  expect([requests.length, pausedMs]).toEqual([3, 0]);
});

it.each([100, data.length])('recognizes its own object after a lost response (%i bytes)', async (bytes) => {
  let attempts = 0;
  const { store, parts } = await storeWith(({ headers, socket }, response) => {
    if (!('if-none-match' in headers)) return false;
    return ++attempts === 1 ? void socket.destroy() : refuse(response, 412, 'PreconditionFailed');
  });
  await upload(store, Readable.from([data.subarray(0, bytes)]));
  expect([attempts, Buffer.concat(parts).length]).toEqual([2, bytes]);
});

it('does not take a truncated listing for a complete one', async () => {
  const { store } = await storeWith((_, response) => response.end('<R><IsTruncated>true</IsTruncated></R>'));
  await expect(store.list('')).rejects.toThrow('truncated');
});

it.each([
  [{ PERDURE_S3_ENCRYPTION: 'AES256' }, 'AES256 undefined'],
  [{ PERDURE_S3_KMS_KEY: 'alias/backups' }, 'aws:kms alias/backups'],
])('satisfies a policy that demands encryption, with %o', async (env, demanded) => {
  const { store } = await storeWith(({ headers, url }, response) => {
    const asked = `${headers['x-amz-server-side-encryption']} ${headers['x-amz-server-side-encryption-aws-kms-key-id']}`;
    // S3 takes these headers only at the start of an upload.
    return (asked === demanded) === url.includes('uploadId') && refuse(response, 403, 'AccessDenied');
  });
  await expect(upload(store)).rejects.toBeInstanceOf(AccessDenied);
  const draft = await (await open(env)).begin('db-1');
  for (const content of [data, data.subarray(0, 1)]) await draft.write('data', Readable.from([content]));
  await draft.upload('data');
  await draft.finish('a');
});

it.each([
  ['https://s3.test', undefined, 'https://s3.test/bucket/p/db-1/data'],
  ['https://s3.test', 'virtual', 'https://bucket.s3.test/p/db-1/data'],
])('addresses the endpoint %s in the style %s', async (AWS_ENDPOINT_URL, PERDURE_S3_ADDRESSING, expected) => {
  const { remote } = await open({ ...KEYS, AWS_ENDPOINT_URL, PERDURE_S3_ADDRESSING });
  const { sign } = await remote.open([{ name: 'db-1', file: 'data' }]);
  expect((await sign({ index: 0, offset: 0, bytes: 1 })).url.split('?')[0]).toBe(expected);
});

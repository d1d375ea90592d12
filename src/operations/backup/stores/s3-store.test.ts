import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import type { AddressInfo } from 'node:net';
import { afterEach, expect, it } from 'vitest';
import { S3Store } from './s3-store.ts';

const servers: ReturnType<typeof createServer>[] = [];
afterEach(() => {
  for (const server of servers.splice(0)) server.close().closeAllConnections();
});

/** A store behind a server that answers as it is told, and what it was asked. */
async function storeWith(answer: (request: IncomingMessage, response: ServerResponse) => void) {
  const asked: string[] = [];
  const server = createServer((request, response) => {
    asked.push(`${request.method} ${request.url} ${request.headers.range ?? ''}`.trim());
    answer(request, response);
  });
  servers.push(server);
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const access = { accessKeyId: 'a', secretAccessKey: 'b' };
  return { asked, endpoint, store: new S3Store('bucket', 'p', { access, region: 'r', endpoint }) };
}

const whole = Buffer.alloc(300_000, 'rows');
const read = async (store: S3Store) => {
  const chunks: Buffer[] = [];
  for await (const chunk of store.read('db-1', 'data')) chunks.push(chunk);
  return Buffer.concat(chunks);
};

it('goes on where a connection broke, with the same object', async () => {
  let etag = '"1"';
  const { asked, store } = await storeWith(({ headers }, response) => {
    const from = Number(/\d+/.exec(headers.range ?? '0')![0]);
    if ((headers['if-match'] ?? etag) !== etag) response.writeHead(412).end('<Code>PreconditionFailed</Code>');
    else if (from > 0) response.writeHead(206, { etag }).end(whole.subarray(from));
    else {
      response.writeHead(200, { etag, 'content-length': whole.length });
      response.write(whole.subarray(0, 100_000), () => setImmediate(() => response.destroy()));
    }
  });
  expect((await read(store)).equals(whole)).toBe(true);
  expect(asked).toEqual(['GET /bucket/p/db-1/data', 'GET /bucket/p/db-1/data bytes=100000-']);
  const reading = store.read('db-1', 'data')[Symbol.asyncIterator]();
  await reading.next();
  etag = '"2"';
  await expect(
    (async () => {
      while (!(await reading.next()).done);
    })(),
  ).rejects.toThrow('PreconditionFailed');
});

it('asks again what a server could not answer, and not what it refused', async () => {
  const answers = [503, 200, 403];
  const { asked, store } = await storeWith((_, response) =>
    response.writeHead(answers.shift()!).end('<Code>AccessDenied</Code><Message>a &amp; b</Message>'),
  );
  await store.replace('db-1', 'backup.yaml', 'a');
  await expect(store.replace('db-1', 'backup.yaml', 'a')).rejects.toThrow(
    's3://bucket/p/db-1/backup.yaml: AccessDenied: a & b',
  );
  expect(asked).toHaveLength(3);
});

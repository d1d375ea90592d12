import { on, once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { type AddressInfo, createServer as createTcpServer, type Server, Socket } from 'node:net';
import { expect, it, onTestFinished, vi } from 'vitest';
import { HttpClient } from './http.ts';
import { PODS } from './resources.ts';
import { ManualClock } from './testing/manual-clock.ts';

async function clientOf(server: Server, scheme: string) {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const clock = new ManualClock();
  const address = `${scheme}://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const client = new HttpClient({ server: address, namespace: 'a' }, { clock });
  onTestFinished(() => {
    client.close();
    server.close();
  });
  return { client, clock };
}

/** A server that the test answers for, request by request. */
async function served() {
  const server = createServer();
  const requests = on(server, 'request');
  const next = async () => {
    const [request, response] = (await requests.next()).value as [IncomingMessage, ServerResponse];
    return { response, query: Object.fromEntries(new URL(request.url ?? '', 'http://a').searchParams) };
  };
  return { ...(await clientOf(server, 'http')), next };
}

async function watching(resourceVersion = '1') {
  const { client, ...rest } = await served();
  const [onEvents, onEnd] = [vi.fn(), vi.fn()];
  onTestFinished(client.watch(PODS, { resourceVersion }, { onEvents, onEnd }));
  const send = async (response: ServerResponse, type: string, version: string): Promise<void> => {
    onEvents.mockClear();
    response.write(`${JSON.stringify({ type, object: { metadata: { resourceVersion: version } } })}\n`);
    await vi.waitFor(() => expect(onEvents).toHaveBeenCalled());
  };
  return { ...rest, send, onEnd };
}

it('ends a silent watch with an error after 45 seconds', async () => {
  const { clock, next, onEnd } = await watching();
  const { response } = await next();
  response.flushHeaders();
  await clock.advance(44_000);
  expect(onEnd).not.toHaveBeenCalled();
  await Promise.all([clock.advance(1000), once(response, 'close')]);
  expect(onEnd.mock.calls).toMatchObject([[{ code: 'ETIMEDOUT' }]]);
});

it('continues a watch from its last event when the server ends it on time', async () => {
  const { clock, next, send, onEnd } = await watching();
  const first = await next();
  expect(first.query).toMatchObject({ resourceVersion: '1', timeoutSeconds: '30' });
  await send(first.response, 'ADDED', '7');
  await clock.advance(30_000);
  first.response.end();
  const second = await next();
  expect(second.query).toMatchObject({ resourceVersion: '7' });
  expect(onEnd).not.toHaveBeenCalled();
  second.response.end();
  await vi.waitFor(() => expect(onEnd.mock.calls).toEqual([[null]]));
});

it('does not resume from an initial event, whose version may be old', async () => {
  const { clock, next, send, onEnd } = await watching('0');
  const { response } = await next();
  await send(response, 'ADDED', '7');
  await clock.advance(300_000);
  response.end();
  await vi.waitFor(() => expect(onEnd.mock.calls).toEqual([[null]]));
});

it('keeps a watch that is still receiving after its time', async () => {
  const { clock, next, send, onEnd } = await watching();
  const { response } = await next();
  for (let i = 2; i < 9; i++) {
    await send(response, 'MODIFIED', String(i));
    await clock.advance(10_000);
  }
  expect(onEnd).not.toHaveBeenCalled();
});

it('ends a watch with an error when a line is no event', async () => {
  const { next, onEnd } = await watching();
  (await next()).response.write('<html>\n');
  await vi.waitFor(() => expect(onEnd.mock.calls).toMatchObject([[{ message: expect.stringContaining('<html>') }]]));
});

it('gives up on a TLS handshake that is never answered, and turns on TCP keep-alive', async () => {
  const keepAlive = vi.spyOn(Socket.prototype, 'setKeepAlive');
  onTestFinished(() => keepAlive.mockRestore());
  const server = createTcpServer((socket) => socket.resume().on('error', () => undefined));
  const { client, clock } = await clientOf(server, 'https');
  const call = expect(client.get(PODS, 'a')).rejects.toThrow('no response within 70 s');
  await once(server, 'connection');
  const exec = expect(client.exec({ namespace: 'a', pod: 'b', container: 'c', command: [] })).rejects.toThrow('45 s');
  await once(server, 'connection');
  await Promise.all([clock.advance(70_000), call, exec]);
  expect(keepAlive).toHaveBeenCalledWith(true, 15_000);
});

it('repeats a read, but no write, on a pooled connection that was dropped', async () => {
  const { client, next } = await served();
  const answered = async (call: Promise<unknown>) => {
    (await next()).response.end('{}');
    return call;
  };
  await answered(client.get(PODS, 'a'));
  const read = client.get(PODS, 'a');
  (await next()).response.destroy();
  expect(await answered(read)).toEqual({});
  const write = client.create(PODS, {});
  (await next()).response.destroy();
  await expect(write).rejects.toMatchObject({ code: 'ECONNRESET' });
});

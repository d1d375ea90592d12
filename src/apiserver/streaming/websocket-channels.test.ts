import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { WebSocket } from 'ws';
import { ManualClock } from '../../client/testing/manual-clock.ts';
import { acceptWebSocket, pingWhilePaused } from './websocket.ts';
import { ChannelSocket } from './websocket-channels.ts';

async function connected() {
  const server = createServer();
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const client = new WebSocket(`ws://127.0.0.1:${(server.address() as AddressInfo).port}`);
  const [request, socket, head] = await once(server, 'upgrade');
  const ws = acceptWebSocket(request, socket, head, '');
  await once(client, 'open');
  onTestFinished(() => {
    client.terminate();
    ws.terminate();
    server.close();
  });
  return { client, ws };
}

it('stays paused while any of its sources is full', async () => {
  const { ws } = await connected();
  const socket = new ChannelSocket(ws, '');
  const [slow, fast] = [socket.source(), socket.source()];
  for (const source of [slow, fast]) source.feed(Buffer.alloc(1 << 20));
  fast.read();
  expect(ws.isPaused).toBe(true);
  await once(slow.destroy(), 'close');
  expect(ws.isPaused).toBe(false);
});

it('pings while it is paused, and so notices that the client has gone', async () => {
  const { client, ws } = await connected();
  const clock = new ManualClock();
  pingWhilePaused(ws, clock);
  ws.pause();
  await Promise.all([once(client, 'ping'), clock.advance(5000)]);
  client.terminate();
  await expect.poll(() => clock.advance(5000).then(() => ws.readyState)).toBe(WebSocket.CLOSED);
});

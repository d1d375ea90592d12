import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { ManualClock } from '../../client/testing/manual-clock.ts';
import { SpdyConnection } from './spdy/connection.ts';
import { spdyChannels } from './spdy-channels.ts';

it('gives a client that has stopped reading ten minutes to close', async () => {
  const server = createServer();
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const socket = connect((server.address() as AddressInfo).port, '127.0.0.1');
  onTestFinished(() => {
    socket.destroy();
    server.close();
  });
  const [accepted] = (await once(server, 'connection')) as [Socket];
  const clock = new ManualClock();
  const options = { stdin: false, stdout: true, stderr: false, tty: false };
  const opening = spdyChannels(accepted, 'v4.channel.k8s.io', options, clock);
  const client = new SpdyConnection(socket, { role: 'client' });
  for (const streamType of ['error', 'stdout']) client.openStream({ streamType });
  (await opening).finish({ kind: 'success' });
  await clock.advance(599_000);
  expect(accepted.destroyed).toBe(false);
  await clock.advance(1000);
  expect(accepted.destroyed).toBe(true);
});

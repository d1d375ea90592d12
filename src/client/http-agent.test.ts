import { once } from 'node:events';
import { createServer, get } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { createEnvironmentAgent } from './http-agent.ts';

it('closes the connections to the proxy when the environment agent is destroyed', async () => {
  const proxy = createServer().listen(0, '127.0.0.1');
  onTestFinished(() => proxy.close().closeAllConnections());
  await once(proxy, 'listening');
  const { port } = proxy.address() as AddressInfo;
  const agent = createEnvironmentAgent({ secure: false }, { HTTP_PROXY: `http://127.0.0.1:${port}` });
  const request = get('http://store.invalid/', { agent }).on('error', () => {});
  await once(proxy, 'request');
  agent.destroy();
  expect(request.socket?.destroyed).toBe(true);
});

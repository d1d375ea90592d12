import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it } from 'vitest';
import { DATA_DIRECTORY_PATH, followEtcd, linkToEtcd } from './etcd-link.ts';

/** Answers as etcd does; `asked` resolves with the first question. */
async function etcd(port = 0): Promise<{ url: string; port: number; asked: Promise<void>; stop(): void }> {
  let server: Server;
  const asked = new Promise<void>((resolve) => {
    server = createServer((request, response) => {
      if (request.url === DATA_DIRECTORY_PATH) response.write('/data');
      else response.writeHead(404).end();
      resolve();
    });
  });
  await new Promise<void>((resolve) => server.listen(port, '127.0.0.1', resolve));
  const own = (server!.address() as AddressInfo).port;
  const stop = (): void => {
    server.close();
    server.closeAllConnections();
  };
  return { url: `http://127.0.0.1:${own}`, port: own, asked, stop };
}

it('follows etcd over a restart, and says so when it is gone for good', async () => {
  const first = await etcd();
  const link = await linkToEtcd(first.url);
  expect(link.directory).toBe('/data');
  const following = followEtcd(first.url, link, 1000);
  const judged = expect(following).rejects.toThrow(/^--etcd-servers=http.*ECONNREFUSED/);
  first.stop();
  const second = await etcd(first.port);
  await second.asked;
  second.stop();
  await judged;
});

it('refuses an etcd of somebody else', async () => {
  const other = createServer((_, response) => void response.writeHead(404).end());
  await new Promise<void>((resolve) => other.listen(0, '127.0.0.1', resolve));
  const url = `http://127.0.0.1:${(other.address() as AddressInfo).port}`;
  await expect(linkToEtcd(url)).rejects.toThrow('is not the etcd from the "perdure envtest" directory');
  other.close();
});

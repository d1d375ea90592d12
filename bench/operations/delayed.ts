import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';

/** A TCP window of this size allows about 270 MB/s at 30 ms. */
const WINDOW_BYTES = 4 * 1024 * 1024;

function relay(from: Socket, to: Socket, delayMs: number): void {
  let pendingBytes = 0;
  from.on('data', (chunk: Buffer) => {
    pendingBytes += chunk.length;
    if (pendingBytes > WINDOW_BYTES) from.pause();
    const delivered = (): void => {
      pendingBytes -= chunk.length;
      if (pendingBytes <= WINDOW_BYTES) from.resume();
    };
    setTimeout(() => to.write(chunk, delivered), delayMs);
  });
  from.on('close', () => setTimeout(() => to.end(), delayMs));
  from.on('error', () => to.destroy());
}

/** Returns an address on `host` that leads to `endpoint`, with this round-trip time. */
export async function delayed(endpoint: string, host: string, roundTripMs: number): Promise<string> {
  const { protocol, hostname, port } = new URL(endpoint);
  const server = createServer({ noDelay: true }, (client) => {
    const upstream = connect({ host: hostname, port: Number(port), noDelay: true });
    relay(client, upstream, roundTripMs / 2);
    relay(upstream, client, roundTripMs / 2);
  });
  await once(server.listen(0, host).unref(), 'listening');
  return `${protocol}//${host}:${(server.address() as AddressInfo).port}`;
}

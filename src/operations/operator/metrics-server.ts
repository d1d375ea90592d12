import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { METRICS_TYPE, MetricsText } from '../../base/prometheus.ts';
import { OperationError } from '../base/context.ts';

/** Serves `/metrics` over plain HTTP. Returns the function that stops it. */
export async function serveMetrics(
  port: number,
  write: (text: MetricsText) => void,
  log: (line: string) => void,
): Promise<() => void> {
  const server = createServer(({ url = '' }, response) => {
    if (url.split('?')[0] !== '/metrics') return void response.writeHead(404).end();
    const text = new MetricsText();
    write(text);
    response.writeHead(200, { 'content-type': METRICS_TYPE }).end(text.text);
  });
  await once(server.listen(port), 'listening').catch(({ message }: Error) => {
    throw new OperationError(`cannot serve metrics on port ${port}: ${message}`);
  });
  log(`serving metrics on port ${(server.address() as AddressInfo).port}`);
  return () => server.close().closeAllConnections();
}

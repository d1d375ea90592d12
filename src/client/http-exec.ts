import { Writable } from 'node:stream';
import { systemClock } from '../base/clock.ts';
import type { ExecRequest, ExecStreams } from './exec.ts';
import { HttpClient } from './http.ts';
import type { Connection } from './kubeconfig.ts';

const MAX_OUTPUT_BYTES = 1024 * 1024;

/**
 * What a command prints that is run in a container.
 * @throws Error with the message of the command or the server, also when the time is over
 */
export async function execIn(connection: Connection, request: ExecRequest, timeoutMs: number): Promise<string> {
  const chunks: Buffer[] = [];
  let size = 0;
  const stop = new AbortController();
  const output = new Writable({
    write(chunk: Buffer, _encoding, done) {
      size += chunk.length;
      if (size > MAX_OUTPUT_BYTES) stop.abort(new Error('the answer is too long'));
      else chunks.push(chunk);
      done();
    },
  });
  const timer = systemClock.setTimer(timeoutMs, () => stop.abort(new Error(`no answer within ${timeoutMs / 1000} s`)));
  await streamIn(connection, request, { output, signal: stop.signal }).finally(() => timer.cancel());
  return Buffer.concat(chunks).toString('utf8');
}

/** `HttpClient.exec` for a caller that has only a connection. */
export function streamIn(connection: Connection, request: ExecRequest, streams: ExecStreams): Promise<void> {
  const client = new HttpClient(connection);
  return client.exec(request, streams).finally(() => client.close());
}

import { Writable } from 'node:stream';
import { type Clock, sleep } from '../../base/clock.ts';
import type { Client } from '../../client/client.ts';
import type { PodExec } from '../../client/exec.ts';
import { PODS } from '../../client/resources.ts';
import { MemberTimeout, type MemberTransport } from './query.ts';

const QUERY_TIMEOUT_MS = 5000;
const PAUSE_MS = 100;
const MAX_RESPONSE_BYTES = 1024 * 1024;

/** Uses `pods/proxy` and `pods/exec`, so it works wherever the API server is reachable. */
export function memberTransport(
  client: Client & PodExec,
  clock: Clock,
  queryTimeoutMs = QUERY_TIMEOUT_MS,
): MemberTransport {
  return {
    pause: () => sleep(clock, PAUSE_MS),
    async http({ metadata }, port, path, post, timeoutMs = queryTimeoutMs) {
      const target = { ...PODS, namespace: metadata.namespace ?? '' };
      const name = `${metadata.name}:${port}`;
      const subresource = `proxy/${path.replace(/^\/+/, '')}`;
      return within(
        post === undefined ? client.get(target, name, subresource) : client.createSub(target, name, subresource, post),
        clock,
        timeoutMs,
      );
    },
    async exec({ metadata }, container, command, timeoutMs = queryTimeoutMs) {
      const { namespace = '', name: pod = '' } = metadata;
      const chunks: Buffer[] = [];
      let bytes = 0;
      const output = new Writable({
        write(chunk: Buffer, _encoding, done) {
          bytes += chunk.length;
          chunks.push(chunk);
          done(bytes > MAX_RESPONSE_BYTES ? new Error('the response is larger than 1 MiB') : null);
        },
      });
      const ended = new AbortController();
      const running = client.exec({ namespace, pod, container, command }, { output, signal: ended.signal });
      await within(running, clock, timeoutMs).finally(() => ended.abort());
      return Buffer.concat(chunks).toString('utf8');
    },
  };
}

function within<T>(answer: Promise<T>, clock: Clock, ms: number): Promise<T> {
  return new Promise((resolve, reject) => {
    const late = () => reject(new MemberTimeout(`no response within ${ms / 1000} s`));
    const timer = clock.setTimer(ms, late);
    answer.then(resolve, reject).finally(() => timer.cancel());
  });
}

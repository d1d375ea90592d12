import { Writable } from 'node:stream';
import { type Clock, sleep } from '../../base/clock.ts';
import type { Client } from '../../client/client.ts';
import type { PodExec } from '../../client/exec.ts';
import { PODS } from '../../client/resources.ts';
import { type MemberTransport, NoAnswer } from './query.ts';

/** A member that takes longer is as good as silent. */
const ANSWER_WITHIN_MS = 5000;
const PAUSE_MS = 100;
const MAX_ANSWER_BYTES = 1024 * 1024;

/** Over `pods/proxy` and `pods/exec`: what may reach the API server may reach the members. */
export function memberTransport(
  client: Client & PodExec,
  clock: Clock,
  answerWithinMs = ANSWER_WITHIN_MS,
): MemberTransport {
  return {
    pause: () => sleep(clock, PAUSE_MS),
    async http({ metadata }, port, path, post, withinMs = answerWithinMs) {
      const target = { ...PODS, namespace: metadata.namespace ?? '' };
      const name = `${metadata.name}:${port}`;
      const subresource = `proxy/${path.replace(/^\/+/, '')}`;
      return within(
        post === undefined ? client.get(target, name, subresource) : client.createSub(target, name, subresource, post),
        clock,
        withinMs,
      );
    },
    async exec({ metadata }, container, command, withinMs = answerWithinMs) {
      const { namespace = '', name: pod = '' } = metadata;
      const chunks: Buffer[] = [];
      let bytes = 0;
      const output = new Writable({
        write(chunk: Buffer, _encoding, done) {
          bytes += chunk.length;
          chunks.push(chunk);
          done(bytes > MAX_ANSWER_BYTES ? new Error('the answer is too long') : null);
        },
      });
      const ended = new AbortController();
      const running = client.exec({ namespace, pod, container, command }, { output, signal: ended.signal });
      await within(running, clock, withinMs).finally(() => ended.abort());
      return Buffer.concat(chunks).toString('utf8');
    },
  };
}

function within<T>(answer: Promise<T>, clock: Clock, ms: number): Promise<T> {
  return new Promise((resolve, reject) => {
    const late = () => reject(new NoAnswer(`no answer within ${ms / 1000} s`));
    const timer = clock.setTimer(ms, late);
    answer.then(resolve, reject).finally(() => timer.cancel());
  });
}

// Tells the command how far a transfer has got, and what holds it up.
import { type Flow, HELD_BY, observeFlow } from '../../../../base/stream-flow.ts';
import { failureBeingRetried } from './requests.ts';

const REPORT_MS = 1000;

export type Observe = (content: AsyncIterable<Buffer>) => AsyncIterable<Buffer>;

/** Reports on the one stream that `work` observes. Each report has the bytes since the previous one. */
export async function withReports<T>(
  send: (flow: Flow) => Promise<unknown>,
  work: (observe: Observe) => Promise<T>,
): Promise<T> {
  let flow: Flow = { bytes: 0 };
  let reportedBytes = 0;
  const report = (heldBy?: string): void => {
    send({ bytes: flow.bytes - reportedBytes, ...(heldBy && { heldBy }) }).catch(() => {});
    reportedBytes = flow.bytes;
  };
  const timer = setInterval(() => {
    const failure = failureBeingRetried();
    if (failure !== undefined) report(`a request is being repeated after "${failure}"`);
    // The last parts are still on their way when the stream has ended.
    else if (flow.bytes > 0) report(flow.heldBy ?? HELD_BY.destination);
  }, REPORT_MS);
  const keep = (latest: Flow): void => {
    flow = latest;
  };
  try {
    return await work((content) => observeFlow(content, keep));
  } finally {
    clearInterval(timer);
    report();
  }
}

// Tells the command how far a transfer has got, and what holds it up.
import { type Flow, HELD_BY, observeFlow } from '../../../../base/stream-flow.ts';

const REPORT_MS = 1000;

export type Observe = (content: AsyncIterable<Buffer>) => AsyncIterable<Buffer>;

/** Reports on the one stream that `work` observes. Each report has the bytes since the previous one. */
export async function withReports<T>(
  send: (flow: Flow) => Promise<unknown>,
  failureBeingRetried: () => Promise<string | undefined>,
  work: (observe: Observe) => Promise<T>,
): Promise<T> {
  let flow: Flow = { bytes: 0 };
  let reportedBytes = 0;
  const report = (heldBy?: string): void => {
    send({ bytes: flow.bytes - reportedBytes, ...(heldBy && { heldBy }) }).catch(() => {});
    reportedBytes = flow.bytes;
  };
  let hasEnded = false;
  const timer = setInterval(async () => {
    const failure = await failureBeingRetried();
    if (hasEnded) return;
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
    hasEnded = true;
    clearInterval(timer);
    report();
  }
}

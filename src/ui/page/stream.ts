import { useEffect, useState } from 'preact/hooks';
import { type Frame, HEARTBEAT_MS, patched } from '../protocol.ts';
import { Refusal, request } from './session.ts';

const RETRY_MS = 1000;
const SILENCE_MS = 3 * HEARTBEAT_MS;
/** A browser opens at most six connections to one server, for all its windows. Two stay free for other requests. */
const MAX_STREAMS = 4;

export interface Stream {
  /** The path of the page whose data `frame` holds. */
  readonly page?: string;
  readonly frame?: Frame | undefined;
  /** When the server was last heard from. */
  readonly heardMs?: number;
  /** Set while the server cannot be reached. */
  readonly isCut?: boolean;
  readonly refusal?: Refusal;
}

async function read(address: string, signal: AbortSignal, onFrame: (frame: Frame) => void): Promise<void> {
  const silent = new AbortController();
  let timer = setTimeout(() => silent.abort(), SILENCE_MS);
  try {
    const response = await request(address, AbortSignal.any([signal, silent.signal]));
    const reader = response.body!.pipeThrough(new TextDecoderStream()).getReader();
    let [frame, rest] = [{}, ''];
    for (let chunk = await reader.read(); !chunk.done; chunk = await reader.read()) {
      clearTimeout(timer);
      timer = setTimeout(() => silent.abort(), SILENCE_MS);
      const lines = (rest + chunk.value).split('\n');
      rest = lines.pop()!;
      for (const line of lines) frame = patched(frame, JSON.parse(line));
      if (lines.length > 0) onFrame(frame as Frame);
    }
  } finally {
    clearTimeout(timer);
  }
}

/** Reads until the stream breaks. If the other windows have all streams, it reads one frame, and returns true. */
async function readOrPoll(address: string, signal: AbortSignal, onFrame: (frame: Frame) => void): Promise<boolean> {
  for (let slot = 0; slot < MAX_STREAMS; slot++) {
    const hasStreamed = await navigator.locks.request(`stream-${slot}`, { ifAvailable: true }, async (lock) => {
      if (lock !== null) await read(address, signal, onFrame);
      return lock !== null;
    });
    if (hasStreamed) return false;
  }
  const received = new AbortController();
  await read(address, AbortSignal.any([signal, received.signal]), (frame) => {
    onFrame(frame);
    received.abort();
  }).catch((error: unknown) => {
    if (!received.signal.aborted) throw error;
  });
  return received.signal.aborted;
}

/**
 * Subscribes to a view's updates, and reconnects if the stream breaks. While the browser tab is hidden, the stream is
 * closed, so the server makes no queries for it.
 */
export function useStream(address: string, page: string): Stream {
  const [stream, setStream] = useState<Stream>({});
  const [isHidden, setHidden] = useState(document.hidden);
  useEffect(() => {
    const stop = new AbortController();
    document.addEventListener('visibilitychange', () => setHidden(document.hidden), stop);
    return () => stop.abort();
  }, []);
  useEffect(() => {
    const stop = new AbortController();
    const { signal } = stop;
    const follow = async (): Promise<void> => {
      const onFrame = (frame: Frame) => signal.aborted || setStream({ page, frame, heardMs: Date.now() });
      const outcome = await readOrPoll(address, signal, onFrame).catch((failure: unknown) => failure);
      if (signal.aborted) return;
      if (outcome instanceof Refusal) return setStream(({ frame }) => ({ frame, refusal: outcome }));
      const hasPolled = outcome === true;
      if (!hasPolled) setStream((before) => ({ ...before, isCut: true }));
      setTimeout(() => signal.aborted || follow(), RETRY_MS);
    };
    if (!isHidden) void follow();
    return () => stop.abort();
  }, [address, page, isHidden]);
  return stream;
}

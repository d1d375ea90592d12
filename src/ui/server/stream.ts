import type { ServerResponse } from 'node:http';
import type { JsonRecord } from '../../base/json.ts';
import { printableJson } from '../../report/document.ts';
import { type Frame, HEARTBEAT_MS, patchBetween } from '../protocol.ts';

const MIN_INTERVAL_MS = 250;
const BYTES_PER_MS = 50;
/**
 * The pause after computing a view, as a multiple of the time that the computation took. With 4, a slow view uses at
 * most a fifth of the process's time.
 */
const REST_PER_WORK = 4;
const LOADING_INTERVAL_MS = 50;
const MAX_INTERVAL_MS = 30_000;

/**
 * Sends the changes of a view until the response is closed. The stream is limited to four updates per second and, on
 * average, 50 kB per second.
 */
export function streamView(response: ServerResponse, frameNow: () => Frame): void {
  let [sent, sentText]: [JsonRecord, string] = [{}, ''];
  let wroteMs = 0;
  let timer: NodeJS.Timeout;
  const write = (line: string): void => {
    wroteMs = performance.now();
    response.write(`${line}\n`);
  };
  const send = (): void => {
    // If the browser tab has stopped reading, wait until it resumes before sending more.
    if (response.writableNeedDrain) {
      response.once('drain', send);
      return;
    }
    const startMs = performance.now();
    const frame = frameNow();
    const text = printableJson(frame);
    let bytes = 0;
    if (text !== sentText) {
      const next = JSON.parse(text);
      const line = JSON.stringify(patchBetween(sent, next));
      [sent, sentText, bytes] = [next, text, Buffer.byteLength(line)];
      write(line);
    }
    const isLoading =
      frame.data === undefined && frame.error === undefined && frame.status.connection !== 'disconnected';
    const restMs = Math.max((performance.now() - startMs) * REST_PER_WORK, bytes / BYTES_PER_MS);
    const leastMs = isLoading && bytes === 0 ? LOADING_INTERVAL_MS : MIN_INTERVAL_MS;
    timer = setTimeout(send, Math.min(Math.max(leastMs, restMs), MAX_INTERVAL_MS));
  };
  const heartbeat = setInterval(() => {
    if (performance.now() - wroteMs >= HEARTBEAT_MS / 2 && !response.writableNeedDrain) write('{}');
  }, HEARTBEAT_MS);
  response.on('close', () => {
    clearTimeout(timer);
    clearInterval(heartbeat);
  });
  send();
}

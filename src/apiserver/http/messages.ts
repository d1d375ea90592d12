import { negotiate } from '../streaming/protocols.ts';
import type { Messages } from './exchange.ts';

const NEWLINE = 0x0a;

/** Sends a JSON watch over a WebSocket, one text message per event. Selects the client's first subprotocol. */
export const JSON_EVENTS: Messages = {
  binary: false,
  greeting: false,
  choose: ([first = '']) => first,
  *split(chunk) {
    for (let at = 0; at < chunk.length; ) {
      const end = chunk.indexOf(NEWLINE, at) + 1 || chunk.length;
      yield chunk.subarray(at, end);
      at = end;
    }
  },
};

/**
 * Sends a protobuf watch over a WebSocket, one binary message per event. The length prefix that separates events over
 * plain HTTP is removed.
 */
export const PROTOBUF_EVENTS: Messages = {
  ...JSON_EVENTS,
  binary: true,
  *split(chunk) {
    for (let at = 0; at < chunk.length; ) {
      const start = at + 4;
      at = start + chunk.readUInt32BE(at);
      yield chunk.subarray(start, at);
    }
  },
};

const BASE64 = 'base64.binary.k8s.io';

/**
 * Sends container logs over a WebSocket. The first message is empty, and the rest carry raw bytes or base64 text,
 * depending on the subprotocol (upstream: wsstream.Reader).
 */
export const LOG_BYTES: Messages = {
  binary: true,
  greeting: true,
  choose: (requested) => negotiate(requested, ['binary.k8s.io', BASE64]),
  split: (chunk, protocol) => [protocol === BASE64 ? chunk.toString('base64') : chunk],
};

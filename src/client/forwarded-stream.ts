// One TCP connection to a pod's port, over the WebSocket form of `pods/portforward`.
// Public types must not import this file, because users do not have the types of `ws`.
import { Duplex } from 'node:stream';
import type { WebSocket } from 'ws';

export const PORT_FORWARD_PROTOCOLS = ['v4.channel.k8s.io'];
const [DATA, ERROR] = [0, 1];

/** For short exchanges: what the pod sends is buffered without a limit. */
export function forwardedStream(socket: WebSocket): Duplex {
  const opened = new Promise<void>((resolve) => socket.once('open', () => resolve()));
  const stream = new Duplex({
    read() {},
    write(chunk: Buffer, _encoding, done) {
      void opened.then(() => socket.send(Buffer.concat([Buffer.of(DATA), chunk]), done));
    },
    destroy(error, done) {
      socket.terminate();
      done(error);
    },
  });
  const begun = new Set<number>();
  socket.on('message', (message: Buffer) => {
    const channel = message[0]!;
    // The first two bytes on each channel repeat the port.
    const payload = message.subarray(begun.has(channel) ? 1 : 3);
    begun.add(channel);
    if (payload.length === 0) return;
    if (channel === ERROR) stream.destroy(new Error(payload.toString()));
    else stream.push(payload);
  });
  socket.on('error', (error) => stream.destroy(error));
  socket.on('close', () => stream.push(null));
  return stream;
}

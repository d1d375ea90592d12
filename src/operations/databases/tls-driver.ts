// How to see the certificate that a database presents, and how to make it load a renewed one.
import type { Duplex } from 'node:stream';
import type { Peer, Session } from './driver.ts';

export interface TlsDriver {
  readonly port: number;
  /** Takes a new connection to the point where the TLS handshake begins. Default: it begins at once. */
  negotiate?(socket: Duplex): Promise<void>;
  /** Makes the server read its certificate and key again, without dropping a client. */
  reload?(session: Session, member: Peer): Promise<unknown>;
  /** The error with which `reload` refuses to put an edit of the configuration into effect. */
  readonly stagedEdit?: RegExp;
}

/** Reads exactly this many bytes. */
export async function readBytes(socket: Duplex, count: number): Promise<Buffer> {
  for (;;) {
    const bytes: Buffer | null = socket.read(count);
    if (bytes?.length === count) return bytes;
    if (bytes !== null || socket.destroyed || socket.readableEnded) throw new Error('the server closed the connection');
    await new Promise<void>((resolve) => {
      const wake = (): void => {
        socket.off('readable', wake).off('close', wake).off('end', wake);
        resolve();
      };
      socket.on('readable', wake).on('close', wake).on('end', wake);
    });
  }
}

import type { X509Certificate } from 'node:crypto';
import type { Duplex } from 'node:stream';
import { connect } from 'node:tls';
import type { Clock } from '../../../base/clock.ts';
import type { TlsDriver } from '../../databases/tls-driver.ts';

const TIMEOUT_MS = 10_000;

/** Returns the certificate that the server presents. It is only compared, so it is not verified, and nothing is sent. */
export async function servedCertificate(socket: Duplex, driver: TlsDriver, clock: Clock): Promise<X509Certificate> {
  const timer = clock.setTimer(TIMEOUT_MS, () => socket.destroy(new Error('the TLS handshake timed out')));
  const failed = new Promise<never>((_, reject) => socket.on('error', reject));
  const shakeHands = async (): Promise<X509Certificate> => {
    await driver.negotiate?.(socket);
    return new Promise((resolve, reject) => {
      const secure = connect({ socket, rejectUnauthorized: false });
      secure.once('secureConnect', () => {
        const certificate = secure.getPeerX509Certificate();
        // Close the session properly, or the server logs an error.
        secure.end(() => (certificate ? resolve(certificate) : reject(new Error('the server has no certificate'))));
        if (certificate) secure.once('error', () => resolve(certificate));
      });
      secure.on('error', (error) => queueMicrotask(() => reject(error)));
    });
  };
  try {
    return await Promise.race([shakeHands(), failed]);
  } finally {
    timer.cancel();
    socket.destroy();
  }
}

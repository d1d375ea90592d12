import { randomBytes } from 'node:crypto';
import { type Identity, issue, type KeyPair } from '../../../src/cluster/pki/certificate.ts';

const sign = (identity: Omit<Identity, 'days'>, issuer: KeyPair | null): KeyPair =>
  issue({ ...identity, days: 7 }, issuer, { nowMs: Date.now(), serial: randomBytes(16) });

/** A CA that no host trusts. */
export class PrivateCa {
  readonly #own = sign({ commonName: 'a private CA', use: 'authority' }, null);
  /** In PEM format. */
  readonly certificate = this.#own.certificate;

  /** A key and a certificate for a server with these DNS names or IP addresses. */
  certify = (...names: string[]): KeyPair => sign({ commonName: names[0], names, use: 'server' }, this.#own);
}

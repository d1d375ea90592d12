import { randomBytes, X509Certificate } from 'node:crypto';
import { isIP } from 'node:net';
import type { Clock } from '../../base/clock.ts';
import type { Client } from '../../client/client.ts';
import { SECRETS } from '../../client/resources.ts';
import { issue } from '../../cluster/pki/certificate.ts';
import type { KubeObject } from '../../schema/object.ts';
import { isStatus } from '../../schema/status.ts';
import { OperationError } from '../base/context.ts';
import { WEBHOOK } from './configuration.ts';

export const SECRET = 'perdure-operator-webhook';
const AUTHORITY = 'perdure-operator-ca';
const DAYS = 365;
const RENEW_BEFORE_MS = 30 * 86_400_000;

/**
 * The webhook's certificates and private keys, as base64-encoded PEM like in the Secret. All operator replicas share
 * these keys, because the Service may route a request to any replica.
 */
type Keys = Readonly<Partial<Record<'ca.crt' | 'ca.key' | 'tls.crt' | 'tls.key', string>>>;

export interface KeysOptions {
  readonly client: Client;
  readonly clock: Clock;
  /** The namespace of the Secret. */
  readonly namespace: string;
  readonly log: (text: string) => void;
}

export const decoded = (text = ''): string => Buffer.from(text, 'base64').toString();
const encoded = (text: string): string => Buffer.from(text).toString('base64');

function certificateOf(keys: Keys): X509Certificate | null {
  try {
    return keys['tls.crt'] ? new X509Certificate(decoded(keys['tls.crt'])) : null;
  } catch {
    throw new OperationError(`tls.crt in Secret ${SECRET} is not a certificate. Replace it, or delete the Secret`);
  }
}

const serves = (certificate: X509Certificate, hosts: readonly string[], untilMs: number): boolean =>
  Date.parse(certificate.validTo) > untilMs &&
  hosts.every((host) => (isIP(host) === 0 ? certificate.checkHost(host) : certificate.checkIP(host)) !== undefined);

/**
 * Issues new CA and serving certificates, reusing the CA's private key. The old and new CA certificates are therefore
 * interchangeable, so an API server that has cached the old one keeps working.
 */
function renewed(old: Keys, hosts: readonly string[], nowMs: number): Keys {
  const around = () => ({ nowMs, serial: randomBytes(16) });
  const kept = decoded(old['ca.key']) || undefined;
  const authority = issue({ commonName: AUTHORITY, use: 'authority', days: DAYS }, null, around(), kept);
  const serving = issue({ commonName: WEBHOOK, names: hosts, use: 'server', days: DAYS }, authority, around());
  return {
    'ca.crt': encoded(authority.certificate),
    'ca.key': encoded(authority.key),
    'tls.crt': encoded(serving.certificate),
    'tls.key': encoded(serving.key),
  };
}

/** The keys in the Secret, issued or renewed if necessary. If several replicas race, one write wins. */
export async function sharedKeys(
  { client, clock, namespace, log }: KeysOptions,
  hosts: readonly string[],
): Promise<Keys> {
  const target = { ...SECRETS, namespace };
  for (;;) {
    const secret = await client.get<KubeObject>(target, SECRET).catch((error: unknown) => {
      if (isStatus(error, 'NotFound')) return null;
      throw error;
    });
    const found: Keys = secret?.data ?? {};
    const certificate = certificateOf(found);
    // Do not renew a certificate that the user supplied.
    if (certificate !== null && certificate.issuer !== `CN=${AUTHORITY}`) {
      if (serves(certificate, hosts, clock.now())) return found;
      throw new OperationError(
        `the certificate in Secret ${SECRET} has expired or is not valid for ${hosts.join(', ')}. Replace it, or delete the Secret`,
      );
    }
    if (certificate !== null && serves(certificate, hosts, clock.now() + RENEW_BEFORE_MS)) return found;
    const data = renewed(found, hosts, clock.now());
    try {
      if (secret === null) {
        const fresh = { apiVersion: 'v1', kind: 'Secret', metadata: { name: SECRET }, type: 'kubernetes.io/tls', data };
        await client.create(target, fresh);
      } else await client.update(target, { ...secret, data });
      log(`issued a certificate for ${hosts.join(', ')}`);
      return data;
    } catch (error) {
      if (!isStatus(error, 'Conflict') && !isStatus(error, 'AlreadyExists')) throw error;
    }
  }
}

import type { ProxyIdentity } from '../apiserver/aggregation/backend.ts';
import { issue, type Surroundings } from './pki/certificate.ts';

const DAYS = 3650;

/**
 * Creates the front-proxy CA and client certificate. The API server presents the certificate when it proxies a user's
 * request to an extension API server. The CA signs nothing else and its key is discarded, so no other client can
 * impersonate users.
 */
export function frontProxy(around: () => Surroundings): ProxyIdentity {
  const authority = issue({ commonName: 'front-proxy-ca', use: 'authority', days: DAYS }, null, around());
  const client = issue({ commonName: 'front-proxy-client', use: 'client', days: DAYS }, authority, around());
  return { authority: authority.certificate, certificate: client.certificate, key: client.key };
}

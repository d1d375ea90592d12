import type { ProxyIdentity } from '../apiserver/aggregation/backend.ts';
import { parsedObject } from '../base/json.ts';
import type { Random } from '../base/random.ts';
import type { DataDirectory } from './data-directory.ts';
import { frontProxy } from './front-proxy.ts';
import { identifiesKey, issue, type KeyPair, type Surroundings, signingKey } from './pki/certificate.ts';

const FILE = 'credentials.json';
const TEN_YEARS_DAYS = 3650;
const RENEW_BEFORE_MS = 30 * 86_400_000;

/** A cluster's keys and certificates (PEM) and its tokens. Generated once and kept in the data directory. */
export interface Credentials {
  readonly authority: KeyPair;
  readonly serving: KeyPair;
  readonly administrator: KeyPair;
  readonly administratorToken: string;
  readonly serviceAccounts: { readonly privateKey: string; readonly publicKey: string };
  /** Missing from the file of an earlier release. */
  readonly frontProxy?: ProxyIdentity;
  /** The hosts that the serving certificate covers. */
  readonly hosts: readonly string[];
  readonly madeAtMs: number;
}

/** Returns the time and a new random serial number for each certificate. */
type Around = () => Surroundings;

const certifyAuthority = (around: Around, key?: string): KeyPair =>
  issue({ commonName: 'perdure-ca', use: 'authority', days: TEN_YEARS_DAYS }, null, around(), key);

/** Issues the certificates that the CA signs: a serving certificate for these hosts, and an administrator's. Renews the front proxy's too. */
function certifyAll(
  authority: KeyPair,
  hosts: readonly string[],
  around: Around,
): Pick<Credentials, 'authority' | 'serving' | 'administrator' | 'frontProxy' | 'hosts'> {
  const days = TEN_YEARS_DAYS;
  const administrator = {
    commonName: 'kubernetes-admin',
    organizations: ['system:masters'],
    use: 'client',
    days,
  } as const;
  return {
    authority,
    serving: issue({ commonName: 'kube-apiserver', names: hosts, use: 'server', days }, authority, around()),
    administrator: issue(administrator, authority, around()),
    frontProxy: frontProxy(around),
    hosts,
  };
}

/**
 * Reads the stored credentials. Returns null if the file is missing or was emptied by a power failure. In both cases,
 * generating new credentials overwrites nothing of value.
 */
function read(directory: DataDirectory): Credentials | null {
  const text = directory.read(FILE);
  if (text === null || text.replaceAll('\0', '').trim() === '') return null;
  const found = parsedObject<Credentials>(text);
  if (found?.authority !== undefined && found.serving !== undefined && found.serviceAccounts !== undefined)
    return found as Credentials;
  throw new Error(
    `${directory.file(FILE)} is corrupt. It holds the keys of this cluster: restore it from a backup, or delete it so that "perdure up" generates new keys. Objects and volumes are kept, but copied kubeconfigs and tokens stop working.`,
  );
}

/**
 * Reads the credentials from the data directory, or generates them if they are missing. Stored certificates are
 * reissued when needed:
 * - the leaf certificates, if `addresses` has a new entry;
 * - all certificates, if the CA certificate expires soon or lacks the subject key identifier that strict clients
 *   require. The CA keeps its key and name, so existing copies of the kubeconfig keep working.
 */
export function credentials(
  directory: DataDirectory,
  random: Random,
  nowMs: number,
  addresses: readonly string[],
): Credentials {
  const hosts = [
    ...new Set([
      '127.0.0.1',
      'localhost',
      'kubernetes',
      'kubernetes.default',
      'kubernetes.default.svc',
      'kubernetes.default.svc.cluster.local',
      ...addresses,
    ]),
  ];
  const around: Around = () => ({ nowMs, serial: random.bytes(16) });
  const keep = (creds: Credentials): Credentials => {
    directory.write(FILE, JSON.stringify(creds));
    return creds;
  };
  const kept = read(directory);
  if (kept === null) {
    return keep({
      ...certifyAll(certifyAuthority(around), hosts, around),
      administratorToken: Buffer.from(random.bytes(24)).toString('hex'),
      serviceAccounts: signingKey(),
      madeAtMs: nowMs,
    });
  }
  const expiring = nowMs > kept.madeAtMs + TEN_YEARS_DAYS * 86_400_000 - RENEW_BEFORE_MS;
  if (expiring || !identifiesKey(kept.authority)) {
    const authority = certifyAuthority(around, kept.authority.key);
    return keep({ ...kept, ...certifyAll(authority, hosts, around), madeAtMs: nowMs });
  }
  if (hosts.every((name) => kept.hosts.includes(name)))
    return kept.frontProxy === undefined ? keep({ ...kept, frontProxy: frontProxy(around) }) : kept;
  return keep({ ...kept, ...certifyAll(kept.authority, hosts, around) });
}

/** Builds a kubeconfig (v1 Config) with one context. */
export function kubeconfig(server: string, name: string, creds: Credentials): string {
  const base64 = (text: string): string => Buffer.from(text).toString('base64');
  return [
    'apiVersion: v1',
    'kind: Config',
    `current-context: ${name}`,
    'clusters:',
    `- name: ${name}`,
    '  cluster:',
    `    server: ${server}`,
    `    certificate-authority-data: ${base64(creds.authority.certificate)}`,
    'users:',
    `- name: ${name}-admin`,
    '  user:',
    `    client-certificate-data: ${base64(creds.administrator.certificate)}`,
    `    client-key-data: ${base64(creds.administrator.key)}`,
    'contexts:',
    `- name: ${name}`,
    '  context:',
    `    cluster: ${name}`,
    `    user: ${name}-admin`,
    'preferences: {}',
    '',
  ].join('\n');
}

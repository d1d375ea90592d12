import { parsedObject } from '../base/json.ts';
import type { Random } from '../base/random.ts';
import type { DataDirectory } from './data-directory.ts';
import { identifiesKey, issue, type KeyPair, type Surroundings, signingKey } from './pki/certificate.ts';

const FILE = 'credentials.json';
const TEN_YEARS_DAYS = 3650;
const RENEW_BEFORE_MS = 30 * 86_400_000;

/** Keys and tokens of one cluster, made once and kept in its data directory. PEM texts. */
export interface Credentials {
  readonly authority: KeyPair;
  readonly serving: KeyPair;
  readonly administrator: KeyPair;
  readonly administratorToken: string;
  readonly serviceAccounts: { readonly privateKey: string; readonly publicKey: string };
  /** Hosts the serving certificate is for. */
  readonly hosts: readonly string[];
  readonly madeAtMs: number;
}

/** Chance and time of one signature after the other. */
type Around = () => Surroundings;

const certifyAuthority = (around: Around, key?: string): KeyPair =>
  issue({ commonName: 'perdure-ca', use: 'authority', days: TEN_YEARS_DAYS }, null, around(), key);

/** What the authority signs: a server at these hosts, and who may do everything there. */
function certifyAll(
  authority: KeyPair,
  hosts: readonly string[],
  around: Around,
): Pick<Credentials, 'authority' | 'serving' | 'administrator' | 'hosts'> {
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
    hosts,
  };
}

/** Null where there are none yet, or a power cut left nothing of the file: then there is nothing to lose by new ones. */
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
 * Reads the credentials of the data directory, or makes them, for a server at these addresses. New hosts renew what the authority
 * signed. Its own certificate is renewed before it ends, and where it does not identify its key, which strict clients ask for. Its
 * key and name stay, so kubeconfigs that people copied go on to work, both ways.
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
  const keep = (made: Credentials): Credentials => {
    directory.write(FILE, JSON.stringify(made));
    return made;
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
  if (hosts.every((name) => kept.hosts.includes(name))) return kept;
  return keep({ ...kept, ...certifyAll(kept.authority, hosts, around) });
}

/** A kubeconfig (v1 Config, JSON is YAML) with one context. */
export function kubeconfig(server: string, name: string, made: Credentials): string {
  const base64 = (text: string): string => Buffer.from(text).toString('base64');
  return [
    'apiVersion: v1',
    'kind: Config',
    `current-context: ${name}`,
    'clusters:',
    `- name: ${name}`,
    '  cluster:',
    `    server: ${server}`,
    `    certificate-authority-data: ${base64(made.authority.certificate)}`,
    'users:',
    `- name: ${name}-admin`,
    '  user:',
    `    client-certificate-data: ${base64(made.administrator.certificate)}`,
    `    client-key-data: ${base64(made.administrator.key)}`,
    'contexts:',
    `- name: ${name}`,
    '  context:',
    `    cluster: ${name}`,
    `    user: ${name}-admin`,
    'preferences: {}',
    '',
  ].join('\n');
}

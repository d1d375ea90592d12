// Reads the certificates in the members' Secrets, and the ones that their servers present.
import type { X509Certificate } from 'node:crypto';
import type { Clock } from '../../../base/clock.ts';
import type { Client } from '../../../client/client.ts';
import { hasPorts, type PodPorts } from '../../../client/port-forward.ts';
import { SECRETS } from '../../../client/resources.ts';
import type { CertificateFacts, MemberFacts, SetDataFacts } from '../../base/member-facts.ts';
import type { Container, Pod, Secret } from '../../base/observed.ts';
import { DATABASES } from '../../databases/index.ts';
import { shell } from '../../databases/shell/script.ts';
import type { TlsDriver } from '../../databases/tls-driver.ts';
import { seemsLost } from '../logs.ts';
import { clients } from '../reasons.ts';
import { containerFor } from '../select.ts';
import type { DatabaseAccess } from '../session.ts';
import { compareCertificates, type Issued, issuedIn } from './compare.ts';
import { servedCertificate } from './handshake.ts';
import SCRIPT from './secrets.sh?raw' with { type: 'text' };

const MAX_PORTS = 3;

/** `none`: the pod has no certificate in a Secret. `unknown`: that or the served one could not be read or matched. */
export type CertificateReading = CertificateFacts | 'none' | 'unknown';

interface CertificateAccess extends Pick<DatabaseAccess, 'profile' | 'transport'> {
  readonly client: Pick<Client, 'get'> & PodPorts;
  readonly clock: Clock;
  /** Whether a Secret that the container cannot see as it changes may be read from the API server. */
  readonly readsSecrets: boolean;
  /** Whether an image without a shell may be lent one. */
  readonly lendsShell: boolean;
}

export const tlsDriverOf = (profileName: string): TlsDriver | undefined =>
  DATABASES.find(({ profile, variants = [] }) => [profile, ...variants].some((each) => each?.name === profileName))
    ?.tls;

/** The pod's Secret volumes. `directory` is where the container sees one change, which a subPath never does. */
function secretVolumesOf({ spec }: Pod, { volumeMounts = [] }: Container) {
  return (spec.volumes ?? []).flatMap(({ name, secret, projected }) => {
    const secrets = [secret?.secretName, ...(projected?.sources ?? []).map((each) => each.secret?.name)];
    const mount = volumeMounts.find((each) => each.name === name && !each.subPath && !each.subPathExpr);
    const names = secrets.filter((each) => each !== undefined);
    return names.length === 0 ? [] : { names, directory: mount?.mountPath };
  });
}

async function readMounted(access: CertificateAccess, pod: Pod, container: string, directories: readonly string[]) {
  if (directories.length === 0) return [];
  const [program = '', ...words] = shell([SCRIPT], ...directories);
  // The transport lends a shell only for the bare name.
  const text = await access.transport.exec(pod, container, [access.lendsShell ? program : `/bin/${program}`, ...words]);
  return text.split(/^@file /m).map((part) => [part.split('\n', 1)[0]!, part] as const);
}

async function readStored({ client, readsSecrets }: CertificateAccess, { metadata }: Pod, names: readonly string[]) {
  if (names.length > 0 && !readsSecrets) throw new Error('Secrets are not read');
  const target = { ...SECRETS, namespace: metadata.namespace ?? '' };
  const secrets = await Promise.all(names.map((name) => client.get<Secret>(target, name)));
  return secrets.flatMap(({ data = {} }) =>
    Object.entries(data).map(([key, value]) => [key, Buffer.from(String(value), 'base64').toString()] as const),
  );
}

async function readIssued(access: CertificateAccess, pod: Pod, container: Container) {
  const volumes = secretVolumesOf(pod, container);
  const directories = volumes.flatMap(({ directory }) => directory ?? []);
  const mounted = await readMounted(access, pod, container.name, directories).catch(() => null);
  const unseen = volumes.filter(({ directory }) => directory === undefined || mounted === null);
  const names = unseen.flatMap((each) => each.names);
  const stored = await readStored(access, pod, names).catch(() => null);
  const issued: Issued = issuedIn([...(mounted ?? []), ...(stored ?? [])]);
  return { issued, isWhole: stored !== null, mayLag: mounted === null };
}

async function readServed(access: CertificateAccess, driver: TlsDriver, pod: Pod, container: Container) {
  const { namespace = '', name = '' } = pod.metadata;
  const declared = (container.ports ?? []).map(({ containerPort }) => containerPort);
  const ports = new Set([driver.port, access.profile.connection?.port ?? driver.port, ...declared]);
  for (const port of [...ports].slice(0, MAX_PORTS)) {
    // A port that is closed or does not speak TLS is not the one.
    const served: X509Certificate | undefined = await access.client
      .connect({ namespace, pod: name, port })
      .then((socket) => servedCertificate(socket, driver, access.clock))
      .catch(() => undefined);
    if (served !== undefined) return served;
  }
  return undefined;
}

/** It never rejects. */
export async function readCertificate(
  access: CertificateAccess,
  { set }: DatabaseAccess['sets'][number],
  pod: Pod,
): Promise<CertificateReading> {
  const [driver, container] = [
    tlsDriverOf(access.profile.name),
    containerFor(set, access.profile, pod.spec.containers),
  ];
  if (driver === undefined || container === undefined) return 'none';
  const { issued, isWhole, mayLag } = await readIssued(access, pod, container);
  if (issued.certificates.length === 0) return isWhole ? 'none' : 'unknown';
  const served = await readServed(access, driver, pod, container);
  const facts = served && compareCertificates(served, issued, access.clock.now());
  return facts === undefined ? 'unknown' : { ...facts, ...(mayLag && { mayLag }) };
}

const TOPIC = 'renewed certificates';

/** Adds the readings, by pod name, to the members' reports. */
export function withCertificates(data: SetDataFacts, readings: ReadonlyMap<string, CertificateReading>): SetDataFacts {
  const members = data.members.map((report): MemberFacts => {
    const { name: member, checked, notices = [] } = report;
    const certificate = readings.get(member) ?? 'none';
    if (certificate === 'none') return report;
    if (certificate === 'unknown') return { ...report, checked: { ...checked, [TOPIC]: false } };
    const { serial, renewed } = certificate;
    const why = renewed && clients.CertificateNotReloaded({ member, served: serial, renewed: renewed.serial });
    return {
      ...report,
      certificate,
      checked: { ...checked, [TOPIC]: true },
      ...(why && { notices: [...notices, { severity: 'warning', why }] }),
    };
  });
  return { ...data, members };
}

/** Reads the certificates of all members once, for a command. */
export async function withCertificatesRead(
  data: SetDataFacts,
  { sets, profile, transport }: DatabaseAccess,
  { client, clock }: { readonly client: Client; readonly clock: Clock },
): Promise<SetDataFacts> {
  if (!hasPorts(client)) return data;
  const access = { client, clock, profile, transport, readsSecrets: true, lendsShell: false };
  const reads = sets.flatMap((set) =>
    set.pods
      .filter((pod) => !seemsLost(pod))
      .map(async (pod) => [pod.metadata.name ?? '', await readCertificate(access, set, pod)] as const),
  );
  return withCertificates(data, new Map(await Promise.all(reads)));
}

// Decides whether a server presents the certificate that its Secret has now.
import { createPrivateKey, createPublicKey, type KeyObject, X509Certificate } from 'node:crypto';
import type { CertificateFacts } from '../../base/member-facts.ts';

/** The leaf certificates in a pod's Secrets, and the public halves of their private keys. */
export interface Issued {
  readonly certificates: readonly X509Certificate[];
  /** Empty if they could not be derived. */
  readonly keys: readonly KeyObject[];
}

/** A trust bundle may still list the former certificate, if that was self-signed. */
const TRUST_BUNDLE = /(^|[/._-])(ca|root|truststore)([._-][^/]*)?$/i;

function parsed<T>(text: string, label: string, parse: (pem: string) => T): readonly T[] {
  const [pem] = new RegExp(`-----BEGIN ${label}-----[^-]+-----END ${label}-----`).exec(text) ?? [];
  try {
    return pem === undefined ? [] : [parse(pem)];
  } catch {
    // A damaged file has no certificate that a server could present.
    return [];
  }
}

/** @param files the text of each file, by its name */
export const issuedIn = (files: readonly (readonly [string, string])[]): Issued => ({
  certificates: files.flatMap(([name, text]) =>
    TRUST_BUNDLE.test(name) ? [] : parsed(text, 'CERTIFICATE', (pem) => new X509Certificate(pem)),
  ),
  keys: files.flatMap(([, text]) => [
    ...parsed(text, 'PUBLIC KEY', createPublicKey),
    ...parsed(text, '(?:RSA |EC )?PRIVATE KEY', (pem) => createPublicKey(createPrivateKey(pem))),
  ]),
});

const namesOf = ({ subjectAltName, subject }: X509Certificate): readonly string[] =>
  subjectAltName?.split(', ') ?? (subject ? [subject] : []);

/** How many names two certificates share. Every server may have the loopback ones. */
const shared = (a: X509Certificate, b: X509Certificate): number =>
  namesOf(a).filter((name) => namesOf(b).includes(name) && !/^(DNS:localhost|IP Address:(127\.|0:))/.test(name))
    .length + Number(Boolean(a.subject) && a.subject === b.subject);

/** Undefined if the served certificate does not seem to come from these Secrets. */
export function compareCertificates(
  served: X509Certificate,
  { certificates, keys }: Issued,
  now: number,
): Omit<CertificateFacts, 'mayLag'> | undefined {
  const serial = served.serialNumber;
  if (certificates.some(({ raw }) => raw.equals(served.raw))) return { serial };
  const [next] = certificates.toSorted((a, b) => shared(b, served) - shared(a, served));
  if (next === undefined || shared(next, served) === 0) return undefined;
  const isValid = Date.parse(next.validFrom) <= now && now < Date.parse(next.validTo);
  const hasKey = keys.length === 0 ? null : keys.some((key) => key.equals(next.publicKey));
  return { serial, renewed: { serial: next.serialNumber, isValid, hasKey } };
}

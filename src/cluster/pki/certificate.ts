import {
  createHash,
  createPrivateKey,
  createPublicKey,
  generateKeyPairSync,
  type KeyObject,
  sign,
  X509Certificate,
} from 'node:crypto';
import { isIPv4, isIPv6 } from 'node:net';
import { type CertificateRequest, NAME_TAGS } from '../../base/x509/certificate-request.ts';
import * as der from '../../base/x509/der.ts';
import { partsOf, elements as readDer } from '../../base/x509/read-der.ts';

// This module encodes certificates without an X.509 library. The certificates need only a few fixed extensions, and a
// library would cost more startup time and memory than the whole API server.

const ECDSA_SHA256 = der.sequence(der.oid('1.2.840.10045.4.3.2'));
const DAY_MS = 86_400_000;
const SUBJECT_KEY = '2.5.29.14';
const AUTHORITY_KEY = '2.5.29.35';
const SEQUENCE = 0x30;

/** A certificate and its private key, both PEM. The key is in SEC 1 format, which every client can read. */
export interface KeyPair {
  readonly certificate: string;
  readonly key: string;
}

export interface Identity {
  readonly commonName: string;
  readonly organizations?: readonly string[];
  /** DNS names and IP addresses of the subjectAltName. */
  readonly names?: readonly string[];
  readonly use: 'authority' | 'server' | 'client';
  readonly days: number;
}

export interface Surroundings {
  readonly nowMs: number;
  readonly serial: Uint8Array;
}

function distinguishedName(commonName: string, organizations: readonly string[] = []): Buffer {
  const attribute = (type: string, value: string): Buffer => der.set(der.sequence(der.oid(type), der.utf8(value)));
  return der.sequence(...organizations.map((name) => attribute('2.5.4.10', name)), attribute('2.5.4.3', commonName));
}

function extension(id: string, critical: boolean, value: Uint8Array): Buffer {
  return der.sequence(der.oid(id), ...(critical ? [der.boolean(true)] : []), der.octets(value));
}

/** Bits of the keyUsage extension, by their names in `spec.usages` of a CertificateSigningRequest. */
const KEY_USAGES: readonly string[] = [
  'digital signature',
  'content commitment',
  'key encipherment',
  'data encipherment',
  'key agreement',
  'cert sign',
  'crl sign',
  'encipher only',
  'decipher only',
];
const PURPOSES: Readonly<Record<string, string>> = {
  any: '2.5.29.37.0',
  'server auth': '1.3.6.1.5.5.7.3.1',
  'client auth': '1.3.6.1.5.5.7.3.2',
  'code signing': '1.3.6.1.5.5.7.3.3',
  'email protection': '1.3.6.1.5.5.7.3.4',
  's/mime': '1.3.6.1.5.5.7.3.4',
  'ipsec end system': '1.3.6.1.5.5.7.3.5',
  'ipsec tunnel': '1.3.6.1.5.5.7.3.6',
  'ipsec user': '1.3.6.1.5.5.7.3.7',
  timestamping: '1.3.6.1.5.5.7.3.8',
  'ocsp signing': '1.3.6.1.5.5.7.3.9',
  'microsoft sgc': '1.3.6.1.4.1.311.10.3.3',
  'netscape sgc': '2.16.840.1.113730.4.1',
};

function keyUsage(usages: readonly string[]): Buffer[] {
  let mask = 0;
  for (const usage of usages) {
    const bit = KEY_USAGES.indexOf(usage === 'signing' ? 'digital signature' : usage);
    if (bit >= 0) mask |= 0x8000 >> bit;
  }
  if (mask === 0) return [];
  const bytes = (mask & 0xff) === 0 ? [mask >> 8] : [mask >> 8, mask & 0xff];
  // DER omits trailing zero bits.
  const unused = Math.log2(bytes.at(-1)! & -bytes.at(-1)!);
  return [extension('2.5.29.15', true, der.bits(Buffer.from(bytes), unused))];
}

function purposes(usages: readonly string[]): Buffer[] {
  const wanted = [...new Set(usages.flatMap((usage) => PURPOSES[usage] ?? []))];
  return wanted.length === 0 ? [] : [extension('2.5.29.37', false, der.sequence(...wanted.map(der.oid)))];
}

/** The key identifier: the SHA-1 of the key bits (RFC 5280, 4.2.1.2, method 1). `publicKey` is a SubjectPublicKeyInfo. */
function keyIdentifier(publicKey: Buffer): Buffer {
  const [, bits] = partsOf(readDer(publicKey)[0], SEQUENCE, 2);
  return createHash('sha1').update(bits!.body.subarray(1)).digest();
}

/** The fields of a certificate, except for the issuer. */
interface Contents {
  readonly subject: Buffer;
  /** DER of the SubjectPublicKeyInfo. */
  readonly publicKey: Buffer;
  readonly authority: boolean;
  readonly usages: readonly string[];
  readonly names: CertificateRequest['names'];
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
  readonly serial: Uint8Array;
}

interface Signer {
  readonly name: Buffer;
  readonly publicKey: Buffer;
  readonly privateKey: KeyObject;
}

function extensions(contents: Contents, signer: Signer): Buffer {
  const { authority, usages, names, publicKey } = contents;
  const signedBy = der.sequence(der.tagged(0x80, keyIdentifier(signer.publicKey)));
  return der.explicit(
    3,
    der.sequence(
      extension('2.5.29.19', true, authority ? der.sequence(der.boolean(true)) : der.sequence()),
      ...keyUsage(usages),
      ...purposes(usages),
      extension(SUBJECT_KEY, false, der.octets(keyIdentifier(publicKey))),
      extension(AUTHORITY_KEY, false, signedBy),
      ...(names.length === 0
        ? []
        : [extension('2.5.29.17', false, der.sequence(...names.map(({ tag, value }) => der.tagged(tag, value))))]),
    ),
  );
}

function pem(label: string, bytes: Buffer): string {
  return `-----BEGIN ${label}-----\n${bytes.toString('base64').replace(/.{1,64}/g, '$&\n')}-----END ${label}-----\n`;
}

/** Builds and signs an RFC 5280 certificate. Returns PEM. */
function certificate(contents: Contents, signer: Signer): string {
  const body = der.sequence(
    der.explicit(0, der.integer(Buffer.from([2]))),
    der.integer(contents.serial),
    ECDSA_SHA256,
    signer.name,
    der.sequence(der.time(contents.notBeforeMs), der.time(contents.notAfterMs)),
    contents.subject,
    contents.publicKey,
    extensions(contents, signer),
  );
  return pem('CERTIFICATE', der.sequence(body, ECDSA_SHA256, der.bits(sign('sha256', body, signer.privateKey))));
}

const spki = (key: KeyObject): Buffer => createPublicKey(key).export({ type: 'spki', format: 'der' });

/** Builds the signer for a CA. Its subject is copied byte for byte as the issuer name, so that chains verify. */
function signerOf(issuer: KeyPair): Signer {
  const fields = partsOf(partsOf(readDer(new X509Certificate(issuer.certificate).raw)[0], SEQUENCE, 3)[0], SEQUENCE, 7);
  const privateKey = createPrivateKey(issuer.key);
  return { name: fields[5]!.raw, publicKey: spki(privateKey), privateKey };
}

/** The 4 or 16 bytes of an IP address. */
function addressBytes(address: string): Buffer {
  if (isIPv4(address)) return Buffer.from(address.split('.').map(Number));
  const words = (text: string | undefined): number[] =>
    (text ?? '')
      .split(':')
      .filter((word) => word !== '')
      .map((word) => Number.parseInt(word, 16));
  const [head, tail] = address.split('::').map(words);
  const all = [...head!, ...Array<number>(8 - head!.length - (tail ?? []).length).fill(0), ...(tail ?? [])];
  return Buffer.from(all.flatMap((word) => [word >> 8, word & 0xff]));
}

const USAGES: Readonly<Record<Identity['use'], readonly string[]>> = {
  authority: ['digital signature', 'cert sign', 'crl sign'],
  server: ['digital signature', 'server auth'],
  client: ['digital signature', 'client auth'],
};

/**
 * Issues an ECDSA P-256 certificate signed by `issuer`, or self-signed if that is null. Pass `key` (PEM) to reuse an
 * existing key: a CA renewed this way still validates the certificates it signed before.
 */
export function issue(
  { commonName, organizations, names = [], use, days }: Identity,
  issuer: KeyPair | null,
  { nowMs, serial }: Surroundings,
  key?: string,
): KeyPair {
  const privateKey =
    key === undefined ? generateKeyPairSync('ec', { namedCurve: 'P-256' }).privateKey : createPrivateKey(key);
  const subject = distinguishedName(commonName, organizations);
  const publicKey = spki(privateKey);
  const contents = {
    subject,
    publicKey,
    authority: use === 'authority',
    usages: USAGES[use],
    names: names.map((name) =>
      // Avoid `isIP`: compiling its IPv6 regex adds 5 ms to startup.
      !isIPv4(name) && !(name.includes(':') && isIPv6(name))
        ? { tag: NAME_TAGS.dns, value: Buffer.from(name) }
        : { tag: NAME_TAGS.ip, value: addressBytes(name) },
    ),
    notBeforeMs: nowMs - DAY_MS,
    notAfterMs: nowMs + days * DAY_MS,
    serial,
  };
  return {
    certificate: certificate(contents, issuer === null ? { name: subject, publicKey, privateKey } : signerOf(issuer)),
    key: privateKey.export({ type: 'sec1', format: 'pem' }).toString(),
  };
}

/** Signs a certificate request with these usages and validity period. The certificate expires no later than the CA. */
export function certify(
  request: CertificateRequest,
  terms: { readonly usages: readonly string[]; readonly notBeforeMs: number; readonly notAfterMs: number },
  issuer: KeyPair,
  serial: Uint8Array,
): string {
  const end = Date.parse(new X509Certificate(issuer.certificate).validTo);
  const { subject, publicKey, names } = request;
  const contents = { subject, publicKey, names, authority: false, serial, ...terms };
  return certificate({ ...contents, notAfterMs: Math.min(terms.notAfterMs, end) }, signerOf(issuer));
}

/** Whether a certificate has a subject key identifier, which RFC 5280 requires of a CA. */
export function identifiesKey({ certificate: text }: KeyPair): boolean {
  return new X509Certificate(text).raw.includes(der.oid(SUBJECT_KEY));
}

/** Key pair for service-account tokens (ES256), PEM. */
export function signingKey(): { readonly privateKey: string; readonly publicKey: string } {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  return {
    privateKey: privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(),
    publicKey: createPublicKey(privateKey).export({ type: 'spki', format: 'pem' }).toString(),
  };
}

import {
  createHash,
  createPrivateKey,
  createPublicKey,
  generateKeyPairSync,
  type KeyObject,
  sign,
  X509Certificate,
} from 'node:crypto';
import { isIP } from 'node:net';
import type { Extension, Name, SubjectPublicKeyInfo } from '@peculiar/asn1-x509';
import { type CertificateRequest, COMMON_NAME, ORGANIZATION } from '../../base/x509/certificate-request.ts';
import { asn1, encoded, x509 } from '../../base/x509/library.ts';

const ECDSA_SHA256 = '1.2.840.10045.4.3.2';
const DAY_MS = 86_400_000;
/** The encoded identifier of the extension, 2.5.29.14. Every start looks for it, without loading the library. */
const SUBJECT_KEY = Buffer.from('0603551d0e', 'hex');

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

function distinguishedName(commonName: string, organizations: readonly string[] = []): Name {
  const { AttributeTypeAndValue, AttributeValue, Name, RelativeDistinguishedName } = x509();
  const part = (type: string, utf8String: string) =>
    new RelativeDistinguishedName([new AttributeTypeAndValue({ type, value: new AttributeValue({ utf8String }) })]);
  return new Name([...organizations.map((name) => part(ORGANIZATION, name)), part(COMMON_NAME, commonName)]);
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

const keyUsageFlags = (usages: readonly string[]): number =>
  usages
    .map((usage) => KEY_USAGES.indexOf(usage === 'signing' ? 'digital signature' : usage))
    .reduce((flags, bit) => (bit < 0 ? flags : flags | (1 << bit)), 0);

/** The SHA-1 of the key bits (RFC 5280, 4.2.1.2, method 1). */
const keyIdentifier = ({ subjectPublicKey }: SubjectPublicKeyInfo): Buffer =>
  createHash('sha1').update(Buffer.from(subjectPublicKey)).digest();

/** The fields of a certificate, except for the issuer. */
interface Contents {
  readonly subject: Name;
  readonly publicKey: SubjectPublicKeyInfo;
  readonly authority: boolean;
  readonly usages: readonly string[];
  readonly names: CertificateRequest['names'];
  readonly notBeforeMs: number;
  readonly notAfterMs: number;
  readonly serial: Uint8Array;
}

interface Signer {
  readonly name: Name;
  readonly publicKey: SubjectPublicKeyInfo;
  readonly privateKey: KeyObject;
}

function extensions({ authority, usages, names, publicKey }: Contents, signer: Signer): Extension[] {
  const schema = x509();
  const extension = (extnID: string, critical: boolean, value: unknown): Extension =>
    new schema.Extension({ extnID, critical, extnValue: new (asn1().OctetString)(encoded(value)) });
  const flags = keyUsageFlags(usages);
  const purposes = [...new Set(usages.flatMap((usage) => PURPOSES[usage] ?? []))];
  const signerKey = new schema.KeyIdentifier(keyIdentifier(signer.publicKey));
  return [
    extension(schema.id_ce_basicConstraints, true, new schema.BasicConstraints({ cA: authority })),
    flags !== 0 && extension(schema.id_ce_keyUsage, true, new schema.KeyUsage(flags)),
    purposes.length > 0 && extension(schema.id_ce_extKeyUsage, false, new schema.ExtendedKeyUsage(purposes)),
    extension(schema.id_ce_subjectKeyIdentifier, false, new schema.SubjectKeyIdentifier(keyIdentifier(publicKey))),
    extension(
      schema.id_ce_authorityKeyIdentifier,
      false,
      new schema.AuthorityKeyIdentifier({ keyIdentifier: signerKey }),
    ),
    names.length > 0 && extension(schema.id_ce_subjectAltName, false, new schema.SubjectAlternativeName([...names])),
  ].filter((each) => each !== false);
}

/** The shortest encoding of these bytes as a positive integer. */
function serialNumber(serial: Uint8Array): ArrayBuffer {
  const digits = [...serial].slice(serial.findIndex((byte) => byte !== 0));
  return Uint8Array.from(digits[0]! >= 0x80 ? [0, ...digits] : digits).buffer;
}

const wholeSecond = (ms: number): Date => new Date(ms - (ms % 1000));

/** Builds and signs an RFC 5280 certificate. Returns PEM. */
function certificate(contents: Contents, signer: Signer): string {
  const { AlgorithmIdentifier, Certificate, Extensions, TBSCertificate, Validity, Version } = x509();
  const signatureAlgorithm = new AlgorithmIdentifier({ algorithm: ECDSA_SHA256 });
  const tbsCertificate = new TBSCertificate({
    version: Version.v3,
    serialNumber: serialNumber(contents.serial),
    signature: signatureAlgorithm,
    issuer: signer.name,
    validity: new Validity({
      notBefore: wholeSecond(contents.notBeforeMs),
      notAfter: wholeSecond(contents.notAfterMs),
    }),
    subject: contents.subject,
    subjectPublicKeyInfo: contents.publicKey,
    extensions: new Extensions(extensions(contents, signer)),
  });
  const signatureValue = Uint8Array.from(sign('sha256', encoded(tbsCertificate), signer.privateKey)).buffer;
  return new X509Certificate(
    encoded(new Certificate({ tbsCertificate, signatureAlgorithm, signatureValue })),
  ).toString();
}

const publicKeyOf = (key: KeyObject): SubjectPublicKeyInfo =>
  asn1().AsnConvert.parse(createPublicKey(key).export({ type: 'spki', format: 'der' }), x509().SubjectPublicKeyInfo);

function signerOf(issuer: KeyPair): Signer {
  const { tbsCertificate } = asn1().AsnConvert.parse(new X509Certificate(issuer.certificate).raw, x509().Certificate);
  const { subject: name, subjectPublicKeyInfo: publicKey } = tbsCertificate;
  return { name, publicKey, privateKey: createPrivateKey(issuer.key) };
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
  const publicKey = publicKeyOf(privateKey);
  const contents = {
    subject,
    publicKey,
    authority: use === 'authority',
    usages: USAGES[use],
    names: names.map((name) => new (x509().GeneralName)(isIP(name) ? { iPAddress: name } : { dNSName: name })),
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
  return new X509Certificate(text).raw.includes(SUBJECT_KEY);
}

/** Key pair for service-account tokens (ES256), PEM. */
export function signingKey(): { readonly privateKey: string; readonly publicKey: string } {
  const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
  return {
    privateKey: privateKey.export({ type: 'pkcs8', format: 'pem' }).toString(),
    publicKey: createPublicKey(privateKey).export({ type: 'spki', format: 'pem' }).toString(),
  };
}

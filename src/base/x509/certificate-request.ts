import { createPublicKey, verify } from 'node:crypto';
import type { CertificationRequest } from '@peculiar/asn1-csr';
import type { GeneralName, Name, SubjectPublicKeyInfo } from '@peculiar/asn1-x509';
import { asn1, encoded, pkcs10, x509 } from './library.ts';

export const COMMON_NAME = '2.5.4.3';
export const ORGANIZATION = '2.5.4.10';
const EXTENSION_REQUEST = '1.2.840.113549.1.9.14';

/** The hash for each signature algorithm OID. Null if the algorithm hashes internally (Ed25519). */
const HASHES: Readonly<Record<string, string | null>> = {
  '1.2.840.10045.4.3.2': 'sha256',
  '1.2.840.10045.4.3.3': 'sha384',
  '1.2.840.10045.4.3.4': 'sha512',
  '1.2.840.113549.1.1.11': 'sha256',
  '1.2.840.113549.1.1.12': 'sha384',
  '1.2.840.113549.1.1.13': 'sha512',
  '1.3.101.112': null,
};

/** The types of subjectAltName that a certificate may get (RFC 5280, 4.2.1.6). */
export const NAME_TYPES = {
  email: 'rfc822Name',
  dns: 'dNSName',
  uri: 'uniformResourceIdentifier',
  ip: 'iPAddress',
} as const;

/** The contents of a PKCS #10 certificate request (RFC 2986). */
export interface CertificateRequest {
  readonly subject: Name;
  readonly commonName: string;
  readonly organizations: readonly string[];
  /** The subjectAltName entries of the types in `NAME_TYPES`. */
  readonly names: readonly GeneralName[];
  readonly publicKey: SubjectPublicKeyInfo;
}

function parse<T>(bytes: ArrayBuffer | Buffer, type: new () => T): T {
  const { AsnConvert } = asn1();
  try {
    return AsnConvert.parse(bytes, type);
  } catch {
    throw new Error('asn1: structure error: malformed DER');
  }
}

const valuesOf = (name: Name, type: string): readonly string[] =>
  [...name].flatMap((set) => [...set].filter((each) => each.type === type).map(({ value }) => value.toString()));

function alternativeNames({ certificationRequestInfo }: CertificationRequest): readonly GeneralName[] {
  const { Extensions, SubjectAlternativeName, id_ce_subjectAltName } = x509();
  const requested = certificationRequestInfo.attributes?.find(({ type }) => type === EXTENSION_REQUEST)?.values[0];
  const extension = requested && parse(requested, Extensions).find(({ extnID }) => extnID === id_ce_subjectAltName);
  const names = extension === undefined ? [] : [...parse(extension.extnValue.buffer, SubjectAlternativeName)];
  return names.filter((name) => Object.values(NAME_TYPES).some((type) => name[type] !== undefined));
}

function checkSignature(request: CertificationRequest): void {
  const { certificationRequestInfo: info, certificationRequestInfoRaw: signed, signatureAlgorithm } = request;
  const hash = HASHES[signatureAlgorithm.algorithm];
  if (hash === undefined) throw new Error('x509: cannot verify signature: algorithm unimplemented');
  const key = createPublicKey({ key: encoded(info.subjectPKInfo), format: 'der', type: 'spki' });
  const isValid = signed !== undefined && verify(hash, Buffer.from(signed), key, Buffer.from(request.signature));
  if (!isValid) throw new Error('x509: verification failure');
}

/**
 * Parses a PEM request and verifies its signature, which proves possession of the private key. The messages of thrown
 * errors are meant for the requester.
 */
export function parseCertificateRequest(pem: string): CertificateRequest {
  const block = /-----BEGIN (?:NEW )?CERTIFICATE REQUEST-----([A-Za-z0-9+/=\s]*)-----END/.exec(pem);
  if (block === null) throw new Error('PEM block type must be CERTIFICATE REQUEST');
  const request = parse(Buffer.from(block[1]!, 'base64'), pkcs10().CertificationRequest);
  checkSignature(request);
  const { subject, subjectPKInfo } = request.certificationRequestInfo;
  // Admission must be able to read the groups that a certificate would have.
  const isText = [...subject].every((set) => set.every(({ type, value }) => type !== ORGANIZATION || !value.anyValue));
  if (!isText) throw new Error('x509: invalid RDNSequence: invalid attribute value');
  return {
    subject,
    commonName: valuesOf(subject, COMMON_NAME).at(-1) ?? '',
    organizations: valuesOf(subject, ORGANIZATION),
    names: alternativeNames(request),
    publicKey: subjectPKInfo,
  };
}

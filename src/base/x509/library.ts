// The ASN.1 schemas of @peculiar/x509. Its own classes sign and verify asynchronously, and validation is synchronous.
import { createRequire } from 'node:module';
import type * as Requests from '@peculiar/asn1-csr';
import type * as Schema from '@peculiar/asn1-schema';
import type * as Certificates from '@peculiar/asn1-x509';

const load = createRequire(import.meta.url);

/** Each is loaded on first use, because most starts issue and parse no certificate. */
export const asn1 = (): typeof Schema => load('@peculiar/asn1-schema');
export const x509 = (): typeof Certificates => load('@peculiar/asn1-x509');
export const pkcs10 = (): typeof Requests => load('@peculiar/asn1-csr');

export const encoded = (value: unknown): Buffer => Buffer.from(asn1().AsnConvert.serialize(value));

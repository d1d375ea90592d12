import { X509Certificate } from 'node:crypto';
import { afterAll, expect, it } from 'vitest';
import { compareCertificates, issuedIn } from '../../src/operations/members/certificates/compare.ts';
import { Issuer } from '../rig/certificates.ts';

const issuer = new Issuer();
afterAll(issuer.remove);
const NOW = Date.UTC(2030, 0, 1);
const [old, next, other] = ['db', 'db', 'client'].map((name) => issuer.issue(name, NOW - 1000, NOW + 1000));
const served = new X509Certificate(old['tls.crt']);
const renewal = (files, now = NOW) =>
  compareCertificates(served, issuedIn(Object.entries(files)), now)?.renewed ?? null;

it('finds the successor of the served certificate, and checks its key and dates', () => {
  const serial = new X509Certificate(next['tls.crt']).serialNumber;
  expect(renewal({ 'client.crt': other['tls.crt'], ...next })).toEqual({ serial, isValid: true, hasKey: true });
  expect(renewal({ ...next, 'tls.key': old['tls.key'] }).hasKey).toBe(false);
  expect(renewal({ 'tls.crt': next['tls.crt'] }).hasKey).toBe(null);
  expect([NOW - 2000, NOW + 2000].map((now) => renewal(next, now).isValid)).toEqual([false, false]);
});

it('takes a certificate for current only if a Secret still has it outside its trust bundle', () => {
  expect(compareCertificates(served, issuedIn(Object.entries({ 'db-1.crt': next['tls.crt'], ...old })), NOW)).toEqual({
    serial: served.serialNumber,
  });
  expect(renewal({ ...next, '/tls/ca.crt': old['tls.crt'] })).not.toBe(null);
});

it('knows nothing if the Secrets have only unrelated or damaged certificates', () => {
  const files = { ...other, 'bad.crt': '-----BEGIN CERTIFICATE-----\nAAAA\n-----END CERTIFICATE-----' };
  expect(compareCertificates(served, issuedIn(Object.entries(files)), NOW)).toBeUndefined();
});

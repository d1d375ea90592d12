import { execFileSync } from 'node:child_process';

let pem: string | undefined;

/** A private key and its self-signed certificate, in one PEM text. Every call returns the same pair. */
export function keyAndCertificate(): string {
  const request = 'req -x509 -newkey rsa:2048 -nodes -days 2 -subj /CN=db -keyout -'.split(' ');
  pem ??= execFileSync('openssl', request, { encoding: 'utf8', stdio: 'pipe' });
  return pem;
}

export function tlsSecret(name: string) {
  const [key, certificate] = keyAndCertificate().split(/(?=-----BEGIN CERTIFICATE)/);
  const stringData = { 'tls.key': key, 'tls.crt': certificate, 'ca.crt': certificate };
  return { apiVersion: 'v1', kind: 'Secret', metadata: { name }, stringData };
}

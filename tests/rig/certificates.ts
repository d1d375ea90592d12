import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

const NEW_KEY = '-newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes';
const CONFIG =
  '[own]\ndatabase=index\nserial=serial\npolicy=any\ncopy_extensions=copy\nunique_subject=no\n[any]\ncommonName=supplied\n';
const date = (ms: number) => new Date(ms).toISOString().replace(/[-:T]|\.\d+/g, '');

/** A CA that issues certificates with OpenSSL, in the form of cert-manager's Secrets. */
export class Issuer {
  readonly #cwd = mkdtempSync(join(tmpdir(), 'perdure-issuer-'));
  readonly #openssl = (args: string) =>
    `${execFileSync('openssl', args.split(' '), { cwd: this.#cwd, stdio: 'pipe' })}`;

  constructor() {
    writeFileSync(join(this.#cwd, 'index'), '');
    writeFileSync(join(this.#cwd, 'config'), CONFIG);
    this.#openssl(`req -x509 ${NEW_KEY} -keyout ca.key -out ca.crt -subj /CN=issuer`);
  }

  issue(name: string, from: number, until: number) {
    this.#openssl(
      `req ${NEW_KEY} -keyout key -subj /CN=${name} -addext subjectAltName=DNS:${name},DNS:localhost,IP:127.0.0.1 -out request`,
    );
    const certificate = this.#openssl(
      `ca -batch -config config -name own -cert ca.crt -keyfile ca.key -in request -md sha256 -outdir . -rand_serial -notext -startdate ${date(from)} -enddate ${date(until)}`,
    );
    const read = (file: string) => readFileSync(join(this.#cwd, file), 'utf8');
    return { 'tls.crt': certificate, 'tls.key': read('key'), 'ca.crt': read('ca.crt') };
  }

  remove = () => rmSync(this.#cwd, { recursive: true });
}

/** A certificate that is its own CA, in the same form. It has no common name, which etcd would take for a user. */
export function selfSigned(hosts: readonly string[]) {
  const names = `subjectAltName=${hosts.map((host) => `DNS:${host}`)},IP:127.0.0.1`;
  const request = `req -x509 ${NEW_KEY} -subj /O=test -addext ${names} -keyout -`;
  const [key, certificate] = `${execFileSync('openssl', request.split(' '), { stdio: 'pipe' })}`.split(
    /(?=-----BEGIN)/,
  );
  return { 'tls.crt': certificate, 'tls.key': key, 'ca.crt': certificate };
}

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { s3Server } from '../../e2e/clients/runtimes.mjs';
import type { Excuses } from '../harsh.ts';
import { PrivateCa } from './private-ca.ts';

const server = s3Server();

/** What the machine lacks for a server that speaks S3; null when it has it. */
export const s3Lacks: string | null =
  'missing' in server
    ? `needs ${server.missing}`
    : existsSync(server.installed)
      ? null
      : 'not installed: node tests/e2e/clients/install.mjs';

/** One with a bucket, on loopback, which serves TLS from a private CA. `env` is what a user would set for it. */
export class S3 {
  readonly bucket = 'backups';
  readonly env: Readonly<Record<string, string>>;
  readonly #server: ChildProcess;
  readonly #home: string;

  private constructor(child: ChildProcess, endpoint: string, home: string) {
    this.#server = child;
    this.#home = home;
    this.env = {
      AWS_ENDPOINT_URL: endpoint,
      AWS_ACCESS_KEY_ID: 'test',
      AWS_SECRET_ACCESS_KEY: 'test',
      ...(endpoint.startsWith('https:') && { AWS_CA_BUNDLE: join(home, 'ca'), RESTIC_CACERT: join(home, 'ca') }),
    };
  }

  static async start({ privateCa }: Excuses = {}): Promise<S3> {
    const home = mkdtempSync(join(tmpdir(), 'perdure-s3-'));
    const ca = new PrivateCa();
    for (const [name, pem] of Object.entries({ ca: ca.certificate, ...ca.certify('127.0.0.1') }))
      writeFileSync(join(home, name), pem);
    const tls = privateCa ? [] : ['--ssl-cert', join(home, 'certificate'), '--ssl-key', join(home, 'key')];
    const [program, ...args] = [...server.run, ...tls];
    const child = spawn(program, args, { env: { ...process.env, ...server.env }, stdio: ['ignore', 'pipe', 'pipe'] });
    const endpoint = await new Promise<string>((resolve, reject) => {
      let said = '';
      const hear = (chunk: Buffer): void => {
        said += chunk;
        const [address] = /https?:\/\/127\.0\.0\.1:\d+/.exec(said) ?? [];
        if (address !== undefined) resolve(address);
      };
      child.stdout.on('data', hear);
      child.stderr.on('data', hear);
      child.on('exit', () => reject(new Error(`the S3 server ended: ${said}`)));
    });
    const s3 = new S3(child, endpoint, home);
    await s3.#request('PUT');
    return s3;
  }

  async #request(method: string, query = ''): Promise<string> {
    const { request } = this.env.AWS_CA_BUNDLE ? https : http;
    const options = { method, ca: readFileSync(join(this.#home, 'ca')) };
    const [response] = await once(
      request(`${this.env.AWS_ENDPOINT_URL}/${this.bucket}${query}`, options).end(),
      'response',
    );
    return text(response);
  }

  /** Uploads that were begun, and neither ended nor given up: they cost as much as objects. */
  async unfinished(): Promise<number> {
    return (await this.#request('GET', '?uploads')).split('<Upload>').length - 1;
  }

  stop(): void {
    this.#server.kill();
    rmSync(this.#home, { recursive: true, force: true });
  }
}

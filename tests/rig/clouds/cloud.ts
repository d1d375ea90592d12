import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Cloud, SCHEMES } from '../../../src/operations/backup/stores/clouds.ts';
import { openObjectStore } from '../../../src/operations/backup/stores/index.ts';
import { PrivateCa } from '../servers/private-ca.ts';
import { eventually } from '../waiting.ts';
import { EMULATORS } from './emulators.ts';
import { type Layer, startFront } from './front.ts';

export const CLOUDS = (process.env.PERDURE_CLOUDS?.split(',') ?? Object.keys(EMULATORS)) as Cloud[];
export const hasEmulator = (cloud: Cloud): boolean => EMULATORS[cloud].program() !== null;

export async function freePort(): Promise<number> {
  const server = createServer();
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const { port } = server.address();
  await once(server.close(), 'close');
  return port;
}

/** An emulator on loopback, behind a front that serves TLS from a private CA. */
export class EmulatedCloud {
  readonly name: Cloud;
  readonly #ca = new PrivateCa();
  readonly #layers: Layer[] = [];
  readonly #cleanUps: (() => unknown)[] = [];
  home: string;
  origin: string;
  /** What a user would set. */
  env: Record<string, string>;

  constructor(name: Cloud) {
    this.name = name;
  }

  async start(): Promise<void> {
    const [{ program, args, env, prepare }, port] = [EMULATORS[this.name], await freePort()];
    this.home = mkdtempSync(join(tmpdir(), 'perdure-cloud-'));
    for (const [name, pem] of Object.entries({ ca: this.#ca.certificate, ...this.#ca.certify('127.0.0.1') }))
      writeFileSync(join(this.home, name), pem);
    const child = spawn(program(), args(port).split(' '), {
      cwd: this.home,
      env: { PATH: process.env.PATH, HOME: this.home, ...env },
      stdio: 'ignore',
    });
    this.#cleanUps.push(
      () => child.kill('SIGKILL'),
      () => rmSync(this.home, { recursive: true, maxRetries: 3 }),
    );
    await eventually(async () => this.#layers.push(...(await prepare(port, this.#ca.certificate))), 180_000);
    await this.listenOn('127.0.0.1');
  }

  /** Changes `env`. For pods, pass the host's address in the network of their cluster. */
  async listenOn(host: string): Promise<void> {
    const { origin, close } = await startFront(this.#ca, this.#layers, host);
    this.#cleanUps.push(close);
    this.origin = origin;
    this.env = EMULATORS[this.name].variables(origin, this.home);
  }

  address = (path: string): string => `${SCHEMES[this.name]}${path}`;

  open = (path: string, env = {}, timing = undefined) =>
    openObjectStore(this.address(path), { ...this.env, ...env }, timing);

  /** Returns a function that removes the layer. */
  add(layer: Layer): () => void {
    this.#layers.unshift(layer);
    return () => void this.#layers.splice(this.#layers.indexOf(layer), 1);
  }

  /** Refuses to replace or delete the objects that are written below `prefix` from now on. No emulator can do that. */
  lock(prefix: string): () => void {
    const [{ changedBy, refusal }, locked] = [EMULATORS[this.name], new Set<string>()];
    return this.add(async (asked, next) => {
      const object = changedBy(asked);
      if (locked.has(object)) return refusal;
      const answer = await next();
      if (object?.includes(`${prefix}/`) && asked.method !== 'DELETE' && answer.status < 300) locked.add(object);
      return answer;
    });
  }

  /** Deletes every second object, and overwrites the others. */
  async destroyAll(path: string): Promise<void> {
    const store = await this.open(path);
    const objects = [...(await store.list(''))].flatMap(([name, files]) => files.map((file) => [name, file]));
    for (const [index, [name, file]] of objects.entries())
      await (index % 2 === 0 ? store.remove(name, [file]) : store.replace(name, file, 'overwritten'));
  }

  stop(): void {
    for (const cleanUp of this.#cleanUps) cleanUp();
  }
}

// A Redis Cluster of plain processes on loopback addresses, with a session for the profile's actions. A test can stop a
// move at any point, and choose what a restart loses.
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { promisify } from 'node:util';
import type { Session } from '../../../src/operations/databases/driver.ts';
import { until } from '../waiting.ts';

const PORT = '16790';
/** Nothing is saved, and no replica takes over, unless the test or Perdure asks for it. */
const SETTINGS = `--port ${PORT} --protected-mode no --cluster-enabled yes --cluster-replica-no-failover yes
  --cluster-allow-replica-migration no --repl-diskless-sync-delay 0 --save 3600 1`.split(/\s+/);

export class LooseRedisCluster {
  readonly #root = mkdtempSync(join(tmpdir(), 'perdure-redis-'));
  readonly #network = `127.${1 + Math.floor(Math.random() * 250)}.${Math.floor(Math.random() * 250)}`;
  readonly #servers = new Map<number, ChildProcess>();
  readonly #program: string;

  /** @param program the path of redis-server */
  constructor(program: string) {
    this.#program = program;
    // A member's scripts connect to the local server.
    const client = `#!/bin/sh\nexec ${join(dirname(program), 'redis-cli')} -h "$ADDRESS" "$@"\n`;
    writeFileSync(join(this.#root, 'redis-cli'), client, { mode: 0o755 });
  }

  address = (member: number): string => `${this.#network}.${member + 1}`;
  directory = (member: number): string => join(this.#root, `${member}`);
  signal = (member: number, signal: NodeJS.Signals) => this.#servers.get(member).kill(signal);

  async exec(member: number, [program, ...args]: readonly string[], input = ''): Promise<string> {
    const env = { PATH: `${this.#root}:${process.env.PATH}`, ADDRESS: this.address(member), REDIS_PORT: PORT };
    const running = promisify(execFile)(program, args, { env });
    running.child.stdin.on('error', () => {}).end(input);
    return (await running).stdout;
  }

  /** Runs commands, one on each line, and follows redirections. */
  cli = async (member: number, commands: string): Promise<string> =>
    (await this.exec(member, ['redis-cli', '-p', PORT, '-c'], `${commands}\n`)).replace(/^-> .*\n/gm, '').trim();

  manage = (command: string, ...options: readonly string[]) =>
    this.exec(0, ['redis-cli', '--cluster', command, `${this.address(0)}:${PORT}`, ...options, '--cluster-yes']);

  async start(member: number): Promise<void> {
    const address = this.address(member);
    const own = ['--dir', this.directory(member), '--bind', address, '--bind-source-addr', address];
    mkdirSync(this.directory(member), { recursive: true });
    this.#servers.set(member, spawn(this.#program, [...SETTINGS, ...own], { stdio: 'ignore' }));
    await until('the server answers', async () => (await this.cli(member, 'PING')) === 'PONG');
  }

  async kill(member: number): Promise<void> {
    const server = this.#servers.get(member);
    this.#servers.delete(member);
    server.kill('SIGKILL');
    await once(server, 'exit');
  }

  /** Starts three masters, and a replica of the last. */
  async create(): Promise<void> {
    await Promise.all([0, 1, 2, 3].map((member) => this.start(member)));
    await this.manage('create', ...[1, 2].map((member) => `${this.address(member)}:${PORT}`));
    const master = await this.cli(2, 'CLUSTER MYID');
    await this.cli(3, `CLUSTER MEET ${this.address(2)} ${PORT}`);
    await until('the replica follows', async () => (await this.cli(3, `CLUSTER REPLICATE ${master}`)) === 'OK');
    await until('the replica has its data', async () => (await this.cli(3, 'ROLE')).includes('connected'));
    for (const member of [0, 1, 2])
      await until('the replica is known', async () => (await this.cli(member, 'CLUSTER NODES')).includes('slave'));
  }

  get session(): Session {
    const members = [...this.#servers.keys()].toSorted().map((member) => ({
      name: `${member}`,
      container: {},
      pod: { spec: {}, status: { podIP: this.address(member) } },
    }));
    const exec = ({ name }, command: readonly string[]) => this.exec(Number(name), command);
    return { members, exec, absent: [], maxLag: 0, pause: () => pause(200) } as unknown as Session;
  }

  async remove(): Promise<void> {
    await Promise.all([...this.#servers.keys()].map((member) => this.kill(member)));
    rmSync(this.#root, { recursive: true });
  }
}

import { type ChildProcess, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, mkdtempSync, rmSync } from 'node:fs';
import { type AddressInfo, createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { text } from 'node:stream/consumers';
import { contentsOf, countedIn } from '../../../src/operations/backup/proof/contents.ts';
import type { BackupProfile } from '../../../src/operations/databases/backup-profile.ts';
import { rowsOf } from '../../../src/operations/workload/transfer/member.ts';
import { retry } from '../../rig/waiting.ts';

type Command = readonly string[];

/** A database, and scripts for its own client. */
export interface Subject {
  readonly commands: BackupProfile;
  /** Their directories come first on the PATH. Null for one that is not available. */
  programs(): readonly (string | null)[];
  /** For a server that refuses to run as root. */
  readonly isUnprivileged?: boolean;
  env(server: Server): Record<string, string>;
  /** Lines of shell, with $DATA and $PERDURE_PORT. `client` reads a script from stdin. */
  readonly shell: { readonly initialize?: string; readonly serve: string; readonly client: string };
  readonly ping: string;
  readonly types: number;
  /** Writes a table or keyspace of each type. */
  readonly seed: string;
  /** Prints every value exactly. */
  readonly print: string;
  /** Changes one value in each object whose name matches `typed`, and no count. */
  readonly change: string;
  readonly typed: RegExp;
  /** Adds data whose checksums take a measurable time. */
  readonly bulk: string;
  /** If `save` computes checksums: a line of shell that dumps without any. */
  readonly plainDump?: string;
}

async function freePorts(): Promise<number[]> {
  const listeners = [0, 1].map(() => createServer().listen(0, '127.0.0.1'));
  await Promise.all(listeners.map((each) => once(each, 'listening')));
  const ports = listeners.map((each) => (each.address() as AddressInfo).port);
  await Promise.all(listeners.map((each) => once(each.close(), 'close')));
  return ports;
}

/** A server on this host's loopback, with a profile's backup scripts beside it and no cluster. */
export class Server {
  readonly folder = mkdtempSync(join(tmpdir(), 'perdure-values-'));
  readonly data = join(this.folder, 'data');
  readonly ports: readonly number[];
  readonly options: { env: Record<string, string>; cwd: string };
  readonly #subject: Subject;
  #process: ChildProcess | undefined;

  static create = async (subject: Subject) => new Server(subject, await freePorts());

  constructor(subject: Subject, ports: readonly number[]) {
    this.#subject = subject;
    this.ports = ports;
    chmodSync(this.folder, 0o777);
    const PATH = [...subject.programs().map((program) => dirname(program)), process.env.PATH].join(':');
    this.options = {
      env: { PATH, HOME: this.folder, DATA: this.data, PERDURE_PORT: String(ports[0]), ...subject.env(this) },
      cwd: this.folder,
      ...(subject.isUnprivileged && process.getuid() === 0 && { uid: 65534, gid: 65534 }),
    };
  }

  run(command: Command, values: Record<string, string> = {}, input: Buffer | string = ''): Buffer {
    const [program, ...args] = command.map((word) =>
      word.replace(/^\{(\w+)\}$/, (_, name) => values[name] ?? '').replaceAll('/perdure-restore', this.folder),
    );
    const { status, stdout, stderr } = spawnSync(program, args, { ...this.options, input, maxBuffer: 2 ** 30 });
    if (status !== 0) throw new Error(String(stderr?.length ? stderr : stdout).slice(-2000));
    return stdout;
  }

  ask = (script: string) => this.run(['sh', '-c', this.#subject.shell.client], {}, script).toString('latin1');
  /** Without a container, the survey takes the servers of other tests on this host for this one's neighbours. */
  survey = () =>
    rowsOf(String(this.run(this.#subject.commands.survey))).filter(
      ([, name = '']) => !name.startsWith('the server on port'),
    );
  count = (state = '', checksums = 'true') =>
    countedIn(rowsOf(String(this.run(this.#subject.commands.count, { state, checksums }))));

  async initialize(): Promise<void> {
    this.run(['sh', '-c', this.#subject.shell.initialize ?? 'mkdir "$DATA"']);
    await this.start();
  }

  async start(): Promise<void> {
    this.#process = spawn('sh', ['-c', `exec ${this.#subject.shell.serve}`], { ...this.options, stdio: 'ignore' });
    await retry('the server answers', () => this.ask(this.#subject.ping), 180_000);
  }

  backUp() {
    const survey = this.survey();
    const data = this.run(this.#subject.commands.save);
    const state = survey.find(([kind]) => kind === 'state')[1];
    const locations = survey.flatMap(([kind, role, path]) =>
      kind === 'data' ? `${role}\t${path.replace(this.folder, '@')}` : [],
    );
    const owner = survey.find(([kind]) => kind === 'owner')?.[1];
    return { survey, data, state, owner, locations: locations.join('\n'), contents: contentsOf(this.count(state)) };
  }

  /** Runs a script in the middle of `save`, which stalls at a value of some megabytes of the letter a. */
  async saveAround(script: string): Promise<Buffer> {
    const [program, ...args] = this.#subject.commands.save;
    const save = spawn(program, args, this.options);
    const ended = Promise.all([once(save, 'close'), text(save.stderr)]);
    const chunks: Buffer[] = [];
    let answer: string | undefined;
    for await (const chunk of save.stdout) {
      chunks.push(chunk);
      if (chunk.includes('a'.repeat(100))) answer ??= this.ask(script);
    }
    const [[status], errors] = await ended;
    if (status !== 0 || answer === undefined) throw new Error(errors);
    return Buffer.concat(chunks);
  }

  /** Loads and checks the files, and returns what the checks printed. */
  load({ data, locations, owner = '' }: { data: Buffer; locations: string; owner?: string }): string {
    const { load, checks, recover } = this.#subject.commands;
    const values = {
      locations: locations.replaceAll('@', this.folder),
      owner,
      host: 'db-0.db.copy.svc',
      members: 'db-0',
      token: 'copy',
    };
    this.run(load, { ...values, ...(!this.#subject.commands.loadsEveryMember && { host: '' }) }, data);
    const printed = checks.filter(({ stage }) => stage === 'files').map(({ command }) => this.run(command, values));
    if (recover !== undefined) this.run(recover, values);
    return printed.join('');
  }

  async stop(): Promise<void> {
    if (this.#process?.kill()) await once(this.#process, 'close');
  }

  async remove(): Promise<void> {
    await this.stop();
    rmSync(this.folder, { recursive: true, force: true, maxRetries: 5 });
  }
}

/** A value that every subject's seed contains, so that a test can damage it in the backup. */
export const MARKER = 'find-this-value';

import { execFile } from 'node:child_process';
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import {
  type Chain,
  type Finding,
  type Fix,
  resources,
  startCluster,
  type TestCluster,
} from '../../src/testing/index.ts';

/** Where one situation is brought about: a namespace of its own, perhaps a cluster of its own. */
export interface Place {
  readonly cluster: TestCluster;
  readonly space: string;
}

export interface Situation {
  /** The cause whose ways out are taken. */
  readonly cause: string;
  /** Tells several situations of a cause apart. */
  readonly when?: string;
  /** What `why` is asked about; default sts/web. */
  readonly subject?: string | ((place: Place) => Promise<string>);
  bringAbout(place: Place): Promise<unknown>;
  /** What a user puts in for words in capitals. */
  readonly words?: Readonly<Record<string, string>>;
  /** What he does in the editor: a script for sed -E. */
  readonly edit?: string;
  /** Files he writes because a command names them. */
  readonly files?: Readonly<Record<string, string | ((place: Place) => string)>>;
  /** What a way asks for beside its commands, by a piece of its text. */
  readonly beside?: Readonly<Record<string, (place: Place) => Promise<unknown>>>;
  /** The way says itself that it has to be taken once for each member. */
  readonly again?: boolean;
  /** Nodes, for what concerns all of a cluster. */
  readonly own?: { readonly nodes: number; readonly zones?: readonly string[] };
  /** Nothing that stands in the cluster leads out: the ways only look. */
  readonly looks?: boolean;
  /** There may be nothing left to be Ready. */
  readonly gone?: boolean;
}

export const hasKubectl = (process.env.PATH ?? '')
  .split(delimiter)
  .some((folder) => existsSync(join(folder, 'kubectl')));

const LOOKS = /^kubectl (-n \S+ )?(get|describe|logs|api-resources|rollout history) /;
/** Ends only when the user ends it. */
const ENDLESS = / -w$| exec -it /;
const LONGEST_MS = 30 * 60_000;
const STEP_MS = 10_000;
/** What is well now and then is not well. */
const STEADY_MS = 60_000;

/** Some commands only look; of those a way out may consist whose other half is no command. */
const leadsOut = ({ does, commands }: Fix, { beside = {} }: Situation): boolean =>
  !commands.every((command) => LOOKS.test(command) || ENDLESS.test(command)) ||
  Object.keys(beside).some((piece) => does.includes(piece));

function findingOf(findings: readonly Finding[], cause: string): Finding | undefined {
  for (const finding of findings) {
    if (finding.cause === cause) return finding;
    const deeper = findingOf(finding.because, cause);
    if (deeper !== undefined) return deeper;
  }
  return undefined;
}

/** A cluster in virtual time with a kubectl that speaks to it. */
export class Stage {
  readonly cluster: TestCluster;
  readonly #folder = mkdtempSync(join(tmpdir(), 'perdure-ways-out-'));
  #spaces = 0;

  private constructor(cluster: TestCluster) {
    this.cluster = cluster;
    writeFileSync(join(this.#folder, 'kubeconfig'), cluster.kubeconfig!);
    // What is refused comes back to the editor: the second time it is left as it is, which ends the command.
    const editor = '#!/bin/sh\n[ -e edited ] || sed -i -E -f edit.sed "$1"\ntouch edited\n';
    writeFileSync(join(this.#folder, 'editor'), editor, { mode: 0o755 });
  }

  static async up(options: { readonly nodes: number; readonly zones?: readonly string[] }): Promise<Stage> {
    return new Stage(await startCluster({ ...options, clock: 'fast', listen: true, speed: 5000 }));
  }

  async down(): Promise<void> {
    await this.cluster.stop();
    rmSync(this.#folder, { recursive: true, force: true });
  }

  /** Takes every way out, each in a namespace of its own. Gives their number; throws what is wrong with the advice. */
  async takeAll(situation: Situation): Promise<number> {
    let ways = 1;
    for (let index = 0; index < ways; index++) ways = await this.take(situation, index);
    return ways;
  }

  /** Brings the situation about and takes one way out of it, and once all that only look. Gives the number of ways out. */
  async take(situation: Situation, index: number): Promise<number> {
    const place = await this.#place(situation.cause);
    await situation.bringAbout(place);
    const { subject = 'sts/web' } = situation;
    const asked = typeof subject === 'string' ? subject : await subject(place);
    const { ways } = await this.#found(place, asked, situation.cause);
    const leading = ways.filter((way) => leadsOut(way, situation));
    if (index === 0) for (const way of ways) if (!leading.includes(way)) await this.#run(place, situation, way);
    if (leading[index] !== undefined) await this.#take(place, situation, asked, leading[index]);
    return leading.length;
  }

  async #place(cause: string): Promise<Place> {
    const space = `${cause}-${this.#spaces++}`;
    await this.cluster.apply({ apiVersion: 'v1', kind: 'Namespace', metadata: { name: space } });
    await this.cluster.waitFor({ ...resources.SERVICE_ACCOUNTS, namespace: space }, 'default', () => true);
    return { cluster: this.cluster, space };
  }

  async #found({ cluster, space }: Place, subject: string, cause: string): Promise<Finding> {
    let chain: Chain | undefined;
    for (const end = cluster.now() + LONGEST_MS; cluster.now() < end; await cluster.advance(STEP_MS)) {
      chain = await cluster.explain(subject, space);
      const finding = findingOf(chain.findings, cause);
      if (finding !== undefined && finding.severity !== 'waits') return finding;
    }
    throw new Error(`${cause} is not found: ${JSON.stringify(chain, null, 1)}`);
  }

  async #take(place: Place, situation: Situation, subject: string, way: Fix): Promise<void> {
    const { cluster, space } = place;
    const { cause } = situation;
    const said = await this.#run(place, situation, way);
    const end = cluster.now() + LONGEST_MS;
    let chain: Chain | undefined;
    let well = false;
    while (cluster.now() < end) {
      chain = await cluster.explain(subject, space).catch((error: Error) => {
        if (/^there is no/.test(error.message)) return undefined;
        throw error;
      });
      if (chain === undefined && situation.gone === true) return;
      const open = findingOf(chain?.findings ?? [], cause)?.ways.find(({ does }) => does === way.does);
      // Without a chain it may be about to be made anew.
      const rests = chain !== undefined && chain.state !== 'blocked' && chain.state !== 'waiting';
      if (rests && open === undefined && well) return;
      well = rests && open === undefined;
      if (situation.again === true && open !== undefined && rests) await this.#run(place, situation, open);
      await cluster.advance(well ? STEADY_MS : STEP_MS);
    }
    throw new Error(`"${way.does}" does not lead out of ${cause}:\n${said}\n${JSON.stringify(chain, null, 1)}`);
  }

  /** Runs the commands word for word, as a user does in his shell. */
  async #run(place: Place, situation: Situation, way: Fix): Promise<string> {
    const folder = join(this.#folder, place.space);
    mkdirSync(folder, { recursive: true });
    const { edit = '', files = {}, words = {}, beside = {} } = situation;
    for (const [name, text] of Object.entries(files))
      writeFileSync(join(folder, name), typeof text === 'string' ? text : text(place));
    writeFileSync(join(folder, 'edit.sed'), edit);
    rmSync(join(folder, 'edited'), { force: true });
    let said = '';
    for (const command of way.commands) {
      if (ENDLESS.test(command)) continue;
      const filled = command.replace(/(?<![\w-])[A-Z]{4,}(?![\w-])/g, (word) => words[word] ?? word);
      said += `$ ${filled}\n${await this.#shell(filled, folder)}`;
    }
    for (const [piece, act] of Object.entries(beside)) if (way.does.includes(piece)) await act(place);
    return said;
  }

  #shell(command: string, folder: string): Promise<string> {
    const env = {
      PATH: process.env.PATH,
      HOME: this.#folder,
      KUBECONFIG: join(this.#folder, 'kubeconfig'),
      KUBE_EDITOR: join(this.#folder, 'editor'),
    };
    return new Promise((resolve, reject) => {
      execFile('sh', ['-c', command], { cwd: folder, env, timeout: 30_000 }, (error, stdout, stderr) => {
        if (error === null) resolve(stdout + stderr);
        else reject(new Error(`$ ${command}\n${stdout}${stderr}${error.killed === true ? 'it does not end' : ''}`));
      });
    });
  }
}

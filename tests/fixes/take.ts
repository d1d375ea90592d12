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

/** Where a situation is set up: a dedicated namespace, possibly in a dedicated cluster. */
export interface Place {
  readonly cluster: TestCluster;
  readonly space: string;
}

export interface Situation {
  /** The cause whose fixes are applied. */
  readonly cause: string;
  /** Distinguishes several situations for one cause. */
  readonly when?: string;
  /** What `why` is asked about; default sts/web. */
  readonly subject?: string | ((place: Place) => Promise<string>);
  setUp(place: Place): Promise<unknown>;
  /** Values for the placeholders in the commands. */
  readonly words?: Readonly<Record<string, string>>;
  /** What the user does in the editor, as a script for sed -E. */
  readonly edit?: string;
  /** Files that the commands name. */
  readonly files?: Readonly<Record<string, string | ((place: Place) => string)>>;
  /** What the user does in addition to a fix's commands, keyed by part of a command. */
  readonly manualSteps?: Readonly<Record<string, (place: Place) => Promise<unknown>>>;
  /** The fix must be applied once for each member. */
  readonly again?: boolean;
  /** The nodes of a dedicated cluster. */
  readonly own?: { readonly nodes: number; readonly zones?: readonly string[] };
  /** All of its fixes are read-only. */
  readonly readOnly?: boolean;
  /** The fix may delete the subject. */
  readonly gone?: boolean;
}

export const hasKubectl = (process.env.PATH ?? '')
  .split(delimiter)
  .some((folder) => existsSync(join(folder, 'kubectl')));

const READ_ONLY = /^kubectl (-n \S+ )?(get|describe|logs|api-resources|rollout history) |^perdure volumes -n /;
/** Simulated pods copy no files, so this runs with --dry-run, which shows that it accepts the case. */
const COPIES = /^perdure move /;
const BIN = join(import.meta.dirname, '../../bin');
/** Runs until the user interrupts it. */
const ENDLESS = / -w$| exec -it /;
const LONGEST_MS = 30 * 60_000;
const STEP_MS = 10_000;
/** The subject must stay healthy for this long. */
const STEADY_MS = 60_000;

const manualStepsOf = ({ commands }: Fix, { manualSteps = {} }: Situation) =>
  Object.entries(manualSteps).filter(([part]) => commands.some((command) => command.includes(part)));

/** Whether applying the fix changes anything, through its commands or through a manual step. */
const changesSomething = (fix: Fix, situation: Situation): boolean =>
  !fix.commands.every((command) => [READ_ONLY, ENDLESS, COPIES].some((each) => each.test(command))) ||
  manualStepsOf(fix, situation).length > 0;

/** The test cluster runs in this process, so `perdure down` would reach some other cluster. */
const restartsPerdure = ({ commands }: Fix): boolean =>
  commands.some((command) => /^perdure (up|down|image) /.test(command));

const sameCommands = (a: Fix, b: Fix): boolean =>
  a.commands.length === b.commands.length &&
  a.commands.every((command, index) => withoutOrdinals(command) === withoutOrdinals(b.commands[index]!));
const withoutOrdinals = (command: string): string => command.replace(/-\d+\b/g, '');

function findingOf(findings: readonly Finding[], cause: string): Finding | undefined {
  for (const finding of findings) {
    if (finding.cause === cause) return finding;
    const deeper = findingOf(finding.because, cause);
    if (deeper !== undefined) return deeper;
  }
  return undefined;
}

/** A cluster in virtual time with a kubectl that points at it. */
export class Stage {
  readonly cluster: TestCluster;
  readonly #folder = mkdtempSync(join(tmpdir(), 'perdure-fixes-'));
  #spaces = 0;

  private constructor(cluster: TestCluster) {
    this.cluster = cluster;
    writeFileSync(join(this.#folder, 'kubeconfig'), cluster.kubeconfig!);
    // kubectl reopens the editor after a rejected edit. Leaving the file unchanged the second time ends the command.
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

  /** Applies each fix in a separate namespace. Returns their number, and throws if one does not work. */
  async applyAll(situation: Situation): Promise<number> {
    let ways = 1;
    for (let index = 0; index < ways; index++) ways = await this.take(situation, index);
    return ways;
  }

  /** Sets up the situation and applies one fix; with index 0, also runs the read-only ones. Returns the number of fixes. */
  async take(situation: Situation, index: number): Promise<number> {
    const place = await this.#place(situation.cause);
    await situation.setUp(place);
    const { subject = 'sts/web' } = situation;
    const asked = typeof subject === 'string' ? subject : await subject(place);
    const ways = (await this.#found(place, asked, situation.cause)).ways.filter((fix) => !restartsPerdure(fix));
    const effective = ways.filter((fix) => changesSomething(fix, situation));
    if (index === 0) for (const fix of ways) if (!effective.includes(fix)) await this.#run(place, situation, fix);
    if (effective[index] !== undefined) await this.#take(place, situation, asked, effective[index]);
    return effective.length;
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
    throw new Error(`${cause} was not reported: ${JSON.stringify(chain, null, 1)}`);
  }

  async #take(place: Place, situation: Situation, subject: string, fix: Fix): Promise<void> {
    const { cluster, space } = place;
    const { cause } = situation;
    const output = await this.#run(place, situation, fix);
    const end = cluster.now() + LONGEST_MS;
    let chain: Chain | undefined;
    let healthy = false;
    while (cluster.now() < end) {
      chain = await cluster.explain(subject, space).catch((error: Error) => {
        if (error instanceof RangeError) return undefined;
        throw error;
      });
      if (chain === undefined && situation.gone === true) return;
      const open = findingOf(chain?.findings ?? [], cause)?.ways.find((other) => sameCommands(other, fix));
      // Without a chain, the subject may be about to be recreated.
      const settled = chain !== undefined && chain.state !== 'blocked' && chain.state !== 'waiting';
      if (settled && open === undefined && healthy) return;
      healthy = settled && open === undefined;
      if (situation.again === true && open !== undefined && settled) await this.#run(place, situation, open);
      await cluster.advance(healthy ? STEADY_MS : STEP_MS);
    }
    throw new Error(`"${fix.does}" does not fix ${cause}:\n${output}\n${JSON.stringify(chain, null, 1)}`);
  }

  /** Runs the commands verbatim in a shell. */
  async #run(place: Place, situation: Situation, fix: Fix): Promise<string> {
    const folder = join(this.#folder, place.space);
    mkdirSync(folder, { recursive: true });
    const { edit = '', files = {}, words = {} } = situation;
    for (const [name, text] of Object.entries(files))
      writeFileSync(join(folder, name), typeof text === 'string' ? text : text(place));
    writeFileSync(join(folder, 'edit.sed'), edit);
    rmSync(join(folder, 'edited'), { force: true });
    let output = '';
    for (const command of fix.commands) {
      if (ENDLESS.test(command)) continue;
      const filled = command.replace(/(?<![\w-])[A-Z]{4,}(?![\w-])/g, (word) => words[word] ?? word);
      output += `$ ${filled}\n${await this.#shell(COPIES.test(filled) ? `${filled} --dry-run` : filled, folder)}`;
    }
    for (const [, act] of manualStepsOf(fix, situation)) await act(place);
    return output;
  }

  #shell(command: string, folder: string): Promise<string> {
    const env = {
      PATH: `${BIN}${delimiter}${process.env.PATH}`,
      HOME: this.#folder,
      KUBECONFIG: join(this.#folder, 'kubeconfig'),
      KUBE_EDITOR: join(this.#folder, 'editor'),
    };
    return new Promise((resolve, reject) => {
      execFile('sh', ['-c', command], { cwd: folder, env, timeout: 30_000 }, (error, stdout, stderr) => {
        if (error === null) resolve(stdout + stderr);
        else reject(new Error(`$ ${command}\n${stdout}${stderr}${error.killed === true ? 'timed out' : ''}`));
      });
    });
  }
}

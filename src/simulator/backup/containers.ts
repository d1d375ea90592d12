import { createHash } from 'node:crypto';
import type { Readable } from 'node:stream';
import { type Clock, sleep } from '../../base/clock.ts';
import type { Client } from '../../client/client.ts';
import type { ExecRequest, ExecStreams, PodExec } from '../../client/exec.ts';
import { PERSISTENT_VOLUME_CLAIMS, PERSISTENT_VOLUMES, PODS } from '../../client/resources.ts';
import { isFindFile } from '../../operations/changes/set/find-file.ts';
import { END_OF_OUTPUT } from '../../operations/members/transport.ts';
import type { KubeObject } from '../../schema/object.ts';
import { type RowsMember, runCommand } from './rows.ts';

const EXEC_MS = 100;

/**
 * Reads a request that the backup engine (operations/workload/transfer) sends to a container's stdin. The request has a
 * line with the number of arguments, then one argument per line, then any data.
 */
export async function readRequest(
  input: Readable,
): Promise<{ readonly words: readonly string[]; readonly data: string }> {
  const chunks = input[Symbol.asyncIterator]();
  let received = Buffer.alloc(0);
  for (;;) {
    const { done, value } = await chunks.next();
    if (!done) received = Buffer.concat([received, value]);
    const [count = '', ...lines] = received.toString('utf8').split('\n');
    const words = lines
      .slice(0, Number(count))
      .map((line) => line.replace(/\\(.)/g, (_, next) => (next === 'n' ? '\n' : next)));
    if (done || (lines.length > Number(count) && words[2] !== 'in'))
      return { words, data: lines.slice(Number(count)).join('\n') };
  }
}

/**
 * Runs the simulated database's commands in simulated pods. The database's rows belong to a volume, and are lost when
 * that volume is deleted.
 */
export class SimulatedContainers implements PodExec {
  readonly #client: Client;
  readonly #clock: Clock;
  /** Rows by PersistentVolume UID, or by pod UID for other volume types. */
  readonly #volumes = new Map<string, string[]>();

  constructor(client: Client, clock: Clock) {
    this.#client = client;
    this.#clock = clock;
  }

  async member(namespace: string, pod: string): Promise<RowsMember> {
    const { metadata, spec, status } = await this.#client.get<KubeObject>({ ...PODS, namespace }, pod);
    const isInitializing = status.initContainerStatuses?.some(
      ({ state }: { state?: { running?: object } }) => state?.running,
    );
    if (status.phase !== 'Running' && !isInitializing) throw new Error(`pod ${pod} is not running`);
    const { name, mountPath = '/' } = spec.containers[0].volumeMounts?.[0] ?? {};
    const claimName = spec.volumes?.find((each: { name: string }) => each.name === name)?.persistentVolumeClaim
      ?.claimName;
    const claim = claimName && (await this.#client.get({ ...PERSISTENT_VOLUME_CLAIMS, namespace }, claimName));
    const owner = claim && (await this.#client.get(PERSISTENT_VOLUMES, claim.spec.volumeName));
    const uid: string = (owner?.metadata ?? metadata).uid;
    if (!this.#volumes.has(uid)) this.#volumes.set(uid, []);
    return { pod, mountPath, rows: this.#volumes.get(uid)! };
  }

  async exec(
    { namespace, pod, command }: ExecRequest,
    { input, output, errors, signal }: ExecStreams = {},
  ): Promise<void> {
    await sleep(this.#clock, EXEC_MS);
    const member = await this.member(namespace, pod);
    // A simulated container has no files outside its volumes.
    if (isFindFile(command)) return;
    // A simulated volume has one file for each row, which Perdure samples to recognize the data later.
    if (['sample', 'stat'].includes(command[4] ?? '')) {
      const files = member.rows.map(
        (row) => `1 0 ${member.mountPath}/${createHash('sha256').update(row).digest('hex')}\n`,
      );
      return void output?.write(`${files.join('')}${END_OF_OUTPUT}`);
    }
    if (input === undefined) return void output?.write(runCommand(member, command[1], ''));
    const { words, data } = await readRequest(input);
    signal?.throwIfAborted();
    const [, tag, direction, program, name, , , helper, ...paths] = words;
    // Imitates the backup engine's helper script, which resolves paths and looks for extra files. A simulated volume
    // has no symlinks or extra files, so each path resolves to itself and the search finds nothing.
    const own = (): string => (helper === 'resolve' ? paths.map((path) => `${path}\n`).join('') : '');
    const printed = program === 'sh' ? own() : runCommand(member, name, data);
    const measured = Buffer.from(direction === 'in' ? data : printed);
    if (direction === 'out') await new Promise((resolve) => output?.write(measured, resolve));
    const sha256 = createHash('sha256').update(measured).digest('hex');
    const size = `size ${measured.toString('utf8').split('\n').length - 1} ${measured.length}`;
    errors?.write(['exit 0', 'copied', size, `sha256 ${sha256}`].map((line) => `${tag} ${line}\n`).join(''));
    await sleep(this.#clock, EXEC_MS);
  }
}

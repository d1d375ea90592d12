// A server that its container's entrypoint does not pass the stop signal to is killed when the grace period ends, and so
// is one that waits for its clients. A crash loses what the server does not log before it acknowledges. So Perdure asks
// a leader beforehand what a crash would lose, and signals the server itself if it lingers.
import type { Context } from '../base/context.ts';
import { containersOf, graceSeconds, isTerminating } from '../base/facts/pod-facts.ts';
import type { Pod } from '../base/observed.ts';
import { listed, shortened } from '../base/text.ts';
import type { DataProfile } from '../databases/profile.ts';
import { shell } from '../databases/shell/script.ts';
import { memberTransport } from '../members/transport.ts';

/** How long the question, with its checkpoint, may take. */
const PREPARE_MS = 10 * 60_000;
const PATIENCE_MS = 3000;
const SIGKILLED = 137;

/** A server removes its PID file as the last step of a clean shutdown. */
const SHUT_DOWN = `read -r pid <"$3" || exit 1
case $pid in '' | 0 | *[!0-9]*) exit 1 ;; esac
kill -s "$2" "$pid" || exit 1
while [ -e "$3" ]; do sleep 0.2 2>/dev/null || sleep 1; done
echo stopped`;

interface Ending {
  /** Undefined if the container's end was not seen. */
  readonly exitCode: number | undefined;
  /** `confirmed`: the server was seen to finish its shutdown. `overdue`: it still ran when the grace period ended. */
  readonly signal: 'unsent' | 'sent' | 'confirmed' | 'overdue';
}

/** An entrypoint that ends because we stopped its server may have any exit code, except that of a kill. */
export function hasCrashed({ exitCode, signal }: Ending): boolean {
  if (signal === 'confirmed' || exitCode === 0) return false;
  return exitCode === undefined ? signal === 'overdue' : signal === 'unsent' || exitCode === SIGKILLED;
}

type Exec = (command: readonly string[], timeoutMs: number) => Promise<string>;

/** Follows the stop of one leader. */
export class Shutdown {
  readonly #context: Context;
  readonly #pod: Pod;
  readonly #container: string;
  #command: readonly string[] | undefined;
  #ending: Ending = { exitCode: undefined, signal: 'unsent' };
  #since: number | undefined;
  /** What a crash would lose. */
  atStake: readonly string[] = [];

  constructor(context: Context, pod: Pod, container: string) {
    this.#context = context;
    this.#pod = pod;
    this.#container = container;
  }

  /** Call it just before the stop is requested. */
  async prepare({ ask, signal }: NonNullable<DataProfile['shutdown']>, exec: Exec): Promise<this> {
    try {
      const [pidFile, ...atStake] = (await exec(ask, PREPARE_MS)).split('\n').filter(Boolean);
      if (!pidFile?.startsWith('/')) throw new Error('it named no PID file');
      this.#command = shell([SHUT_DOWN], 'shut-down', signal, pidFile);
      this.atStake = atStake;
    } catch (error) {
      this.#context.signal.throwIfAborted();
      this.atStake = [`writes, for all that is known (${shortened((error as Error).message)})`];
    }
    return this;
  }

  /** Call it repeatedly with the current pods. Returns true once there is nothing more to do or to see. */
  async follow(pods: readonly (Pod | null)[]): Promise<boolean> {
    const { client, clock, signal } = this.#context;
    const pod = pods.find((each) => each?.metadata.uid === this.#pod.metadata.uid);
    if (!pod) return true;
    if (!isTerminating(pod)) return false;
    const { state } = containersOf(pod).find(({ status }) => status?.name === this.#container)?.status ?? {};
    this.#ending = { ...this.#ending, exitCode: state?.terminated?.exitCode };
    if (state?.running === undefined || this.#command === undefined || this.#ending.signal !== 'unsent') return true;
    this.#since ??= clock.monotonic();
    const graceMs = 1000 * graceSeconds(pod);
    const hasHook = pod.spec.containers.some(({ name, lifecycle }) => name === this.#container && lifecycle?.preStop);
    if (clock.monotonic() - this.#since < (hasHook ? graceMs / 2 : Math.min(PATIENCE_MS, graceMs / 5))) return false;
    const printed = await memberTransport(client, clock, graceMs)
      .exec(pod, this.#container, this.#command)
      .catch(() => '');
    signal.throwIfAborted();
    const isOverdue = clock.monotonic() - this.#since > 0.9 * graceMs;
    const outcome = printed.trim() === 'stopped' ? 'confirmed' : isOverdue ? 'overdue' : 'sent';
    this.#ending = { ...this.#ending, signal: outcome };
    return true;
  }

  /** Why the stop may have lost acknowledged writes, or null. */
  whyLost(): string | null {
    if (this.atStake.length === 0 || !hasCrashed(this.#ending)) return null;
    return `${this.#pod.metadata.name} was not shut down cleanly, so it may have lost ${listed(this.atStake)}`;
  }
}

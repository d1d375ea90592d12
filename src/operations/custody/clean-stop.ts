// The kubelet kills a server that outlasts its grace period: because it saves slowly, waits for its clients, or never
// gets the stop signal from its entrypoint. That loses what the server holds only in memory. So Perdure saves a member
// or asks it what a crash would lose, signals the server itself if it lingers, and checks how it ended.
import { type Context, OperationError } from '../base/context.ts';
import { containersOf, graceSeconds, isReady, isTerminating } from '../base/facts/pod-facts.ts';
import type { MemberFacts } from '../base/member-facts.ts';
import type { Pod } from '../base/observed.ts';
import { listed, shortened } from '../base/text.ts';
import type { DataProfile } from '../databases/profile.ts';
import { shell } from '../databases/shell/script.ts';
import { memberTransport } from '../members/transport.ts';
import { isSaveOutdated, MARGIN_SECONDS } from '../policy/write-pause.ts';
import { type Sighting, trackPod } from './pod-tracker.ts';
import { flagFor } from './risks.ts';

const SAVE_MS = 60 * 60_000;
/** How long the question of what is at stake, with its checkpoint, may take. */
const ASK_MS = 10 * 60_000;
/** Other members are down during a renewed save, so it gets less time than the first. */
const RENEW_MS = 60_000;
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
  /** The server was saved, and refused writes from then until it ended. */
  readonly isSealed: boolean;
}

/** An entrypoint that ends because we stopped its server may have any exit code, except that of a kill. */
export function judgeEnding({ exitCode, signal, isSealed }: Ending): 'clean' | 'crashed' | 'unknown' {
  if (isSealed || signal === 'confirmed' || exitCode === 0) return 'clean';
  if (exitCode === undefined) return signal === 'overdue' ? 'crashed' : 'unknown';
  return signal === 'unsent' || exitCode === SIGKILLED ? 'crashed' : 'clean';
}

/** Whether the member has to be saved before it stops. A member without persistence has nowhere to save to. */
export const needsSaving = (profile: DataProfile | undefined, report: MemberFacts | undefined): boolean =>
  profile?.saveBeforeStop !== undefined && report?.role != null && !report.appends && report.persistent !== false;

function unlessAccepted(context: Context, loss: string, advice: string): void {
  if (!context.accepted?.includes('volatile-data'))
    throw new OperationError(`${loss}. ${advice}, pass ${flagFor('volatile-data')}`);
  context.warn('accepted', loss);
}

/** Handles `MemberStop.loss` for data that is still needed. @throws OperationError unless the user has accepted it */
export const failOnLoss = (context: Context, loss: string): void =>
  unlessAccepted(
    context,
    loss,
    'Check its data. To let it stop cleanly, start the server with exec, and raise terminationGracePeriodSeconds. To go on after such a stop',
  );

export interface StoppingMember {
  readonly pod: Pod;
  readonly container: string;
  readonly profile: DataProfile;
  readonly report: MemberFacts;
  /** The pods that stop one after another, including this one. */
  readonly among: readonly Pod[];
  /** Runs one of the profile's commands in the member. */
  exec(command: readonly string[], timeoutMs: number): Promise<string>;
  /** Saves the member to another volume than its own, and keeps its writes paused for this long. */
  readonly saveElsewhere?: ((seconds: number) => Promise<void>) | undefined;
}

/**
 * Saves what a member holds only in memory. Returns the time until which it has no unsaved writes, or undefined if it
 * was not saved. @throws OperationError if the save fails, and the user has not accepted that
 */
export async function saveMember(context: Context, member: StoppingMember): Promise<number | undefined> {
  const { profile, report, among, saveElsewhere } = member;
  const isStranded = saveElsewhere !== undefined && report.cannotSave === true;
  if (!isStranded && !needsSaving(profile, report)) return undefined;
  const seconds = among.reduce((sum, { spec }) => sum + (spec.terminationGracePeriodSeconds ?? 30), MARGIN_SECONDS);
  const command = profile.saveBeforeStop!.map((word) => (word === '{seconds}' ? `${seconds}` : word));
  context.report({ kind: 'waiting', reason: `saving the data of ${report.name}` });
  const elsewhere = (error?: unknown): Promise<string> =>
    saveElsewhere === undefined ? Promise.reject(error) : saveElsewhere(seconds).then(() => 'sealed');
  try {
    const outcome = (await (isStranded ? elsewhere() : member.exec(command, SAVE_MS).catch(elsewhere))).trim();
    if (outcome !== 'sealed' && outcome !== 'saved') throw new Error('the save was not confirmed');
    return context.clock.now() + (outcome === 'sealed' ? seconds * 1000 : 0);
  } catch (error) {
    context.signal.throwIfAborted();
    const loss = `${report.name} could not save its data${report.directory ? ` in ${report.directory}` : ''} (${(error as Error).message}), so a stop may lose its latest writes`;
    return void unlessAccepted(context, loss, 'To stop it anyway');
  }
}

interface Preparation {
  /** What a crash would lose. */
  readonly atStake: readonly string[];
  readonly shutDown?: readonly string[] | undefined;
  readonly sealedUntil?: number | undefined;
  readonly savedAt?: number | undefined;
}

async function askWhatIsAtStake({ signal }: Context, member: StoppingMember): Promise<Preparation> {
  const { shutdown } = member.profile;
  if (shutdown === undefined) return { atStake: [] };
  try {
    const [pidFile, ...atStake] = (await member.exec(shutdown.ask, ASK_MS)).split('\n').filter(Boolean);
    if (!pidFile?.startsWith('/')) throw new Error('it named no PID file');
    return { atStake, shutDown: shell([SHUT_DOWN], 'shut-down', shutdown.signal, pidFile) };
  } catch (error) {
    signal.throwIfAborted();
    return { atStake: [`writes, for all that is known (${shortened((error as Error).message)})`] };
  }
}

/**
 * Call it for a leader, just before its stop is requested. Returns undefined if the stop need not be followed.
 * @throws OperationError as `saveMember` does
 */
export async function prepareStop(context: Context, member: StoppingMember): Promise<MemberStop | undefined> {
  const { atStake: unlogged, shutDown } = await askWhatIsAtStake(context, member);
  const sealedUntil = await saveMember(context, member);
  const savedAt = sealedUntil === undefined ? undefined : context.clock.now();
  const atStake = sealedUntil === undefined ? unlogged : [...unlogged, 'the writes since it was saved'];
  if (atStake.length === 0 && shutDown === undefined) return undefined;
  const look = await trackPod(context, member.pod, atStake.length > 0);
  return new MemberStop(context, member, { atStake, shutDown, sealedUntil, savedAt }, look);
}

/** Follows the stop of one leader. */
export class MemberStop {
  readonly #context: Context;
  readonly #member: StoppingMember;
  #prepared: Preparation;
  readonly #look: () => Promise<Sighting>;
  #signal: Ending['signal'] = 'unsent';
  #since: number | undefined;
  #ending: Ending | undefined;

  constructor(context: Context, member: StoppingMember, prepared: Preparation, look: () => Promise<Sighting>) {
    this.#context = context;
    this.#member = member;
    this.#prepared = prepared;
    this.#look = look;
  }

  get mayLoseWrites(): boolean {
    return this.#prepared.atStake.length > 0;
  }

  /**
   * Call it after any work between `prepareStop` and the request to stop. Returns whether the member was saved again.
   * @throws OperationError as `saveMember` does
   */
  async saveIfOutdated(): Promise<boolean> {
    const { clock } = this.#context;
    const { savedAt } = this.#prepared;
    if (savedAt === undefined || !isSaveOutdated(savedAt, clock.now())) return false;
    const sealedUntil = await saveMember(this.#context, this.#member);
    this.#prepared = { ...this.#prepared, sealedUntil, savedAt: clock.now() };
    return true;
  }

  /** Why the stop may have lost acknowledged writes. Null if it has not, or `follow` has not yet returned true. */
  get loss(): string | null {
    if (this.#ending === undefined || !this.mayLoseWrites) return null;
    const { name } = this.#member.report;
    const { exitCode } = this.#ending;
    const how = {
      clean: null,
      crashed: `${name} was not shut down cleanly${exitCode === undefined ? '' : ` (exit code ${exitCode})`}`,
      unknown: `it is not known how ${name} stopped (its node did not report that, or pods could not be watched)`,
    }[judgeEnding(this.#ending)];
    return how && `${how}, so it may have lost ${listed(this.#prepared.atStake)}`;
  }

  /** Call it repeatedly. Returns true once the member's container has ended. */
  async follow(): Promise<boolean> {
    if (this.#ending !== undefined) return true;
    const { pod, isGone } = await this.#look();
    if (!isGone && !isTerminating(pod)) {
      await this.#keepSealed(pod);
      return false;
    }
    const { running, terminated } =
      containersOf(pod).find(({ status }) => status?.name === this.#member.container)?.status?.state ?? {};
    if (!isGone && running !== undefined) {
      await this.#signalIfLingering(pod);
      return false;
    }
    this.#ending = {
      // The kubelet makes up an exit code for a container that it cannot find.
      exitCode: terminated?.reason === 'ContainerStatusUnknown' ? undefined : terminated?.exitCode,
      signal: this.#signal,
      isSealed: this.#context.clock.now() < (this.#prepared.sealedUntil ?? 0),
    };
    return true;
  }

  /** A leader's turn to stop may come late, as when an earlier member's node has died. Its writes must stay paused. */
  async #keepSealed(pod: Pod): Promise<void> {
    const { clock, signal } = this.#context;
    const { savedAt, sealedUntil = 0 } = this.#prepared;
    const wouldOutlast = sealedUntil - clock.now() > 1000 * (graceSeconds(pod) + MARGIN_SECONDS / 2);
    if (savedAt === undefined || wouldOutlast || !isSaveOutdated(savedAt, clock.now()) || !isReady(pod)) return;
    const member = this.#member;
    const exec = (command: readonly string[]): Promise<string> => member.exec(command, RENEW_MS);
    const renewed = await saveMember(this.#context, { ...member, exec }).catch(() => {
      signal.throwIfAborted();
      // The former seal stands, and `loss` reports a stop that outlasts it.
      return sealedUntil;
    });
    this.#prepared = { ...this.#prepared, sealedUntil: renewed ?? sealedUntil, savedAt: clock.now() };
  }

  async #signalIfLingering(pod: Pod): Promise<void> {
    const { client, clock, signal } = this.#context;
    const { container } = this.#member;
    const { shutDown } = this.#prepared;
    if (shutDown === undefined || this.#signal !== 'unsent') return;
    this.#since ??= clock.monotonic();
    const graceMs = 1000 * graceSeconds(pod);
    const hasHook = pod.spec.containers.some(({ name, lifecycle }) => name === container && lifecycle?.preStop);
    if (clock.monotonic() - this.#since < (hasHook ? graceMs / 2 : Math.min(PATIENCE_MS, graceMs / 5))) return;
    // The command also fails if the container ends with its server.
    const printed = await memberTransport(client, clock, graceMs)
      .exec(pod, container, shutDown)
      .catch(() => '');
    signal.throwIfAborted();
    const isOverdue = clock.monotonic() - this.#since > 0.9 * graceMs;
    this.#signal = printed.trim() === 'stopped' ? 'confirmed' : isOverdue ? 'overdue' : 'sent';
  }
}

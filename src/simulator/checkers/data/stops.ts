import type { KubeObject } from '../../../schema/object.ts';
import type { Database } from '../../database/database.ts';
import { DATABASE } from '../../database/in-world.ts';
import type { JournalEntry } from '../../observe/journal.ts';
import type { CheckerContext } from '../checker.ts';
import type { CallEntry } from '../decisions.ts';
import { isReady, isTerminating, ordinalOf, replicasOf, setKey } from '../facts.ts';

/** So old may be what a stop was judged by: members were asked, and who has leave was stored, before it came. */
export const JUDGED_WITHIN_MS = 20_000;
/** So long a delete may be under way: a silent member is asked again after each conflict. */
const REQUEST_MS = 60_000;
const PODS = 'core/pods/default/';
const LET_GO = 'perdure.dev/let-go';
export const POLICY_KEY = `perdure.dev/datapolicies/default/${DATABASE}`;
export const SET_KEY = setKey('default', DATABASE);

/** A member of the database that begins to stop by somebody's will, although nothing was wrong with it. */
export interface Stop {
  readonly pod: KubeObject;
  readonly name: string;
  /** It does not come back: the set has had fewer members for some time. */
  readonly leaves: boolean;
  /** Its user had it forgotten by force while nobody could reach its node, and so know what it has. */
  readonly forgotten: boolean;
}

/** Tells of members that are stopped, whoever asks for it: what broke by itself, and what its user insisted on, is not among them. */
export class Stops<D extends Pick<Database, 'isMember'> = Database> {
  readonly database: D;
  readonly #context: CheckerContext;
  readonly #onStop: (stop: Stop) => void;
  readonly #readySinceMs = new Map<string, number>();
  readonly #lastReadyMs = new Map<string, number>();
  readonly #leftMs = new Map<string, number>();
  readonly #letGoAtMs = new Map<string, number>();
  readonly #forcedAtMs = new Map<string, number>();
  /** Pods with leave to go because their users insist: it lasts until they are gone, however late that is. */
  readonly #insisted = new Set<string>();
  #scaledAtMs = 0;
  /** Pods whose own nodes said that they ended. */
  readonly #ended = new Set<string>();

  constructor(context: CheckerContext, database: D, onStop: (stop: Stop) => void) {
    this.#context = context;
    this.database = database;
    this.#onStop = onStop;
  }

  #setOf(member: string): KubeObject | null {
    return this.#context.history.now(setKey('default', member.replace(/-\d+$/, '')));
  }

  get policy(): KubeObject | null {
    return this.#context.history.now(POLICY_KEY);
  }

  wasLetGo(member: string, withinMs = JUDGED_WITHIN_MS): boolean {
    return this.#isWithin(this.#letGoAtMs.get(member), withinMs);
  }

  /** Whether it became Ready since then, or left the set for good: one that is added later is another. */
  isBackSince(member: string, ms: number): boolean {
    return Math.max(this.#lastReadyMs.get(member) ?? 0, this.#leftMs.get(member) ?? 0) >= ms;
  }

  #noteLeft(): void {
    for (const name of this.#lastReadyMs.keys()) {
      const set = this.#setOf(name);
      const isSurplus = set !== null && Number(name.split('-').at(-1)) >= replicasOf(set);
      if (isSurplus && this.#context.history.now(`${PODS}${name}`) === null)
        this.#leftMs.set(name, this.#context.clock.monotonic());
    }
  }

  /** Ready for so long that everybody knew. */
  isSound(member: string): boolean {
    const since = this.#readySinceMs.get(member);
    return since !== undefined && !this.#isWithin(since, JUDGED_WITHIN_MS);
  }

  #isWithin(ms: number | undefined, withinMs: number): boolean {
    return ms !== undefined && this.#context.clock.monotonic() - ms <= withinMs;
  }

  on(entry: JournalEntry): void {
    if (entry.kind === 'call') this.#called(entry);
    if (entry.kind !== 'write') return;
    const { key, type, previous, entry: written } = entry.event;
    const now = this.#context.clock.monotonic();
    if (key === POLICY_KEY) {
      const { permit } = written.value.status ?? {};
      if (permit?.reason === 'LetGo' && this.wasLetGo(permit.member)) this.#insisted.add(permit.uid);
      for (const policy of [previous?.value, written.value]) {
        const member: string | undefined = policy?.metadata.annotations?.[LET_GO];
        if (member !== undefined) this.#letGoAtMs.set(member, now);
      }
    }
    const isSet = key.startsWith(SET_KEY);
    if (isSet && replicasOf(written.value) !== replicasOf(previous?.value ?? written.value)) this.#scaledAtMs = now;
    if (isSet || type === 'delete') this.#noteLeft();
    const name = key.slice(PODS.length);
    if (!key.startsWith(PODS) || !this.database.isMember(name)) return;
    const before = previous?.value;
    const pod = type === 'delete' ? null : written.value;
    const stops = before !== undefined && !isTerminating(before) && (pod === null || isTerminating(pod));
    if (stops) this.#stopped(before, name);
    if (pod === null || !isReady(pod) || isTerminating(pod)) this.#readySinceMs.delete(name);
    else if (!this.#readySinceMs.has(name)) {
      this.#readySinceMs.set(name, now);
      this.#lastReadyMs.set(name, now);
    }
  }

  #called({ call }: CallEntry): void {
    const { verb, target, program, options, name } = call;
    if (
      verb === 'delete' &&
      target.resource === 'pods' &&
      program === 'administrator' &&
      options?.gracePeriodSeconds === 0
    )
      this.#forcedAtMs.set(name, this.#context.clock.monotonic());
    if (verb === 'delete' && target.resource === 'pods' && program.startsWith('kubelet/'))
      this.#ended.add(options?.preconditions?.uid ?? '');
  }

  #stopped(pod: KubeObject, name: string): void {
    const [set, policy] = [this.#setOf(name), this.policy];
    if (set === null || policy === null || isTerminating(set) || replicasOf(set) === 0) return;
    if (
      !this.isSound(name) ||
      this.wasLetGo(name) ||
      this.#insisted.has(pod.metadata.uid ?? '') ||
      this.#ended.has(pod.metadata.uid ?? '')
    )
      return;
    this.#context.evaluated();
    const leaves = ordinalOf(pod) >= replicasOf(set) && !this.#isWithin(this.#scaledAtMs, JUDGED_WITHIN_MS);
    const isReached = (this.#context.world.machines.get(pod.spec.nodeName)?.endpoint ?? null) !== null;
    const forgotten = !isReached && this.#isWithin(this.#forcedAtMs.get(name), REQUEST_MS);
    this.#onStop({ pod, name, leaves, forgotten });
  }
}

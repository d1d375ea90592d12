import { createHash, type Hash } from 'node:crypto';
import type { Clock } from '../../base/clock.ts';
import type { KubeObject } from '../../schema/object.ts';
import type { StoreEvent } from '../../store/store.ts';
import type { Answer, Call } from '../network/network-client.ts';

/** A container as observed on its node: the ground truth about what is running. */
export interface ContainerFact {
  readonly node: string;
  readonly podUid: string;
  readonly namespace: string;
  readonly pod: string;
  readonly container: string;
  /** The runtime's container ID. */
  readonly id: string;
  readonly init: boolean;
  readonly attempt: number;
  /** Claims the pod had mounted when the container started. */
  readonly claims: readonly string[];
}

/** The store revision that each of a program's informer caches has reached, by resource name, such as `pods`. */
export type Seen = Readonly<Record<string, number>>;

interface At {
  /** Virtual milliseconds since the simulation began. */
  readonly atMs: number;
  readonly sequence: number;
}

/** The content of a journal entry, without its time. */
export type Happening =
  | { readonly kind: 'write'; readonly event: StoreEvent<KubeObject> }
  | { readonly kind: 'started'; readonly container: ContainerFact }
  | { readonly kind: 'exited'; readonly container: ContainerFact; readonly exitCode: number; readonly why: string }
  /** A pod's volumes were mounted or unmounted on a node. */
  | {
      readonly kind: 'mounted' | 'unmounted';
      readonly node: string;
      readonly podUid: string;
      readonly pod: string;
      readonly claims: readonly string[];
      /** The volume of each claim, according to the node's view at the time of the mount. */
      readonly volumes?: readonly string[];
    }
  /** An action of the external storage system. `base` is a new volume's initial content (`world/volumes.ts`). */
  | {
      readonly kind: 'storage';
      readonly what: 'created' | 'deleted' | 'attached' | 'detached';
      readonly volume: string;
      readonly node?: string;
      readonly base?: string;
    }
  /**
   * The server starts to process a write request. `nowMs` is the time on the client's clock. `seen` depends on the
   * client:
   * - For the controller manager, it has the cache revisions at the moment the request arrives.
   * - For other programs, it has the cache revisions at the moment the request was sent, or is empty.
   */
  | { readonly kind: 'call'; readonly call: Call; readonly seen: Seen; readonly nowMs?: number }
  /** The server responds to a write. The response can still be lost on its way to the client. */
  | { readonly kind: 'answered'; readonly call: Call; readonly answer: Answer }
  /** The server starts from its disk. `kept` maps every recovered key to its revision. */
  | { readonly kind: 'opened'; readonly revision: number; readonly kept: ReadonlyMap<string, number> }
  /**
   * A controller starts to reconcile an object. `key` is the object's key without the resource prefix. During the pass,
   * the controller's caches are at the revisions in `seen`, or newer.
   */
  | {
      readonly kind: 'pass';
      readonly program: string;
      readonly controller: string;
      readonly key: string;
      readonly seen: Seen;
      /** Milliseconds since the epoch by the program's own clock, which may be wrong. */
      readonly nowMs: number;
    }
  | { readonly kind: 'mishap'; readonly program: string; readonly what: string; readonly detail: string }
  /** A controller failed to reconcile a key and will retry. */
  | { readonly kind: 'trouble'; readonly program: string; readonly detail: string }
  | { readonly kind: 'fault'; readonly what: string; readonly detail: string }
  | { readonly kind: 'operation'; readonly what: string; readonly detail: string }
  /** An action of a simulated database, whether automatic or requested by a client. */
  | { readonly kind: 'data'; readonly what: string; readonly detail: string }
  | { readonly kind: 'phase'; readonly what: 'faults' | 'healed' | 'settled' }
  | { readonly kind: 'violation'; readonly invariant: string; readonly detail: string };

export type JournalEntry = At & Happening;

/** Size of the buffer for hash input. */
const PENDING_BYTES = 128 * 1024;

type Writable<T> = { -readonly [K in keyof T]: T[K] };

/**
 * The ordered record of everything that happened, with a running hash: two runs of a seed are identical if their hashes are
 * equal. Listeners are called synchronously for each entry.
 */
export class Journal {
  readonly entries: JournalEntry[] = [];
  readonly #clock: Clock;
  readonly #hash: Hash = createHash('sha256');
  /** Bytes not yet hashed, buffered to reduce the number of hash calls. */
  readonly #pending = Buffer.allocUnsafe(PENDING_BYTES);
  #filled = 0;
  readonly #listeners: ((entry: JournalEntry) => void)[] = [];

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  on(listener: (entry: JournalEntry) => void): void {
    this.#listeners.push(listener);
  }

  /** Appends an entry. Takes ownership of `happening`, which becomes the entry without being copied. */
  add(happening: Happening): void {
    const entry = happening as Writable<JournalEntry>;
    entry.atMs = this.#clock.monotonic();
    entry.sequence = this.entries.length;
    this.entries.push(entry);
    this.#hashText(`${entry.atMs} ${line(entry)}\n`);
    if (entry.kind === 'write') this.#hashBytes(entry.event.entry.bytes);
    for (const listener of this.#listeners) listener(entry);
  }

  /** Hash over everything so far, hexadecimal. */
  digest(): string {
    return this.#hash.copy().update(this.#pending.subarray(0, this.#filled)).digest('hex');
  }

  #hashText(text: string): void {
    // No UTF-16 unit takes more than three bytes of UTF-8.
    if (this.#filled + text.length * 3 > PENDING_BYTES) this.#flush();
    if (text.length * 3 > PENDING_BYTES) this.#hash.update(text);
    else this.#filled += this.#pending.write(text, this.#filled);
  }

  #hashBytes(bytes: Buffer): void {
    if (this.#filled + bytes.length > PENDING_BYTES) this.#flush();
    if (bytes.length > PENDING_BYTES) this.#hash.update(bytes);
    else {
      this.#pending.set(bytes, this.#filled);
      this.#filled += bytes.length;
    }
  }

  #flush(): void {
    this.#hash.update(this.#pending.subarray(0, this.#filled));
    this.#filled = 0;
  }
}

/** Formats an entry on one line, without its time. */
export function line(happening: Happening): string {
  switch (happening.kind) {
    case 'write':
      return `${happening.event.type} ${happening.event.key} @${happening.event.revision}`;
    case 'started':
      return `started ${happening.container.pod}/${happening.container.container} #${happening.container.attempt} on ${happening.container.node}`;
    case 'exited':
      return `exited ${happening.container.pod}/${happening.container.container} on ${happening.container.node} with ${happening.exitCode} (${happening.why})`;
    case 'mounted':
    case 'unmounted':
      return `${happening.kind} ${happening.claims.join(',')} for ${happening.pod} on ${happening.node}`;
    case 'storage':
      return `storage ${happening.what} ${happening.volume} ${happening.node ?? ''}${happening.base ?? ''}`;
    case 'call': {
      const { program, part, verb, target, name, subresource } = happening.call;
      return `${program}${part && ` (${part})`} ${verb} ${target.resource} ${target.namespace ?? ''}/${name}${subresource && `/${subresource}`}`;
    }
    case 'answered': {
      const { call, answer } = happening;
      return `${call.program} got ${answer.code || `@${answer.revision}`} for ${call.verb} ${call.target.resource} ${answer.name || call.name}`;
    }
    case 'opened':
      return `the server starts on ${happening.kept.size} objects @${happening.revision}`;
    case 'pass':
      return `${happening.program} looks at ${happening.controller} ${happening.key}`;
    case 'mishap':
      return `${happening.program}: ${happening.what}: ${happening.detail}`;
    case 'trouble':
      return `${happening.program} failed: ${happening.detail}`;
    case 'phase':
      return `phase ${happening.what}`;
    case 'violation':
      return `${happening.invariant} broken: ${happening.detail}`;
    default:
      return `${happening.kind} ${happening.what}: ${happening.detail}`;
  }
}

import { deepEqual } from '../../base/json.ts';
import type { KubeObject } from '../../schema/object.ts';
import type { Call } from '../network/network-client.ts';
import type { ObjectHistory, Version } from '../observe/history.ts';
import type { JournalEntry, Seen } from '../observe/journal.ts';
import { claimNames, memberName, podKey, setKey } from './facts.ts';

type Entry<K extends JournalEntry['kind']> = Extract<JournalEntry, { kind: K }>;
export type CallEntry = Entry<'call'>;
export type WriteEntry = Entry<'write'>;

/** The current state of one reconcile pass over one object. */
export interface Pass {
  readonly sequence: number;
  readonly seen: Seen;
  readonly nowMs: number;
  /** The store's revision when the pass began. */
  readonly storeRevision: number;
  /** Names of the pods that the pass has tried to delete. */
  readonly deleted: Set<string>;
  /**
   * The pods that this pass adopted. Maps each pod's name to its revision in the response to the adoption patch. For
   * the rest of the pass, the controller uses the pod from that response instead of the cached one.
   */
  readonly adopted: Map<string, number>;
}

/**
 * What the StatefulSet controller knew when it decided on a write. It read its caches at some revision between the
 * start of the pass and the arrival of the write. The checker cannot know the exact revision, so it accepts a decision
 * that was valid at any revision in that range.
 */
export interface Decision {
  readonly pass: Pass;
  /** The StatefulSet as the controller read it. The controller uses this version for the whole pass. */
  readonly set: KubeObject;
  /** The latest clock reading that the controller can have used. */
  readonly nowMs: number;
  /** The lowest and highest revision that the controller's cache of the resource can have had. */
  window(resource: string): readonly [number, number];
  /** Whether the predicate holds for the set's pods at some revision that the controller can have read. */
  sometime(predicate: (pods: ReadonlyMap<string, KubeObject>) => boolean): boolean;
  /** The states of one object that the controller can have seen. Null means that the object did not exist. */
  states(resource: string, key: string): readonly (KubeObject | null)[];
}

/** Tracks the StatefulSet controller's passes and writes, so that each write can be checked against what the controller knew. */
export class Decisions {
  readonly #history: ObjectHistory;
  readonly #passes = new Map<string, Pass>();
  /** The names of all pods that ever existed, by `namespace/set`. The set is derived from the pod's name. */
  readonly #podNames = new Map<string, Set<string>>();
  /**
   * All ControllerRevisions that ever existed, by `namespace/set` and then by name. The set is derived from the
   * ControllerRevision's name.
   */
  readonly #revisions = new Map<string, Map<string, KubeObject>>();
  readonly #arrived = new WeakSet<Call>();
  /** True if the current call is a duplicate made by the simulated network. A duplicate is not a new decision. */
  #repeated = false;
  /** Caches the last decision, because many checkers request the same one. */
  #last: { readonly entry: CallEntry; readonly setName: string; readonly decision: Decision | null } | null = null;

  constructor(history: ObjectHistory) {
    this.#history = history;
  }

  /** Must receive every journal entry before the checkers do. */
  observe(entry: JournalEntry): void {
    if (entry.kind === 'pass') {
      const { seen, nowMs, sequence } = entry;
      const { revision: storeRevision } = this.#history;
      const pass: Pass = { sequence, seen, nowMs, storeRevision, deleted: new Set(), adopted: new Map() };
      this.#passes.set(`${entry.program} ${entry.controller} ${entry.key}`, pass);
    } else if (entry.kind === 'call') {
      this.#repeated = this.#arrived.has(entry.call);
      this.#arrived.add(entry.call);
      const { verb, target, name } = entry.call;
      if (verb === 'delete' && target.resource === 'pods')
        this.#passOf(entry.call, memberName(name)?.set ?? '')?.deleted.add(name);
    } else if (entry.kind === 'answered') {
      const { call, answer } = entry;
      if (call.verb === 'patch' && call.target.resource === 'pods' && answer.code === 0)
        this.#passOf(call, memberName(call.name)?.set ?? '')?.adopted.set(call.name, answer.revision);
    } else if (entry.kind === 'write') this.#written(entry);
  }

  #written({ event }: WriteEntry): void {
    const object = event.entry.value;
    const { namespace = '', name = '' } = object.metadata;
    if (event.key.startsWith('core/pods/')) {
      const set = memberName(name)?.set;
      if (set !== undefined) entryOf(this.#podNames, `${namespace}/${set}`, () => new Set()).add(name);
    } else if (event.key.startsWith('apps/controllerrevisions/')) {
      const set = name.slice(0, name.lastIndexOf('-'));
      entryOf(this.#revisions, `${namespace}/${set}`, () => new Map()).set(name, object);
    }
  }

  /** The decision behind a StatefulSet controller write for a set. Null for other writes and for duplicates. */
  of(entry: CallEntry, setName: string): Decision | null {
    if (entry.call.part !== 'statefulset' || this.#repeated) return null;
    if (this.#last?.entry !== entry || this.#last.setName !== setName) {
      this.#last = { entry, setName, decision: this.#decisionOf(entry, setName) };
    }
    return this.#last.decision;
  }

  #decisionOf({ call, seen, nowMs = 0 }: CallEntry, setName: string): Decision | null {
    const namespace = call.target.namespace ?? '';
    const pass = this.#passOf(call, setName);
    if (pass === null) return null;
    const set = this.#history.at(setKey(namespace, setName), pass.seen.statefulsets ?? 0);
    if (set === null) return null;
    const history = this.#history;
    const names = this.#podNames.get(`${namespace}/${setName}`) ?? new Set();
    const window = (resource: string): readonly [number, number] => [pass.seen[resource] ?? 0, seen[resource] ?? 0];
    return {
      pass,
      set,
      nowMs: Math.max(nowMs, pass.nowMs),
      window,
      states: (resource, key) => {
        const [low, high] = window(resource);
        return [history.at(key, low), ...changes(history, key, low, high).map(({ object }) => object)];
      },
      sometime: (predicate) => {
        const [low, high] = window('pods');
        const keys = [...names].map((name) => [name, podKey(namespace, name)] as const);
        const moments = new Set([low]);
        for (const [, key] of keys) {
          for (const { revision } of changes(history, key, low, high)) moments.add(revision);
        }
        return [...moments].some((revision) => predicate(podsAt(history, keys, revision, pass.adopted)));
      },
    };
  }

  /** The pass in which a write was decided. Null for network duplicates. */
  passOf(call: Call, name: string): Pass | null {
    return this.#repeated ? null : this.#passOf(call, name);
  }

  #passOf({ program, part, target }: Call, name: string): Pass | null {
    return this.#passes.get(`${program} ${part} ${target.namespace ?? ''}/${name}`) ?? null;
  }

  /** The decision behind a pod write. The set is derived from the pod's name. */
  ofPod(entry: CallEntry): Decision | null {
    const set = memberName(entry.call.name)?.set;
    return set === undefined ? null : this.of(entry, set);
  }

  /**
   * Returns the decision behind a PVC write. A PVC is named `TEMPLATE-SET-ORDINAL`. The template name and the set name
   * may both contain dashes, so each dash is tried as the boundary between them.
   */
  ofClaim(entry: CallEntry): Decision | null {
    const stem = memberName(entry.call.name)?.set ?? '';
    for (let dash = stem.indexOf('-'); dash > 0; dash = stem.indexOf('-', dash + 1)) {
      const decision = this.of(entry, stem.slice(dash + 1));
      if (decision !== null && claimNames(decision.set, 0).has(stem.slice(0, dash))) return decision;
    }
    return null;
  }

  /** Names of the set's revisions, including deleted ones, that contain its current template. */
  updateRevisions(set: KubeObject): ReadonlySet<string> {
    const wanted = set.spec.template;
    const names = new Set<string>();
    for (const [name, revision] of this.#revisions.get(`${set.metadata.namespace}/${set.metadata.name}`) ?? []) {
      const { $patch: _, ...template } = revision.data?.spec?.template ?? {};
      if (deepEqual(template, wanted)) names.add(name);
    }
    return names;
  }
}

/** The object's versions with a revision in (`low`, `high`]. */
function changes(history: ObjectHistory, key: string, low: number, high: number): readonly Version[] {
  const versions = history.versions(key);
  let end = versions.length;
  while (end > 0 && versions[end - 1]!.revision > high) end--;
  let begin = end;
  while (begin > 0 && versions[begin - 1]!.revision > low) begin--;
  return versions.slice(begin, end);
}

function podsAt(
  history: ObjectHistory,
  keys: readonly (readonly [string, string])[],
  revision: number,
  adopted: ReadonlyMap<string, number>,
): ReadonlyMap<string, KubeObject> {
  const pods = new Map<string, KubeObject>();
  for (const [name, key] of keys) {
    const pod = history.at(key, Math.max(revision, adopted.get(name) ?? 0));
    if (pod !== null) pods.set(name, pod);
  }
  return pods;
}

function entryOf<K, V>(map: Map<K, V>, key: K, make: () => V): V {
  let value = map.get(key);
  if (value === undefined) {
    value = make();
    map.set(key, value);
  }
  return value;
}

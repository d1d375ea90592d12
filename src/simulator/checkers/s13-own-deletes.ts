import type { Call } from '../network/network-client.ts';
import type { JournalEntry } from '../observe/journal.ts';
import type { Checker, CheckerDefinition } from './checker.ts';
import { controllerRef, described, isTerminating, memberName, podKey, setKey } from './facts.ts';

/** Checks that the server honors UID preconditions for every client: a delete meant for one pod never removes another. */
class MeantPods {
  /**
   * For each pod key, the UID preconditions of all delete requests since the current pod was created. A request without
   * a precondition is recorded as undefined.
   */
  readonly #deleteUids = new Map<string, Set<string | undefined>>();
  /**
   * The delete requests that the API server has not answered yet. A request can stay in this state for a while if
   * admission is slow.
   */
  readonly #inFlight = new Set<Call>();
  readonly #violated: (message: string) => void;

  constructor(violated: (message: string) => void) {
    this.#violated = violated;
  }

  on(entry: JournalEntry): void {
    if (entry.kind === 'call' && entry.call.target.resource === 'pods') {
      const { verb, subresource, target, name, options } = entry.call;
      if (verb !== 'delete' && subresource !== 'eviction') return;
      this.#inFlight.add(entry.call);
      this.#of(podKey(target.namespace ?? '', name)).add(verb === 'delete' ? options?.preconditions?.uid : undefined);
    } else if (entry.kind === 'answered') {
      this.#inFlight.delete(entry.call);
    } else if (entry.kind === 'write' && entry.event.key.startsWith('core/pods/')) {
      const { type, key, previous, entry: written } = entry.event;
      const before = previous?.value;
      if (before === undefined) this.#deleteUids.set(key, this.#pendingUids(key));
      else if (!isTerminating(before) && (type === 'delete' || isTerminating(written.value))) {
        const uids = this.#of(key);
        if (!uids.has(undefined) && !uids.has(before.metadata.uid)) {
          this.#violated(
            `${described(before)} was deleted, but the requests targeted ${[...uids].join(', ') || 'no UID'}`,
          );
        }
      }
    }
  }

  #pendingUids(key: string): Set<string | undefined> {
    const calls = [...this.#inFlight].filter((call) => podKey(call.target.namespace ?? '', call.name) === key);
    return new Set(calls.map(({ options }) => options?.preconditions?.uid));
  }

  #of(key: string): Set<string | undefined> {
    let uids = this.#deleteUids.get(key);
    if (uids === undefined) {
      uids = new Set();
      this.#deleteUids.set(key, uids);
    }
    return uids;
  }
}

export const S13: CheckerDefinition = {
  id: 'S13',
  title: 'the controller deletes only pods that it owns, by UID, and never by force',
  create({ history, decisions, evaluated, violated }): Checker {
    const meant = new MeantPods(violated);
    return {
      on(entry) {
        meant.on(entry);
        if (entry.kind !== 'call' || entry.call.part !== 'statefulset' || entry.call.verb !== 'delete') return;
        const { target, name, options } = entry.call;
        const namespace = target.namespace ?? '';
        if (target.resource === 'persistentvolumeclaims') violated(`the controller deleted claim ${namespace}/${name}`);
        if (target.resource !== 'pods') return;
        evaluated();
        const what = `the controller's delete of pod ${namespace}/${name}`;
        const grace = options?.gracePeriodSeconds;
        if (grace !== undefined && grace <= 0) violated(`${what} has grace ${grace}`);
        const set = memberName(name)?.set;
        const decision = decisions.ofPod(entry);
        if (set === undefined) violated(`${what}: no set has a member of that name`);
        if (decision === null) return;
        const uid = options?.preconditions?.uid;
        const versions = history.versions(podKey(namespace, name));
        // If one pass creates a pod and then deletes it, the delete needs no UID precondition, because the controller
        // does not know the new pod's UID yet.
        const fresh = versions.some(
          ({ object, revision }, at) =>
            object !== null && revision > decision.pass.storeRevision && versions[at - 1]?.object == null,
        );
        if (uid === undefined && !fresh) {
          violated(`${what} has no UID precondition`);
          return;
        }
        const states = versions.flatMap(({ object, revision }) =>
          object !== null && (uid === undefined || object.metadata.uid === uid) ? [{ object, revision }] : [],
        );
        const owned = states.some(({ object }) => controllerRef(object)?.uid === decision.set.metadata.uid);
        const last = states.at(-1);
        if (owned || last === undefined) return;
        const present = history.now(setKey(namespace, set ?? ''));
        violated(
          `${what} hits ${described(last.object)}, which ${decision.set.metadata.uid} (now ${present?.metadata.uid}) never owned`,
        );
      },
    };
  },
};

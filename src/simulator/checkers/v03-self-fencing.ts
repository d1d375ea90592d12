import { GIVEN_UP, isFencedPod } from '../../api/shared/self-fencing.ts';
import type { ContainerFact, JournalEntry } from '../observe/journal.ts';
import type { Checker, CheckerContext, CheckerDefinition } from './checker.ts';
import type { CallEntry, WriteEntry } from './decisions.ts';
import { podKey } from './facts.ts';

const LEASES = 'coordination.k8s.io/leases/kube-node-lease/';

/** Checks that no writer is still running on a self-fencing node once it is declared fenced (docs/self-fencing.md). */
class SelfFencing implements Checker {
  readonly #context: CheckerContext;
  /** Running containers, by node and container ID. */
  readonly #running = new Map<string, Map<string, ContainerFact>>();

  constructor(context: CheckerContext) {
    this.#context = context;
  }

  on(entry: JournalEntry): void {
    if (entry.kind === 'started') this.#on(entry.container.node).set(entry.container.id, entry.container);
    else if (entry.kind === 'exited') this.#on(entry.container.node).delete(entry.container.id);
    else if (entry.kind === 'write' && entry.event.key.startsWith(LEASES)) this.#leaseWritten(entry);
    else if (entry.kind === 'call' && entry.call.part === 'node-give-up') this.#removed(entry);
  }

  #on(node: string): Map<string, ContainerFact> {
    let running = this.#running.get(node);
    if (running === undefined) {
      running = new Map();
      this.#running.set(node, running);
    }
    return running;
  }

  /**
   * Checks a node when its Lease gets the GIVEN_UP annotation, which declares the node fenced. Replacement pods may
   * then start on other nodes, so every container that self-fencing covers must already have stopped.
   */
  #leaseWritten({ event }: WriteEntry): void {
    const { evaluated, violated } = this.#context;
    const had = event.previous?.value.metadata.annotations?.[GIVEN_UP];
    const has = event.entry.value.metadata.annotations?.[GIVEN_UP];
    if (event.type === 'delete' || has === undefined || had !== undefined) return;
    evaluated();
    const node = event.entry.value.metadata.name ?? '';
    for (const fact of this.#on(node).values()) {
      if (this.#isFenced(fact))
        violated(`node ${node} was treated as fenced while ${fact.pod} (${fact.podUid}) runs there`);
    }
  }

  /**
   * Whether self-fencing must stop this container. The answer can change while the pod runs, so this reads the latest
   * Pod object. For example, a pod without PVCs becomes exempt when its StatefulSet orphans it.
   */
  #isFenced({ namespace, pod, podUid }: ContainerFact): boolean {
    const now = this.#context.history.now(podKey(namespace, pod));
    return now?.metadata.uid === podUid && isFencedPod(now);
  }

  #removed({ call }: CallEntry): void {
    const { history, evaluated, violated } = this.#context;
    if (call.verb !== 'delete' || call.target.resource !== 'pods') return;
    evaluated();
    const now = history.now(podKey(call.target.namespace ?? '', call.name));
    const { uid, resourceVersion } = call.options?.preconditions ?? {};
    // The server rejects a delete whose preconditions fail, so it is harmless.
    if (now === null || now.metadata.uid !== uid || now.metadata.resourceVersion !== resourceVersion) return;
    for (const fact of this.#on(now.spec.nodeName ?? '').values()) {
      if (fact.podUid === uid) violated(`${call.name} (${uid}) was deleted while it runs on ${fact.node}`);
    }
  }
}

export const V3: CheckerDefinition = {
  id: 'V3',
  title: 'pods of a self-fencing node are replaced only after its writers have stopped',
  create: (context) => new SelfFencing(context),
};

import type { ContainerFact } from '../observe/journal.ts';
import type { Checker, CheckerContext, CheckerDefinition } from './checker.ts';
import type { CallEntry } from './decisions.ts';
import { Excuses, isForcedDelete } from './excuses.ts';
import { isFinished, memberName, podKey } from './facts.ts';

/**
 * Checks that at most one pod of each name runs at a time. It uses actual container starts and exits, not the state in
 * the API.
 */
class OneProcess implements Checker {
  readonly #context: CheckerContext;
  readonly #excuses: Excuses;
  /** Running containers, by `namespace/pod` and container ID. */
  readonly #running = new Map<string, Map<string, ContainerFact>>();

  constructor(context: CheckerContext) {
    this.#context = context;
    this.#excuses = new Excuses(context.history);
  }

  on(entry: Parameters<NonNullable<Checker['on']>>[0]): void {
    this.#excuses.on(entry);
    if (entry.kind === 'started') this.#started(entry.container);
    else if (entry.kind === 'exited') this.#running.get(nameOf(entry.container))?.delete(entry.container.id);
    else if (entry.kind === 'call' && entry.call.program.startsWith('kubelet/')) this.#reported(entry);
    else if (entry.kind === 'call' && entry.call.part === 'pod-gc') this.#checkForceDelete(entry);
  }

  /** Checks that, in the steady state, every running container belongs to a pod in the API. */
  settled(): void {
    for (const running of this.#running.values()) {
      for (const fact of running.values()) {
        this.#context.evaluated();
        const pod = this.#context.history.now(podKey(fact.namespace, fact.pod));
        if (pod?.metadata.uid === fact.podUid && pod.spec.nodeName === fact.node) continue;
        this.#context.violated(`${describe(fact)} is still running, but the API has no such pod on that node`);
      }
    }
  }

  /** The pod GC may force-delete a running pod only if its node was deleted or declared out of service. */
  #checkForceDelete(entry: CallEntry): void {
    const { history, evaluated, violated } = this.#context;
    const { namespace = '' } = entry.call.target;
    const pod = history.now(podKey(namespace, entry.call.name));
    if (!isForcedDelete(entry) || pod === null || pod.metadata.uid !== entry.call.options?.preconditions?.uid) return;
    evaluated();
    if (this.#excuses.nodeGivenUp(pod) !== undefined) return;
    for (const fact of this.#running.get(`${namespace}/${entry.call.name}`)?.values() ?? []) {
      if (fact.podUid === pod.metadata.uid)
        violated(`the pod collector removed ${describe(fact)}, which is running on an existing node`);
    }
  }

  #started(fact: ContainerFact): void {
    if (memberName(fact.pod) === null) return;
    const name = nameOf(fact);
    let running = this.#running.get(name);
    if (running === undefined) {
      running = new Map();
      this.#running.set(name, running);
    }
    this.#context.evaluated();
    for (const other of running.values()) {
      const twice = other.podUid === fact.podUid && (other.container === fact.container || other.node !== fact.node);
      // Two pods of the same name may run at once only with an excuse, such as a force-delete by a user. Even then,
      // they must be on different nodes, because a kubelet that sees both pods must not run them together.
      const apart = other.node !== fact.node && (this.#excused(other) || this.#excused(fact));
      if (twice || (other.podUid !== fact.podUid && !apart)) {
        this.#context.violated(`${describe(fact)} started while ${describe(other)} ran`);
      }
    }
    running.set(fact.id, fact);
  }

  #excused(fact: ContainerFact): boolean {
    return this.#excuses.of(fact.podUid) !== undefined;
  }

  /** When a kubelet force-deletes a pod or reports it finished, none of its containers may be running on that node. */
  #reported(entry: CallEntry): void {
    const { call } = entry;
    if (call.target.resource !== 'pods') return;
    const [uid, what] = isForcedDelete(entry)
      ? [call.options?.preconditions?.uid, 'confirmed the termination of']
      : // biome-ignore lint/suspicious/noExplicitAny: a pod as sent
        call.subresource === 'status' && isFinished(call.body as any)
        ? // biome-ignore lint/suspicious/noExplicitAny: a pod as sent
          [(call.body as any).metadata.uid, 'reported the termination of']
        : [undefined, ''];
    if (uid === undefined || memberName(call.name) === null) return;
    this.#context.evaluated();
    const node = call.program.slice('kubelet/'.length).replace(/#.*$/, '');
    for (const fact of this.#running.get(`${call.target.namespace}/${call.name}`)?.values() ?? []) {
      if (fact.podUid === uid && fact.node === node)
        this.#context.violated(`${call.program} ${what} ${describe(fact)}, which is still running`);
    }
  }
}

const nameOf = ({ namespace, pod }: ContainerFact): string => `${namespace}/${pod}`;
const describe = (fact: ContainerFact): string =>
  `container ${fact.container} #${fact.attempt} of ${nameOf(fact)} (${fact.podUid}) on ${fact.node}`;

export const S1: CheckerDefinition = {
  id: 'S1',
  title: 'at most one set of processes runs for each StatefulSet ordinal',
  create: (context) => new OneProcess(context),
};

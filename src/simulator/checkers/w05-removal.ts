import type { KubeObject } from '../../schema/object.ts';
import { labelSelectorMatcher } from '../../schema/selectors.ts';
import type { JournalEntry, Seen } from '../observe/journal.ts';
import type { Checker, CheckerContext, CheckerDefinition } from './checker.ts';
import type { CallEntry } from './decisions.ts';
import { controllerRef, described, isFinished, isReady, isTerminating, podKey, replicasOf } from './facts.ts';

/** The resource that each controller reconciles. */
const RESOURCES: Readonly<Record<string, string>> = {
  replicaset: 'apps/replicasets',
  replication: 'core/replicationcontrollers',
};

interface Pass {
  readonly seen: Seen;
  /** Names of the pods deleted in this pass. */
  readonly deleted: Set<string>;
}

function selects({ spec }: KubeObject, { metadata }: KubeObject): boolean {
  const selector = 'matchLabels' in spec.selector ? spec.selector : { matchLabels: spec.selector };
  return labelSelectorMatcher(selector).matches(metadata.labels);
}

/** Checks each pod deletion for a ReplicaSet or ReplicationController against what the controller knew at the time. */
class Removals implements Checker {
  readonly #context: CheckerContext;
  readonly #passes = new Map<string, Pass>();
  /** Keys of all pods that ever existed, by namespace. */
  readonly #pods = new Map<string, Set<string>>();

  constructor(context: CheckerContext) {
    this.#context = context;
  }

  on(entry: JournalEntry): void {
    if (entry.kind === 'pass' && entry.controller in RESOURCES) {
      const key = `${entry.program} ${entry.controller} ${entry.key}`;
      this.#passes.set(key, { seen: entry.seen, deleted: new Set() });
    } else if (entry.kind === 'write' && entry.event.key.startsWith('core/pods/')) {
      const { namespace = '' } = entry.event.entry.value.metadata;
      this.#pods.set(namespace, (this.#pods.get(namespace) ?? new Set()).add(entry.event.key));
    } else if (entry.kind === 'call' && entry.call.verb === 'delete' && entry.call.part in RESOURCES) {
      this.#deleted(entry);
    }
  }

  #deleted({ call: { program, part, target, name } }: CallEntry): void {
    const { history, evaluated, violated } = this.#context;
    const { namespace = '' } = target;
    const last = history.versions(podKey(namespace, name)).findLast(({ object }) => object !== null)?.object;
    const owner = last ? controllerRef(last) : undefined;
    const key = `${namespace}/${owner?.name}`;
    const pass = this.#passes.get(`${program} ${part} ${key}`);
    if (pass === undefined) return;
    const resource = RESOURCES[part]!;
    const { pods: known = 0, [resource.slice(resource.indexOf('/') + 1)]: revision = 0 } = pass.seen;
    const set = history.at(`${resource}/${key}`, revision);
    const pod = history.at(podKey(namespace, name), known);
    if (set === null || pod === null || set.metadata.uid !== owner?.uid) return;
    evaluated();
    pass.deleted.add(name);
    const present = this.#presentOf(set, known);
    const surplus = present.length - replicasOf(set);
    const unready = present.filter((one) => !isReady(one)).length;
    const what = `${described(set)} has ${present.length} of ${replicasOf(set)} pods, ${unready} not ready, and deletes`;
    if (pass.deleted.size > surplus) violated(`${what} ${[...pass.deleted].join(', ')}`);
    else if (isReady(pod) && unready >= surplus) violated(`${what} ${name}, which is ready`);
  }

  /** The active pods of a set: those that it owns, and the orphans that it would adopt. */
  #presentOf(set: KubeObject, revision: number): readonly KubeObject[] {
    return [...(this.#pods.get(set.metadata.namespace ?? '') ?? [])].flatMap((key) => {
      const pod = this.#context.history.at(key, revision);
      if (pod === null || isFinished(pod) || isTerminating(pod)) return [];
      const owner = controllerRef(pod);
      return owner?.uid === set.metadata.uid || (owner === undefined && selects(set, pod)) ? [pod] : [];
    });
  }
}

export const W5: CheckerDefinition = {
  id: 'W5',
  title: 'a ReplicaSet or ReplicationController deletes only surplus pods, Ready pods last',
  create: (context) => new Removals(context),
};

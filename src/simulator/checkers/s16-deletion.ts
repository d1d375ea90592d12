import type { KubeObject } from '../../schema/object.ts';
import type { JournalEntry } from '../observe/journal.ts';
import type { Checker, CheckerContext, CheckerDefinition } from './checker.ts';
import type { CallEntry, WriteEntry } from './decisions.ts';
import { Excuses, isForcedDelete } from './excuses.ts';
import { described, isFinished, isTerminating, keyOfCall, podKey } from './facts.ts';

const COLLECTORS: ReadonlySet<string> = new Set(['foregroundDeletion', 'orphan']);
const PODS = 'core/pods/';
const finalizersOf = (object: KubeObject): readonly string[] => object.metadata.finalizers ?? [];
/** The pod's deletion grace period in seconds, or undefined if it is not terminating. */
const graceOf = (pod: KubeObject): number | undefined => pod.metadata.deletionGracePeriodSeconds;

/** Checks that objects are removed only after their finalizers, and pods only after confirmed or forced termination. */
class Deletion implements Checker {
  readonly #context: CheckerContext;
  readonly #excuses: Excuses;
  /** Keys of objects for which a client requested removal of the last finalizers. */
  readonly #released = new Set<string>();
  /** The clients that force-deleted each pod, by pod UID. */
  readonly #forced = new Map<string, Set<string>>();
  /** Running containers, by pod UID. */
  readonly #running = new Map<string, Set<string>>();

  constructor(context: CheckerContext) {
    this.#context = context;
    this.#excuses = new Excuses(context.history);
  }

  on(entry: JournalEntry): void {
    this.#excuses.on(entry);
    switch (entry.kind) {
      case 'started':
        this.#containersOf(entry.container.podUid).add(entry.container.id);
        break;
      case 'exited':
        this.#containersOf(entry.container.podUid).delete(entry.container.id);
        break;
      case 'call':
        this.#called(entry);
        break;
      case 'write':
        this.#written(entry);
    }
  }

  #containersOf(podUid: string): Set<string> {
    let containers = this.#running.get(podUid);
    if (containers === undefined) {
      containers = new Set();
      this.#running.set(podUid, containers);
    }
    return containers;
  }

  #called(entry: CallEntry): void {
    const { call } = entry;
    if (isForcedDelete(entry)) this.#forcedBy(entry);
    const key = keyOfCall(call);
    const object = this.#context.history.now(key);
    const held = object === null ? [] : finalizersOf(object);
    if (held.length === 0 || !releases(entry)) return;
    if (call.verb !== 'delete' || held.every((one) => COLLECTORS.has(one))) this.#released.add(key);
  }

  #forcedBy({ call }: CallEntry): void {
    const { history, evaluated, violated } = this.#context;
    const pod = history.now(podKey(call.target.namespace ?? '', call.name));
    const uid = call.options?.preconditions?.uid ?? pod?.metadata.uid ?? '';
    let programs = this.#forced.get(uid);
    if (programs === undefined) {
      programs = new Set();
      this.#forced.set(uid, programs);
    }
    programs.add(call.program);
    if (!call.program.startsWith('kubelet/')) return;
    evaluated();
    const still = this.#running.get(uid)?.size ?? 0;
    const here = pod?.metadata.uid === uid && call.program.startsWith(`kubelet/${pod.spec.nodeName}#`);
    if (here && still > 0) {
      violated(`${call.program} reports that ${described(pod)} has ended, and ${still} of its containers run`);
    }
  }

  #written({ event }: WriteEntry): void {
    const { evaluated, violated } = this.#context;
    const { key, type, previous, entry } = event;
    if (previous === null) return;
    const before = previous.value;
    const now = type === 'delete' ? null : entry.value;
    if (now === null) {
      evaluated();
      const held = finalizersOf(before);
      if (held.length > 0 && (!isTerminating(before) || !this.#released.delete(key))) {
        violated(`${described(before)} is gone and was held by ${held.join(', ')}`);
      }
    } else if (isTerminating(before) && now.metadata.deletionTimestamp === undefined) {
      violated(`${described(before)} lost its deletionTimestamp`);
    }
    if (!key.startsWith(PODS) || graceOf(before) === 0 || (now !== null && graceOf(now) !== 0)) return;
    evaluated();
    if (!this.#mayEnd(before))
      violated(`${described(before)} on ${before.spec.nodeName} ended without a confirmed or forced termination`);
  }

  /** Whether the pod may be removed: its processes are known to have ended, or the deletion was deliberately forced. */
  #mayEnd(pod: KubeObject): boolean {
    const node: string = pod.spec.nodeName ?? '';
    const forced = [...(this.#forced.get(pod.metadata.uid ?? '') ?? [])];
    if (node === '' || pod.spec.terminationGracePeriodSeconds === 0) return true;
    if (forced.some((program) => program.startsWith(`kubelet/${node}#`) || program === 'administrator')) return true;
    if (forced.some((program) => program.startsWith('kcm-'))) {
      // Accept a force delete if the pod's node fenced itself, that is, stopped its pods after it lost contact with the
      // API server. v03-self-fencing.ts verifies that none of the pod's containers is running.
      if (this.#excuses.isFenced(pod.metadata.uid ?? '')) return true;
      return this.#excuses.nodeGivenUp(pod) !== undefined;
    }
    return isFinished(pod);
  }
}

/** Whether the call removes finalizers. */
function releases({ call }: CallEntry): boolean {
  // A delete request can remove the garbage collector's finalizers, by setting a different propagation policy than an
  // earlier delete did.
  if (call.verb === 'delete') return call.options?.propagationPolicy !== undefined;
  if (call.verb === 'createSub') return call.subresource === 'finalize';
  if (Array.isArray(call.body)) {
    return call.body.some((step: { path?: string }) => step.path?.startsWith('/metadata/finalizers'));
  }
  const metadata = (call.body as KubeObject | undefined)?.metadata;
  if (call.verb === 'update') return (metadata?.finalizers ?? []).length === 0;
  return Object.keys(metadata ?? {}).some((field) => field.includes('finalizers'));
}

export const S16: CheckerDefinition = {
  id: 'S16',
  title: 'objects are removed only without finalizers, and pods only after confirmed or forced termination',
  create: (context) => new Deletion(context),
};

import type { JournalEntry } from '../observe/journal.ts';
import type { Checker, CheckerContext, CheckerDefinition } from './checker.ts';
import type { WriteEntry } from './decisions.ts';
import { described, isReady, isTerminating } from './facts.ts';

const VOLUMES = 'core/persistentvolumes';
const CONTENTS = 'snapshot.storage.k8s.io/volumesnapshotcontents';
/** The taints on a node that was unresponsive. */
const SILENT = /^node\.kubernetes\.io\/(not-ready|unreachable)$/;

interface ContainerStatus {
  readonly name: string;
  readonly state?: { readonly running?: object };
}

/** Checks that, in the steady state, the API exactly matches the actual state of nodes and storage. */
class Truth implements Checker {
  readonly #context: CheckerContext;
  /** Running containers, by pod UID. */
  readonly #running = new Map<string, Set<string>>();
  readonly #stored = new Set<string>();
  /** The storage that was kept after its API object was deleted, because the policy was Retain. */
  readonly #left = new Set<string>();
  /**
   * The volumes and snapshots that have ever had an API object. Only these are checked for leaked storage. Other
   * storage can leak, as it does upstream, if a PVC is deleted before its PersistentVolume is created.
   */
  readonly #known = new Set<string>();

  constructor(context: CheckerContext) {
    this.#context = context;
  }

  on(entry: JournalEntry): void {
    if (entry.kind === 'started') {
      const { podUid, container } = entry.container;
      this.#running.set(podUid, (this.#running.get(podUid) ?? new Set()).add(container));
    } else if (entry.kind === 'exited') {
      this.#running.get(entry.container.podUid)?.delete(entry.container.container);
    } else if (entry.kind === 'storage') {
      if (entry.what === 'created') this.#stored.add(entry.volume);
      else if (entry.what === 'deleted') this.#stored.delete(entry.volume);
    } else if (entry.kind === 'write') this.#written(entry);
  }

  #written({ event: { key, type, entry } }: WriteEntry): void {
    const { metadata, spec, status } = entry.value;
    const isVolume = key.startsWith(`${VOLUMES}/`);
    if (!isVolume && !key.startsWith(`${CONTENTS}/`)) return;
    const name: string = isVolume ? metadata.name : (status?.snapshotHandle ?? '');
    this.#known.add(name);
    const policy = isVolume ? spec.persistentVolumeReclaimPolicy : spec.deletionPolicy;
    if (type === 'delete' && policy === 'Retain') this.#left.add(name);
  }

  settled(): void {
    this.#nodes();
    this.#pods();
    this.#storage();
  }

  #nodes(): void {
    const { history, evaluated, violated } = this.#context;
    for (const node of history.all('core/nodes').values()) {
      evaluated();
      if (!isReady(node)) violated(`in the steady state, ${described(node)} is healthy but not Ready`);
      const taint = (node.spec?.taints ?? []).find(({ key }: { key: string }) => SILENT.test(key));
      if (taint !== undefined)
        violated(`in the steady state, ${described(node)} is healthy but has taint ${taint.key}`);
    }
  }

  #pods(): void {
    const { history, evaluated, violated } = this.#context;
    for (const pod of history.all('core/pods').values()) {
      evaluated();
      const statuses: readonly ContainerStatus[] = pod.status?.containerStatuses ?? [];
      const reported = statuses.filter(({ state }) => state?.running !== undefined).map(({ name }) => name);
      const runs = [...(this.#running.get(pod.metadata.uid ?? '') ?? [])];
      if (reported.sort().join() !== runs.sort().join())
        violated(
          `in the steady state, ${described(pod)} is reported to run ${reported.join(', ') || 'nothing'}, and runs ${runs.join(', ') || 'nothing'}`,
        );
    }
  }

  #storage(): void {
    const { history, evaluated, violated } = this.#context;
    const known = new Set(this.#left);
    for (const volume of history.all(VOLUMES).values()) {
      evaluated();
      known.add(volume.metadata.name ?? '');
      if (isTerminating(volume)) violated(`in the steady state, ${described(volume)} is still being deleted`);
      const released = volume.status?.phase === 'Released' && volume.spec.persistentVolumeReclaimPolicy === 'Delete';
      if (released) violated(`in the steady state, ${described(volume)} is Released but was not deleted`);
    }
    for (const { status } of history.all(CONTENTS).values()) known.add(status?.snapshotHandle ?? '');
    for (const name of this.#stored)
      if (this.#known.has(name) && !known.has(name))
        violated(`in the steady state, the storage system has ${name}, but the API has no record of it`);
  }
}

export const V13: CheckerDefinition = {
  id: 'V13',
  title: 'in the steady state, the API matches the real state of nodes, containers and storage',
  create: (context) => new Truth(context),
};

import type { KubeObject } from '../../schema/object.ts';
import type { ObjectHistory } from '../observe/history.ts';
import type { JournalEntry } from '../observe/journal.ts';
import type { Checker, CheckerContext, CheckerDefinition } from './checker.ts';
import type { WriteEntry } from './decisions.ts';
import { claimKey, described, isTerminating } from './facts.ts';

type Storage = Extract<JournalEntry, { kind: 'storage' }>;

const SNAPSHOTS = 'snapshot.storage.k8s.io/volumesnapshots/';
const CONTENTS = 'snapshot.storage.k8s.io/volumesnapshotcontents/';
const CLAIMS = 'core/persistentvolumeclaims/';
const HELD = 'snapshot.storage.kubernetes.io/pvc-as-source-protection';

interface Cut {
  readonly base: string;
  readonly atMs: number;
}

/**
 * Checks that each snapshot and restored volume holds its source's content from one point in time
 * (kubernetes-csi/external-snapshotter). The check uses the storage system's record of the copies that it made.
 */
class Snapshots implements Checker {
  readonly #context: CheckerContext;
  /** The initial content and creation time of each volume and snapshot. */
  readonly #created = new Map<string, Cut>();

  constructor(context: CheckerContext) {
    this.#context = context;
  }

  on(entry: JournalEntry): void {
    if (entry.kind === 'storage') this.#stored(entry);
    else if (entry.kind === 'write' && entry.event.type === 'put') {
      if (entry.event.key.startsWith(SNAPSHOTS)) this.#snapshotWritten(entry);
      else if (entry.event.key.startsWith(CLAIMS)) this.#claimWritten(entry);
    }
  }

  #stored({ what, volume, base = '', atMs }: Storage): void {
    if (what === 'created') this.#created.set(volume, { base, atMs });
    if (what !== 'deleted') return;
    this.#created.delete(volume);
    const { history, evaluated, violated } = this.#context;
    for (const content of history.all(CONTENTS.slice(0, -1)).values()) {
      if (content.status?.snapshotHandle !== volume) continue;
      evaluated();
      if (content.metadata.deletionTimestamp === undefined || content.spec.deletionPolicy !== 'Delete')
        violated(`snapshot ${volume} was deleted, but ${described(content)} must be retained`);
    }
  }

  /**
   * Checks a snapshot that has become ready. Its data must come from a volume that the source PVC was bound to, and
   * must have been copied after the snapshot was requested.
   */
  #snapshotWritten({ event }: WriteEntry): void {
    const { history, evaluated, violated } = this.#context;
    const snapshot = event.entry.value;
    const before = event.previous?.value;
    if (snapshot.status?.readyToUse !== true || before?.status?.readyToUse === true) return;
    evaluated();
    const content = history.now(`${CONTENTS}${snapshot.status.boundVolumeSnapshotContentName}`);
    const cut = this.#created.get(content?.status?.snapshotHandle ?? '');
    if (content?.spec.volumeSnapshotRef.uid !== snapshot.metadata.uid || cut === undefined) {
      violated(`${described(snapshot)} is ready, but has no data in storage`);
      return;
    }
    const [created] = livesOf(history, event.key, snapshot);
    if (created !== undefined && cut.atMs < created)
      violated(`${described(snapshot)} was cut ${created - cut.atMs} ms before it was requested`);
    const { namespace = '' } = snapshot.metadata;
    const claim = claimKey(namespace, snapshot.spec.source.persistentVolumeClaimName);
    const volumes = history.versions(claim).map(({ object }) => object?.spec.volumeName as string | undefined);
    if (!volumes.some((volume) => volume !== undefined && isCopyOf(cut.base, volume)))
      violated(`${described(snapshot)} holds ${cut.base || 'nothing'}, which is not a state of ${claim}`);
  }

  /**
   * Checks that, in the steady state, every requested snapshot is ready unless it cannot be taken, and that every
   * deletion has completed.
   */
  settled(): void {
    const { history, evaluated, violated } = this.#context;
    for (const claim of history.all(CLAIMS.slice(0, -1)).values()) {
      if (this.#hasStaleFinalizer(claim))
        violated(`in the steady state, ${described(claim)} is held for a snapshot, and none is being cut`);
    }
    for (const resource of [SNAPSHOTS, CONTENTS]) {
      for (const object of history.all(resource.slice(0, -1)).values()) {
        evaluated();
        const handle: string | undefined = resource === CONTENTS ? object.status?.snapshotHandle : undefined;
        if (handle !== undefined && !this.#created.has(handle))
          violated(`in the steady state, ${described(object)} refers to ${handle}, which is gone`);
        if (isTerminating(object)) violated(`in the steady state, ${described(object)} is still being deleted`);
        else if (resource === SNAPSHOTS && object.status?.readyToUse !== true && this.#canBeCut(object))
          violated(
            `in the steady state, ${described(object)} is not ready: ${object.status?.error?.message ?? 'no error is reported'}`,
          );
      }
    }
  }

  /**
   * Whether the PVC has the snapshot finalizer although no snapshot is in progress. Such a finalizer would block the
   * PVC's deletion.
   */
  #hasStaleFinalizer(claim: KubeObject): boolean {
    if (claim.metadata.finalizers?.includes(HELD) !== true) return false;
    const snapshots = [...this.#context.history.all(SNAPSHOTS.slice(0, -1)).values()];
    return snapshots.every(
      ({ spec, status }) =>
        spec.source.persistentVolumeClaimName !== claim.metadata.name || status?.readyToUse === true,
    );
  }

  #canBeCut({ metadata, spec }: KubeObject): boolean {
    const claim = this.#context.history.now(claimKey(metadata.namespace ?? '', spec.source.persistentVolumeClaimName));
    return (
      claim?.status?.phase === 'Bound' && (!isTerminating(claim) || claim.metadata.finalizers?.includes(HELD) === true)
    );
  }

  /** A bound PVC restored from a snapshot must hold exactly the snapshot's content. */
  #claimWritten({ event }: WriteEntry): void {
    const { history, evaluated, violated } = this.#context;
    const claim = event.entry.value;
    const source = claim.spec.dataSource;
    if (source?.kind !== 'VolumeSnapshot' || claim.status?.phase !== 'Bound') return;
    if (event.previous?.value.status?.phase === 'Bound') return;
    const filled = this.#created.get(claim.spec.volumeName);
    // Skip a volume that was not provisioned for this PVC. Such a volume keeps its own content instead of the
    // snapshot's.
    if (filled === undefined || claim.spec.volumeName !== `pvc-${claim.metadata.uid}`) return;
    evaluated();
    const handles = new Set<string>();
    for (const { object } of history.versions(`${SNAPSHOTS}${claim.metadata.namespace}/${source.name}`)) {
      const name = object?.status?.boundVolumeSnapshotContentName;
      for (const { object: content } of history.versions(`${CONTENTS}${name}`)) {
        const mine = content?.spec.volumeSnapshotRef.uid === object?.metadata.uid;
        if (mine && content?.status?.snapshotHandle !== undefined) handles.add(content.status.snapshotHandle);
      }
    }
    if (![...handles].some((handle) => filled.base.endsWith(`>${handle}:0>`)))
      violated(`${described(claim)} holds ${filled.base || 'nothing'}, not what snapshot ${source.name} holds`);
  }
}

/**
 * Whether `base` is a direct copy of `volume`. The simulator describes content by its chain of sources, oldest first.
 * For example, `a:5>b:2>` was copied from b after 2 writes, and b was copied from a after 5 writes.
 */
function isCopyOf(base: string, volume: string): boolean {
  const last = base.split('>').at(-2) ?? '';
  return last.slice(0, last.lastIndexOf(':')) === volume;
}

/** The times of all writes to the object with this UID, earliest first. */
function livesOf(history: ObjectHistory, key: string, { metadata }: KubeObject): readonly number[] {
  return history
    .versions(key)
    .filter(({ object }) => object?.metadata.uid === metadata.uid)
    .map(({ atMs }) => atMs);
}

export const V2: CheckerDefinition = {
  id: 'V2',
  title: 'a snapshot captures a state of its source after the request, and restores exactly that state',
  create: (context) => new Snapshots(context),
};

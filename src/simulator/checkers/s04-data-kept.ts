import type { KubeObject, OwnerReference } from '../../schema/object.ts';
import type { JournalEntry } from '../observe/journal.ts';
import type { Checker, CheckerContext, CheckerDefinition } from './checker.ts';
import type { CallEntry, WriteEntry } from './decisions.ts';
import { claimKey, claimNames, described, indexOf, isTerminating, memberName, podKey, setKey } from './facts.ts';

const CLAIMS = 'core/persistentvolumeclaims/';
const VOLUMES = 'core/persistentvolumes/';
const FOREGROUND = 'foregroundDeletion';
const STORAGE_FINALIZERS = ['external-provisioner.volume.kubernetes.io/finalizer', 'kubernetes.io/pv-controller'];

const NOTHING: KubeObject = { apiVersion: '', kind: '', metadata: {} };

const refsOf = (object: KubeObject): readonly OwnerReference[] => object.metadata.ownerReferences ?? [];

function retention(set: KubeObject, when: 'whenDeleted' | 'whenScaled'): string {
  return set.spec.persistentVolumeClaimRetentionPolicy?.[when] ?? 'Retain';
}

/** Checks that data is deleted only by the retention policy or by a user, and never while a pod uses it. */
class DataKept implements Checker {
  readonly #context: CheckerContext;
  /** The last delete call for each PVC, by key. */
  readonly #lastDelete = new Map<string, CallEntry>();

  constructor(context: CheckerContext) {
    this.#context = context;
  }

  on(entry: JournalEntry): void {
    if (entry.kind === 'write' && entry.event.key.startsWith(CLAIMS)) this.#claimWritten(entry);
    if (entry.kind === 'write' && entry.event.key.startsWith(VOLUMES)) this.#volumeWritten(entry);
    if (entry.kind !== 'call') return;
    const { verb, target, name, part } = entry.call;
    if (target.resource === 'persistentvolumeclaims') {
      if (verb === 'delete') this.#lastDelete.set(claimKey(target.namespace ?? '', name), entry);
      if (verb === 'update' && part === 'statefulset') this.#claimOwned(entry);
    }
    if (target.resource === 'pods' && verb === 'create') this.#onPodCreated(entry);
    if (target.resource === 'persistentvolumes' && part === 'provisioner') this.#volumeReclaimed(entry);
  }

  /** Checks a PVC that has started terminating or has been removed. */
  #claimWritten({ event }: WriteEntry): void {
    const { evaluated, violated } = this.#context;
    const before = event.previous?.value;
    if (before === undefined) return;
    if (event.type === 'delete') this.#stillUsed(before);
    if (isTerminating(before) || (event.type === 'put' && !isTerminating(event.entry.value))) return;
    evaluated();
    const deletion = this.#lastDelete.get(event.key);
    if (deletion === undefined) {
      violated(`${described(before)} was deleted without a delete request`);
      return;
    }
    const { program, part } = deletion.call;
    if (part === '' && !program.startsWith('kcm-')) return;
    if (part === 'garbage-collector') this.#collected(before);
    else if (part === 'namespace') this.#namespaceGoes(before);
    else violated(`${described(before)} was deleted by ${program} ${part}`);
  }

  #namespaceGoes(claim: KubeObject): void {
    const namespace = this.#context.history.now(`core/namespaces/${claim.metadata.namespace}`);
    if (namespace !== null && !isTerminating(namespace)) {
      this.#context.violated(`${described(claim)} was deleted with its namespace, which is not being deleted`);
    }
  }

  /**
   * Checks the garbage collection of a PVC. Each owner must be gone or being deleted. Each owner reference must also
   * have been added because of a `Delete` retention policy.
   */
  #collected(claim: KubeObject): void {
    const { history, violated } = this.#context;
    const namespace = claim.metadata.namespace ?? '';
    if (refsOf(claim).length === 0) violated(`${described(claim)} was collected and has no owner`);
    for (const ref of refsOf(claim)) {
      const key =
        ref.kind === 'StatefulSet'
          ? setKey(namespace, ref.name)
          : ref.kind === 'Pod'
            ? podKey(namespace, ref.name)
            : '';
      const owner = history.now(key);
      const lives = owner !== null && owner.metadata.uid === ref.uid;
      if (lives && !(isTerminating(owner) && owner.metadata.finalizers?.includes(FOREGROUND))) {
        violated(`${described(claim)} was collected while its owner ${described(owner)} exists`);
      }
      const set = ref.kind === 'StatefulSet' ? ref.name : memberName(ref.name)?.set;
      const when = ref.kind === 'StatefulSet' ? 'whenDeleted' : 'whenScaled';
      const deletion = history
        .versions(setKey(namespace, set ?? ''))
        .some(({ object }) => object !== null && retention(object, when) === 'Delete');
      if (key !== '' && !deletion) violated(`${described(claim)} was collected, and ${set} never had ${when}: Delete`);
    }
  }

  /**
   * An owner reference may be added to a PVC only as the retention policy requires. A pod may become an owner only if a
   * scale-down removes its ordinal.
   */
  #claimOwned(entry: CallEntry): void {
    const { history, decisions, evaluated, violated } = this.#context;
    const decision = decisions.ofClaim(entry);
    if (decision === null) return;
    const { set } = decision;
    const claim = entry.call.body as KubeObject;
    const key = claimKey(entry.call.target.namespace ?? '', entry.call.name);
    const before = history.at(key, Number(claim.metadata.resourceVersion));
    const had = new Set(before === null ? [] : refsOf(before).map(({ uid }) => uid));
    for (const ref of refsOf(claim)) {
      if (had.has(ref.uid)) continue;
      evaluated();
      const toSet = ref.kind === 'StatefulSet';
      const surplus = indexOf(set, memberName(entry.call.name)?.ordinal ?? -1) < 0;
      const right = toSet
        ? retention(set, 'whenDeleted') === 'Delete' && !(surplus && retention(set, 'whenScaled') === 'Delete')
        : retention(set, 'whenScaled') === 'Delete' && surplus;
      if (!right)
        violated(`${described(claim)} was given to ${ref.kind} ${ref.name} against the policy of ${described(set)}`);
    }
  }

  /**
   * Checks that a new pod uses no PVC that is still owned by a deleted pod of the same name. The garbage collector is
   * about to delete such a PVC.
   */
  #onPodCreated(entry: CallEntry): void {
    const { decisions, evaluated, violated } = this.#context;
    const decision = decisions.ofPod(entry);
    if (decision === null || retention(decision.set, 'whenScaled') !== 'Delete') return;
    const { namespace = '' } = entry.call.target;
    const pods = decision.states('pods', podKey(namespace, entry.call.name)).map((pod) => pod?.metadata.uid);
    for (const name of claimNames(decision.set, memberName(entry.call.name)?.ordinal ?? -1).values()) {
      evaluated();
      const doomed = decision
        .states('persistentvolumeclaims', claimKey(namespace, name))
        .every((claim) =>
          refsOf(claim ?? NOTHING).some(
            (ref) => ref.kind === 'Pod' && ref.name === entry.call.name && !pods.includes(ref.uid),
          ),
        );
      if (doomed)
        violated(`${namespace}/${entry.call.name} was created with claim ${name}, which is owned by a deleted pod`);
    }
  }

  /** Checks that a PersistentVolume becomes Released only after its PVC is gone. */
  #volumeWritten({ event }: WriteEntry): void {
    const { history, evaluated, violated } = this.#context;
    const volume = event.entry.value;
    const released = volume.status?.phase === 'Released' && event.previous?.value.status?.phase !== 'Released';
    if (event.type === 'delete' || !released) return;
    evaluated();
    const ref = volume.spec.claimRef;
    const claim = ref === undefined ? null : history.now(claimKey(ref.namespace, ref.name));
    if (claim !== null && claim.metadata.uid === ref.uid && claim.spec.volumeName === volume.metadata.name) {
      violated(`volume ${volume.metadata.name} was released while ${described(claim)} is bound to it`);
    }
  }

  /** Checks the provisioner's deletion of a volume's storage. */
  #volumeReclaimed({ call }: CallEntry): void {
    const { history, evaluated, violated } = this.#context;
    const volume = history.now(`core/persistentvolumes/${call.name}`);
    if (volume === null) return;
    const kept = (call.body as KubeObject | undefined)?.metadata.finalizers ?? [];
    const held = (volume.metadata.finalizers ?? []).some(
      (one) => STORAGE_FINALIZERS.includes(one) && !kept.includes(one),
    );
    if (call.verb !== 'delete' && !(call.verb === 'update' && isTerminating(volume) && held)) return;
    evaluated();
    const ref = volume.spec.claimRef;
    const claim = ref === undefined ? null : history.now(claimKey(ref.namespace, ref.name));
    if (claim !== null && claim.metadata.uid === ref.uid && claim.spec.volumeName === call.name) {
      violated(`the storage of volume ${call.name} was deleted while ${described(claim)} is bound to it`);
    }
    if (call.verb === 'delete' && volume.spec.persistentVolumeReclaimPolicy !== 'Delete') {
      violated(
        `volume ${call.name} was deleted although its reclaim policy is ${volume.spec.persistentVolumeReclaimPolicy}`,
      );
    }
  }

  /**
   * Checks that a removed PVC is no longer in use. A pod counts only if it was scheduled before the PVC started
   * terminating.
   */
  #stillUsed(claim: KubeObject): void {
    const { history, evaluated, violated } = this.#context;
    const { namespace = '', name = '' } = claim.metadata;
    const began = history
      .versions(claimKey(namespace, name))
      .find(({ object }) => object !== null && object.metadata.uid === claim.metadata.uid && isTerminating(object));
    if (began === undefined) return;
    evaluated();
    for (const [key, pod] of history.all('core/pods')) {
      const uses = (pod.spec.volumes ?? []).some(
        // biome-ignore lint/suspicious/noExplicitAny: volumes as stored
        (volume: any) => volume.persistentVolumeClaim?.claimName === name,
      );
      if (pod.metadata.namespace !== namespace || !uses) continue;
      const then = history.at(key, began.revision);
      if (then?.metadata.uid === pod.metadata.uid && (then?.spec.nodeName ?? '') !== '') {
        violated(`${described(claim)} is gone while ${described(pod)} on ${pod.spec.nodeName} uses it`);
      }
    }
  }
}

export const S4: CheckerDefinition = {
  id: 'S4',
  title: 'data is deleted only by the retention policy or by a user',
  create: (context) => new DataKept(context),
};

import type { KubeObject, OwnerReference } from '../../schema/object.ts';
import { livingSets } from './at-rest.ts';
import type { Checker, CheckerContext, CheckerDefinition } from './checker.ts';
import type { CallEntry } from './decisions.ts';
import { claimKey, claimNames, described, indexOf, isTerminating, ordinalsOf, podKey, setKey } from './facts.ts';

const refsOf = (object: KubeObject): readonly OwnerReference[] => object.metadata.ownerReferences ?? [];
const choice = (set: KubeObject, when: 'whenDeleted' | 'whenScaled'): string =>
  set.spec.persistentVolumeClaimRetentionPolicy?.[when] ?? 'Retain';

/**
 * Checks that the PVCs of scaled-down pods follow the retention policy. All other PVCs must be owned by the set or have
 * no owner (KEP-1847).
 */
class SurplusClaims implements Checker {
  readonly #context: CheckerContext;

  constructor(context: CheckerContext) {
    this.#context = context;
  }

  on(entry: Parameters<NonNullable<Checker['on']>>[0]): void {
    if (entry.kind !== 'call' || entry.call.part !== 'statefulset') return;
    if (entry.call.verb === 'delete' && entry.call.target.resource === 'pods') this.#removed(entry);
  }

  /**
   * With `whenScaled: Delete`, a surplus pod must become the owner of its PVCs before the pod is deleted. Otherwise the
   * PVCs would never be garbage collected.
   */
  #removed(entry: CallEntry): void {
    const { history, decisions, evaluated, violated } = this.#context;
    const { name, target } = entry.call;
    const decision = decisions.ofPod(entry);
    const pod = history.now(podKey(target.namespace ?? '', name));
    if (decision === null || pod === null || isTerminating(pod)) return;
    const { set } = decision;
    const ordinal = Number(name.slice(name.lastIndexOf('-') + 1));
    if (indexOf(set, ordinal) >= 0 || choice(set, 'whenScaled') !== 'Delete') return;
    for (const claimName of claimNames(set, ordinal).values()) {
      const key = claimKey(target.namespace ?? '', claimName);
      // Skip a PVC that may have been missing from the controller's cache. The controller cannot set the owner of a PVC
      // that it has not seen.
      const seen = decision.states('persistentvolumeclaims', key);
      const claim = history.now(key);
      if (claim === null || seen.includes(null) || this.#hasOtherOwner(set, pod, claim)) continue;
      evaluated();
      if (!refsOf(claim).some(({ uid }) => uid === pod.metadata.uid))
        violated(`surplus ${name} is removed, and ${described(claim)}, which should be deleted with it, is retained`);
    }
  }

  /** Whether another controller, or an earlier set or pod of the same name, owns the PVC. Such a PVC is left alone. */
  #hasOtherOwner(set: KubeObject, pod: KubeObject | null, claim: KubeObject): boolean {
    return refsOf(claim).some((ref) => {
      if (ref.kind === 'StatefulSet' && ref.name === set.metadata.name) return ref.uid !== set.metadata.uid;
      if (ref.kind === 'Pod') return ref.uid !== pod?.metadata.uid;
      return ref.controller === true;
    });
  }

  settled(): void {
    const { history, evaluated, violated } = this.#context;
    for (const set of livingSets(this.#context)) {
      const { namespace = '', name = '', uid } = set.metadata;
      for (const ordinal of ordinalsOf(set)) {
        const pod = history.now(podKey(namespace, `${name}-${ordinal}`));
        for (const claimName of claimNames(set, ordinal).values()) {
          const claim = history.now(claimKey(namespace, claimName));
          if (claim === null || this.#hasOtherOwner(set, pod, claim)) continue;
          evaluated();
          const owned = refsOf(claim).some((ref) => ref.uid === uid);
          if (owned !== (choice(set, 'whenDeleted') === 'Delete'))
            violated(`in the steady state, ${described(claim)} ${owned ? 'is' : 'is not'} owned by ${described(set)}`);
          if (refsOf(claim).some((ref) => ref.kind === 'Pod'))
            violated(`in the steady state, ${described(claim)} of a current member is owned by its pod`);
        }
      }
    }
    this.#surplusAtRest();
  }

  /** In the steady state, all surplus pods are gone. Checks that the PVCs that they owned are gone too. */
  #surplusAtRest(): void {
    const { history, evaluated, violated } = this.#context;
    for (const claim of history.all('core/persistentvolumeclaims').values()) {
      for (const ref of refsOf(claim)) {
        if (ref.kind !== 'Pod') continue;
        evaluated();
        const set = history.now(setKey(claim.metadata.namespace ?? '', ref.name.replace(/-\d+$/, '')));
        if (set !== null && indexOf(set, Number(ref.name.replace(/^.*-/, ''))) < 0)
          violated(
            `in the steady state, ${described(claim)} of surplus ${ref.name} still exists, but should have been deleted with the pod`,
          );
      }
    }
  }
}

export const V11: CheckerDefinition = {
  id: 'V11',
  title: 'claims of surplus members follow whenScaled; claims of current members are never deleted',
  create: (context) => new SurplusClaims(context),
};

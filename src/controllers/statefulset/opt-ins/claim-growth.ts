import { optInsOf } from '../../../api/apps/stateful-set-opt-ins.ts';
import { isTerminating } from '../../../api/shared/pod-state.ts';
import { compareQuantity } from '../../../base/quantity.ts';
import { parseTime } from '../../../base/time.ts';
import type { Condition, PersistentVolumeClaim, Pod } from '../../framework/objects.ts';
import { claimName } from '../names.ts';
import { replicasOf, type StatefulSet } from '../types.ts';
import { ordinalAtIndex } from './reserved-ordinals.ts';

/**
 * `perdure.dev/claim-template-growth: data=20Gi` expands the pods' PVCs beyond the size in the immutable volumeClaimTemplate, one
 * ordinal at a time, highest first. It never shrinks a PVC and changes only bound ones.
 */

/**
 * StorageClass annotation. The value `offline` means that a file system is resized only when it is mounted, so a
 * running pod must be restarted once to complete an expansion.
 */
export const EXPANSION_ANNOTATION = 'perdure.dev/volume-expansion';

type GrowthStep =
  | { readonly kind: 'none' }
  | { readonly kind: 'raise'; readonly ordinal: number; readonly claims: readonly SizedClaim[] }
  /**
   * Wait for an expansion to finish. `claim` is the PVC that awaits a file system resize, or null while the volume
   * itself is still expanding.
   */
  | { readonly kind: 'wait'; readonly ordinal: number; readonly claim: PersistentVolumeClaim | null };

export interface SizedClaim {
  readonly claim: PersistentVolumeClaim;
  readonly size: string;
}

type ClaimLookup = (name: string) => PersistentVolumeClaim | undefined;

/** Decides the next step in expanding a set's PVCs. */
export function decideGrowth(set: StatefulSet, claim: ClaimLookup): GrowthStep {
  const sizes = optInsOf(set).claimGrowth;
  if (sizes.size === 0 || set.metadata.deletionTimestamp !== undefined) return { kind: 'none' };
  for (let index = replicasOf(set) - 1; index >= 0; index--) {
    const ordinal = ordinalAtIndex(set, index);
    const bound = [...sizes].flatMap(([template, size]): SizedClaim[] => {
      const found = claim(claimName(set, template, ordinal));
      return found !== undefined && isBound(found) && isToStay(set, found) ? [{ claim: found, size }] : [];
    });
    const small = bound.filter((one) => compareQuantity(requestOf(one.claim), one.size) < 0);
    if (small.length > 0) return { kind: 'raise', ordinal, claims: small };
    const growing = bound.filter((one) => isGrowing(one));
    if (growing.length === 0) continue;
    const mounting = growing.find((one) => pendingOnMount(one.claim) !== undefined);
    return { kind: 'wait', ordinal, claim: mounting?.claim ?? null };
  }
  return { kind: 'none' };
}

/**
 * Whether the PVC is bound and not terminating. Expansion has to wait for binding, because the API server refuses to
 * expand an unbound PVC.
 */
const isBound = ({ status, metadata }: PersistentVolumeClaim): boolean =>
  status?.phase === 'Bound' && metadata.deletionTimestamp === undefined;

/**
 * False if the PVC is due to be garbage-collected. That is the case if a pod owns it, as after a scale-down with
 * `whenScaled: Delete`. It is also the case if an earlier set of the same name owns it.
 */
function isToStay(set: StatefulSet, { metadata }: PersistentVolumeClaim): boolean {
  return !(metadata.ownerReferences ?? []).some(
    ({ kind, name, uid }) =>
      kind === 'Pod' || (kind === 'StatefulSet' && name === set.metadata.name && uid !== set.metadata.uid),
  );
}

const requestOf = (claim: PersistentVolumeClaim): string => claim.spec.resources?.requests?.storage ?? '0';

function isGrowing({ claim, size }: SizedClaim): boolean {
  if (compareQuantity(claim.status?.capacity?.storage ?? '0', size) < 0) return true;
  return isTrue(claim, 'Resizing') || pendingOnMount(claim) !== undefined;
}

function conditionOf(claim: PersistentVolumeClaim, type: string): Condition | undefined {
  return (claim.status?.conditions as readonly Condition[] | undefined)?.find((condition) => condition.type === type);
}

const isTrue = (claim: PersistentVolumeClaim, type: string): boolean => conditionOf(claim, type)?.status === 'True';

function pendingOnMount(claim: PersistentVolumeClaim): Condition | undefined {
  return isTrue(claim, 'FileSystemResizePending') ? conditionOf(claim, 'FileSystemResizePending') : undefined;
}

/**
 * Whether the pod must be restarted for an offline file system resize. True only for a pod created before the resize became
 * pending, so each pod is restarted at most once.
 */
export function needsRestart(claim: PersistentVolumeClaim, pod: Pod): boolean {
  const due = parseTime(pendingOnMount(claim)?.lastTransitionTime);
  return !isTerminating(pod) && parseTime(pod.metadata.creationTimestamp) < due;
}

/** The PVC with a larger request. It keeps its resourceVersion, so the update fails if the PVC has changed. */
export function withSize({ claim, size }: SizedClaim): PersistentVolumeClaim {
  const resources = { ...claim.spec.resources, requests: { ...claim.spec.resources?.requests, storage: size } };
  return { ...claim, spec: { ...claim.spec, resources } };
}

/** The spec for a new PVC, with the expanded size. */
export function grownSpec(set: StatefulSet, template: PersistentVolumeClaim): PersistentVolumeClaim['spec'] {
  const size = optInsOf(set).claimGrowth.get(template.metadata.name ?? '');
  return size === undefined ? template.spec : withSize({ claim: template, size }).spec;
}

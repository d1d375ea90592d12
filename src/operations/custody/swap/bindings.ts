// Which claim each volume is bound to, before and after a swap.

import { compareQuantity } from '../../../base/quantity.ts';
import type { PersistentVolume, PersistentVolumeClaim } from '../../base/observed.ts';
import { FORMER_UIDS_ANNOTATION, RESTORE_ANNOTATION } from '../../base/set-identity.ts';
import { isClaim } from '../../policy/succession/traits.ts';
import { isClaimOf, uidsOf } from '../../workload/claims.ts';
import { detached, nameOf } from '../../workload/objects.ts';
import { PROVISIONER_ANNOTATION } from '../../workload/pods/exclusive.ts';
import type { Exchange } from '../decide.ts';
import type { Binding, Part, Swap, VolumeSet } from '../volume-sets/set.ts';
import { isWhole, ownParts, parkedName, replacedParts, VOLUME_SET_LABEL } from '../volume-sets/set.ts';

/** Records a volume's original reclaim policy while a swap has set it to Retain. */
export const POLICY_ANNOTATION = 'perdure.dev/reclaim-policy';
const MAX_FORMER_UIDS = 100;
const OF_BINDING = /^(pv|volume)\.(beta\.)?kubernetes\.io\/(?!storage-class$)/;
/** A claim's annotations that describe its volume. TopoLVM finds the claims of a deleted node by `selected-node`. */
const OF_VOLUME = ['volume.kubernetes.io/selected-node', PROVISIONER_ANNOTATION];
const OF_OWNER = /^(meta\.helm\.sh|argocd\.argoproj\.io|kubectl\.kubernetes\.io|config\.k8s\.io)\//;

const annotationsOf = ({ metadata }: PersistentVolumeClaim, except: RegExp): Record<string, string> =>
  Object.fromEntries(
    Object.entries(metadata.annotations ?? {}).filter(([key]) => !except.test(key) && key !== RESTORE_ANNOTATION),
  );

/**
 * Whether an owner reference points to a workload or pod. A StatefulSet's claim retention policy adds such references.
 * A swap must drop them, because it deletes those owners.
 */
export const isWorkloadOwner = ({ kind }: { readonly kind: string }): boolean =>
  ['StatefulSet', 'Deployment', 'Pod'].includes(kind);

/** Builds a replacement for a claim. The replacement is not tied to any volume. */
export function successorOf(claim: PersistentVolumeClaim): PersistentVolumeClaim {
  const { metadata, ...manifest } = detached(claim);
  const { volumeName: _, ...spec } = claim.spec;
  const formerUids = uidsOf(claim).slice(-MAX_FORMER_UIDS).join();
  const annotations = { ...annotationsOf(claim, OF_BINDING), [FORMER_UIDS_ANNOTATION]: formerUids };
  const ownerReferences = (metadata.ownerReferences ?? []).filter((owner) => !isWorkloadOwner(owner));
  return {
    ...manifest,
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { ...metadata, annotations, ownerReferences },
    spec,
  };
}

function withoutSource(claim: PersistentVolumeClaim): PersistentVolumeClaim {
  const { dataSource: _, dataSourceRef: __, ...spec } = claim.spec;
  return { ...claim, spec };
}

/** The storage that a claim asks for. The API server rejects a claim without it. */
export const requestOf = ({ spec }: PersistentVolumeClaim): string => spec.resources.requests!.storage!;

/**
 * The claim as it is kept while out of service: renamed, and without the labels and annotations that would make a
 * deployment tool prune it.
 */
export function parkedClaim(claim: PersistentVolumeClaim, id: string): PersistentVolumeClaim {
  const name = parkedName(nameOf(claim), id);
  const metadata = { name, labels: { [VOLUME_SET_LABEL]: id }, annotations: annotationsOf(claim, OF_OWNER) };
  return withoutSource({ ...claim, metadata });
}

/** @param holder the claim to which the volume is bound now */
export function bindingOf(
  claim: PersistentVolumeClaim,
  volume: PersistentVolume | null,
  holder?: PersistentVolumeClaim,
): Binding {
  if (volume === null) return { claim: withoutSource(claim) };
  const { capacity, persistentVolumeReclaimPolicy } = volume.spec;
  const reclaimPolicy = volume.metadata.annotations?.[POLICY_ANNOTATION] ?? persistentVolumeReclaimPolicy!;
  const { resources } = claim.spec;
  // Cap the request at the volume's capacity. An unfinished expansion leaves a larger request, which would keep the new
  // claim from binding the volume.
  const size = capacity!.storage!;
  const storage = compareQuantity(size, requestOf(claim)) < 0 ? size : requestOf(claim);
  const ofVolume = Object.entries(holder?.metadata.annotations ?? {}).filter(([key]) => OF_VOLUME.includes(key));
  const metadata = {
    ...claim.metadata,
    annotations: { ...claim.metadata.annotations, ...Object.fromEntries(ofVolume) },
  };
  return {
    claim: { ...claim, metadata, spec: { ...claim.spec, resources: { ...resources, requests: { storage } } } },
    volume: { name: nameOf(volume), reclaimPolicy },
  };
}

/**
 * If an outgoing volume has the reclaim policy Retain, its replacement gets Retain too, regardless of the StorageClass.
 */
export function inheritingRetain(incoming: readonly Binding[], outgoing: readonly Binding[]): readonly Binding[] {
  const retained = outgoing.flatMap(({ claim, volume }) => (volume?.reclaimPolicy === 'Retain' ? nameOf(claim) : []));
  return incoming.map((each) =>
    each.volume && retained.includes(nameOf(each.claim))
      ? { ...each, volume: { ...each.volume, reclaimPolicy: 'Retain' } }
      : each,
  );
}

export const isClaimOfAny = (parts: readonly Part[], claim: string): boolean =>
  parts.some(({ workload, volume }) => isClaim(volume, claim, workload));

/** Whether a claim has to leave service when this volume set is put into service. */
export function displaces(set: VolumeSet, claim: string): boolean {
  const templates = isWhole(set) ? set.templates : [];
  return (
    isClaimOfAny(replacedParts(set), claim) ||
    set.bindings.some((each) => nameOf(each.claim) === claim) ||
    templates.some((template) => isClaimOf(set.workload, template, claim))
  );
}

/** Whether a claim that was bound during a swap may leave service with the outgoing set. */
function mayJoin(outgoing: VolumeSet, claim: string): boolean {
  const own = ownParts(outgoing);
  // A staged set is deleted without a proof.
  return own === undefined || (outgoing.phase !== 'staged' && isClaimOfAny(own, claim));
}

const bindingsByClaim = ({ bindings }: VolumeSet): Map<string, Binding> =>
  new Map(bindings.map((each) => [nameOf(each.claim), each]));

/**
 * Adds the claims that have been bound since the swap was recorded to its outgoing bindings. `strays` are the claims
 * that were to be switched from one volume to another, but have a third.
 */
export function sortNewcomers(
  { outgoing, incoming }: Swap<VolumeSet>,
  inService: readonly Binding[],
): Readonly<Record<'outgoing' | 'strays', readonly Binding[]>> {
  const strays: Binding[] = [];
  const leaving = bindingsByClaim(outgoing);
  const entering = bindingsByClaim(incoming);
  const changesWorkloads = ownParts(incoming) !== undefined;
  for (const found of inService) {
    const name = nameOf(found.claim);
    const old = leaving.get(name)?.volume?.name;
    const next = entering.get(name)?.volume?.name;
    if (found.volume === undefined || [old, next].includes(found.volume.name)) continue;
    if (old === undefined && mayJoin(outgoing, name)) leaving.set(name, found);
    else if (next !== undefined || changesWorkloads) strays.push(found);
  }
  return { outgoing: [...leaving.values()], strays };
}

export const parkedBindings = ({ bindings, id }: VolumeSet): readonly Binding[] =>
  bindings.flatMap(({ claim, volume }) => (volume === undefined ? [] : { claim: parkedClaim(claim, id), volume }));

/** For each incoming claim, its volume before and after the swap. */
export const exchangesOf = ({ outgoing, incoming }: Swap<VolumeSet>): readonly Exchange[] =>
  incoming.bindings.map(({ claim, volume }) => ({
    claim: nameOf(claim),
    from: outgoing.bindings.find((each) => nameOf(each.claim) === nameOf(claim))?.volume?.name,
    to: volume?.name,
  }));

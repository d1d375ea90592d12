import type { KubeObject } from '../../../../schema/object.ts';
import { OperationError } from '../../../base/context.ts';
import type { PersistentVolumeClaim, StatefulSet } from '../../../base/observed.ts';
import { isLeaderRecord } from '../../../workload/leader-records.ts';
import type { ClaimMetadata } from '../../claim-metadata.ts';
import { recordedManagers } from '../../field-managers.ts';
import { isMetadataStore } from '../../joint.ts';
import { isSecret } from '../../secret-outlines.ts';
import { type ChosenVolumes, chooseVolumes } from '../choose-volumes.ts';
import { labelledAsCopy } from '../copy-label.ts';
import { isFence } from '../fence/policy.ts';
import { sizeFor } from '../reshape.ts';
import { loadedMembers, type Storage, storageOf } from '../storage.ts';
import type { Target } from '../target.ts';
import { type Draft, isMoved, isRenamed } from './draft.ts';

const isClaim = (object: KubeObject): object is PersistentVolumeClaim => object.kind === 'PersistentVolumeClaim';

interface Layout extends ChosenVolumes {
  readonly storage: Storage;
  /** The objects to restore, except for the workload and its claims. */
  readonly others: readonly KubeObject[];
}

/** @throws OperationError if the members cannot all be given their data */
export function layOut(draft: Draft, whole: StatefulSet, claimMetadata: ClaimMetadata): Layout {
  const { backup, choices, objects, profile, commands } = draft;
  const { mode, member, storageClass, sizes = {} } = choices;
  const { inventory } = backup.status;
  const { set, volumes } = chooseVolumes(whole, backup, draft.names, { member, mode, sizes });
  const claimSizes = Object.fromEntries(
    Object.entries(inventory?.claimSizes ?? {}).filter(([volume]) => sizeFor(sizes, volume) === undefined),
  );
  const saved = objects.filter(isClaim);
  const storage = storageOf({ set, volumes, claimMetadata, profile, backup, claimSizes, saved, storageClass });
  const templates = (set.spec.volumeClaimTemplates ?? []).map((each) => each.metadata?.name);
  const shared = inventory?.locations?.find(({ volume }) => !templates.includes(volume));
  if (shared !== undefined && commands?.load && loadedMembers({ set, commands, mode }).length > 1)
    throw new OperationError(
      `every member must be loaded before it starts, and ${shared.path} is not on a volumeClaimTemplate. Add one named ${shared.volume} to manifests.yaml, or set replicas to 1 there`,
    );
  const others = objects
    .filter((object) => object !== draft.workload && !isClaim(object))
    .filter((object) => !(isMoved(backup, choices) && isFence(object)))
    .filter((object) => member === undefined || !isLeaderRecord({ set, profile }, object));
  return { set, volumes, storage, others };
}

export function completed(
  { backup, choices, secrets, ...draft }: Draft,
  { set, volumes, storage }: Layout,
  objects: readonly KubeObject[],
): Omit<Target, 'replacesNothing' | 'needsIsolation' | 'staysStopped'> {
  const { namespace, mode, replayed, oldSecrets = false, peers = [], earlierSecrets = [] } = choices;
  return {
    namespace,
    mode,
    set,
    volumes,
    storage,
    objects: isRenamed(backup, choices) ? labelledAsCopy(objects, choices.name!) : objects,
    startsEmpty: isMetadataStore(backup),
    profile: draft.restoredProfile,
    commands: draft.commands,
    changed: draft.changed,
    quiet: draft.move.quiet,
    replacesSource: draft.replacesSource,
    oldSecrets,
    keptSecrets: secrets.kept,
    replacedSecrets: secrets.replacing,
    replayed,
    fieldManagers: recordedManagers(draft.manifests),
    peers: [...peers.filter((each) => !isSecret(each)), ...earlierSecrets],
  };
}

import type { KubeObject } from '../../../../schema/object.ts';
import { type Context, OperationError } from '../../../base/context.ts';
import type { StatefulSet } from '../../../base/observed.ts';
import { listed } from '../../../base/text.ts';
import { refuseUnlessAccepted } from '../../../custody/risks.ts';
import { COPY_QUIET } from '../../../databases/background-work.ts';
import { backupMethodOf } from '../../../databases/backup-methods.ts';
import { fileCopyRuleFor } from '../../../databases/file-copies.ts';
import { isLeaderRecord } from '../../../workload/leader-records.ts';
import { liveVersionOf, nameOf, typed } from '../../../workload/objects.ts';
import { disowned, movedTo } from '../../../workload/owners.ts';
import { kindOf, sourceOf, volumesOf } from '../../../workload/volumes.ts';
import { isWorkload } from '../../../workload/workload.ts';
import { recordedClaimMetadata } from '../../claim-metadata.ts';
import { isMetadataStore } from '../../joint.ts';
import { isSecret } from '../../secret-outlines.ts';
import { linesOf } from '../../settings.ts';
import { withNetworkRules } from '../access/network.ts';
import { reportMissingValues } from '../access/secrets.ts';
import { withoutEgress } from '../fence/policy.ts';
import { isWritten, needsApi } from '../isolation.ts';
import { linksToSource } from '../peers.ts';
import { withLayout } from '../reshape.ts';
import type { Choices, Target } from '../target.ts';
import { checkApart, fenced, hasPeerAddresses, noteQuiet, PEER_ADDRESSES } from './apart.ts';
import { completed, layOut } from './complete.ts';
import { type Draft, draftOf, isMoved, isRenamed, NO_START, type Saved } from './draft.ts';

const ANY_MAY_LEAD =
  "each member gets its own files back, and the backup does not say which one led. If one that was behind becomes the leader, the others' later writes are lost";

/** @throws OperationError if the copy could write to a volume of its source, such as an NFS export */
function checkNoSharedVolume(context: Context, set: StatefulSet): void {
  const shared = volumesOf(set, '').filter(
    (volume) => kindOf(set, volume) === 'external' && volume.csi === undefined && isWritten(set, volume),
  );
  const names = shared.map((volume) => `the ${sourceOf(volume)} volume ${volume.name}`);
  if (names.length > 0)
    refuseUnlessAccepted(context, 'open-network', `the copy could write to ${listed(names)}, which its source uses`);
}

/** Finds the settings that would connect a copy to its source. */
function straysOf(context: Context, draft: Draft): Promise<readonly string[]> {
  const { backup, choices, set, objects, profile, commands, secrets, move } = draft;
  const { namesPeers } = (isMetadataStore(backup) ? backupMethodOf(profile) : commands) ?? {};
  const written = objects.filter((each) => !isSecret(each) || !secrets.kept.includes(nameOf(each)));
  return linksToSource(context, set, written, namesPeers, { ...move, isRenamed: isRenamed(backup, choices) });
}

/** @throws OperationError if a member that was behind could become the leader */
function checkLeaderKnown(context: Context, draft: Draft, set: StatefulSet, objects: readonly KubeObject[]): void {
  const { backup, profile, commands } = draft;
  const elects = commands === undefined && profile !== undefined && !profile.votes && (set.spec.replicas ?? 1) > 1;
  const lacksLeader = elects && !objects.some((object) => isLeaderRecord({ set, profile }, object));
  // Running members are copied at different moments, so a follower's files may be ahead of its leader's.
  const mayDiverge = (backup.status.volumes ?? []).some(({ copiedFrom }) => copiedFrom !== 'unused-volume');
  if (lacksLeader && (mayDiverge || needsApi(profile))) refuseUnlessAccepted(context, 'other-data', ANY_MAY_LEAD);
}

function warnOfSettings(context: Context, { set, objects, commands }: Draft): void {
  if (commands?.restoreWarning === undefined) return;
  const settings = linesOf(objects).map(({ line }) => line);
  const advice = commands.restoreWarning(set.spec.template.spec.containers, settings);
  if (advice) context.warn('next-step', advice);
}

export async function targetForService(context: Context, stored: Saved, choices: Choices): Promise<Target> {
  const { backup } = stored;
  const { namespace, sourceIsGone, volumeLayout } = choices;
  const isNew = !choices.mode.replacesWorkload;
  const isElsewhere = isMoved(backup, choices);
  const isCopy = isElsewhere && !sourceIsGone;
  const draft = await draftOf(context, stored, choices, {
    onVolumes: (saved) => (isNew && volumeLayout !== undefined ? withLayout(saved, volumeLayout) : saved),
    quiet: isCopy ? COPY_QUIET : undefined,
    isCopy,
  });
  reportMissingValues(context, namespace, draft.secrets);
  const { set: whole, source } = await fenced(context, draft);
  if (choices.start === false) throw new OperationError(NO_START);

  const hasPeers = hasPeerAddresses(draft, whole);
  const strays = isCopy ? await straysOf(context, draft) : [];
  const shares = [...draft.shares, ...strays, ...(hasPeers ? [PEER_ADDRESSES] : [])];
  checkApart(draft, shares, strays.length > 0 && !isRenamed(backup, choices));
  if (isCopy) checkNoSharedVolume(context, draft.set);
  noteQuiet(context, draft);
  const lossByMove = hasPeers && fileCopyRuleFor(whole, draft.profile)?.ifMoved;
  if (lossByMove) refuseUnlessAccepted(context, 'other-data', lossByMove);
  if (isNew) warnOfSettings(context, draft);

  const claimMetadata = recordedClaimMetadata(draft.manifests.find(isWorkload)!, (marks) =>
    isElsewhere ? movedTo(namespace, disowned(marks)) : marks,
  );
  const layout = layOut(draft, whole, claimMetadata);
  const { set, others } = layout;
  checkLeaderKnown(context, draft, set, others);
  if (isCopy)
    context.note(
      `the copy cannot reach the Services and members of ${backup.metadata.namespace}/${backup.spec.statefulSet} by name. To allow that, remove the hostAliases from its pod template`,
    );
  const replaced = isNew ? null : await liveVersionOf(context, namespace, set);
  const ruled = await withNetworkRules(context, backup, set, others, replaced && typed(replaced));
  const objects = source ? await withoutEgress(context, set, ruled, source, draft.profile) : ruled;
  return {
    ...completed(draft, layout, objects),
    replacesNothing: isNew && isElsewhere,
    staysStopped: undefined,
    needsIsolation: false,
  };
}

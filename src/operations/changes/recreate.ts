import { deepEqual } from '../../base/json.ts';
import { compareQuantity } from '../../base/quantity.ts';
import { STATEFUL_SETS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import { commandLine } from '../base/commands.ts';
import { contextOf, type OperationContext } from '../base/context.ts';
import { RECREATING_ANNOTATION } from '../base/facts/operations.ts';
import type { PersistentVolumeClaim } from '../base/observed.ts';
import { listed } from '../base/text.ts';
import { noted } from '../base/warning.ts';
import { accepts, flagFor } from '../custody/risks.ts';
import { requestOf } from '../custody/swap/bindings.ts';
import { claimsIn } from '../custody/swap/rebind.ts';
import { dataImage } from '../policy/snapshot.ts';
import { lossByTemplate } from '../policy/template-loss.ts';
import { isClaimOf } from '../workload/claims.ts';
import { detached, nameOf, typed } from '../workload/objects.ts';
import {
  type ChangeOptions,
  type ChangeResult,
  inSequence,
  NO_WORK,
  type Run,
  refuse,
  type Step,
  type Work,
} from './change.ts';
import { changeMembers } from './change-members.ts';
import type { ChangeState } from './change-record.ts';
import { detailsOf, noteDetails, saveDetails } from './change-record.ts';
import { whyBusy } from './gate/judge.ts';
import { steadyCheck } from './gate/restart.ts';
import { givenImage, type View } from './gate/view.ts';
import { changedFields, displacedPaths, hasOtherService, lacksClaims, merged } from './set/compare.ts';
import { planConnections } from './set/plan-connections.ts';
import { admitted, permissionsToReplace, replaceSet, whyNotReplaceable } from './set/replace.ts';
import { formerManifest, isOnDelete, RestartUndone, withoutRollout } from './set/revert.ts';
import { undoRestart } from './set/undo-restart.ts';
import { planPods, restoreStrategy } from './set/update-pods.ts';
import { capacityOf, planGrowth } from './volumes/grow.ts';

export interface RecreateOptions extends ChangeOptions {
  /** The desired StatefulSet. Its name and replica count are ignored. */
  readonly manifest: KubeObject;
}

/** @throws OperationError if the members would start without their data */
function checkKeepsData({ set, snapshot }: View, wanted: KubeObject, allowUnmount: boolean): void {
  if (dataImage(typed(set), snapshot) !== dataImage(typed(wanted), snapshot))
    refuse('the manifest also changes the image. Keep the present image in it, and roll the new one out afterwards');
  const other = snapshot.facts.members.find(
    (each) => each.pod && givenImage(each, snapshot) !== dataImage(typed(set), snapshot),
  );
  if (other !== undefined && isOnDelete(set))
    refuse(`${other.name} does not run the template's image yet. Finish or undo that rollout first`);
  if ((set.spec.ordinals?.start ?? 0) !== (wanted.spec.ordinals?.start ?? 0))
    refuse('the manifest changes the first ordinal, which removes members');
  const paths = displacedPaths(typed(set), typed(wanted));
  if (paths.length > 0 && !allowUnmount)
    refuse(
      `the members would no longer find their files at ${listed(paths)}. Keep the names and mounts of the volumes, or pass ${flagFor('unmounted-files')}`,
    );
  const next = { ...snapshot, facts: { ...snapshot.facts, set: typed(wanted) } };
  const [loss] = snapshot.facts.members.flatMap(({ pod }) => (pod && lossByTemplate(pod, next)) ?? []);
  if (loss !== undefined) refuse(loss.message);
}

/**
 * Plans to expand the claims whose new volumeClaimTemplate requests more storage. If the template requests less storage
 * or a different StorageClass, the plan only reports a risk. Either change would require copying the claim's data.
 */
async function planClaims(run: Run, view: View, wanted: KubeObject): Promise<Work> {
  const all = (await claimsIn(run.context, run.options.namespace)).filter(({ status }) => status?.phase === 'Bound');
  const parts: Work[] = [];
  for (const template of (wanted.spec.volumeClaimTemplates ?? []) as readonly PersistentVolumeClaim[]) {
    const size = requestOf(template);
    const { storageClassName } = template.spec;
    const claims = all.filter((claim) => isClaimOf(typed(wanted), nameOf(template), nameOf(claim)));
    const small = claims.filter((claim) => compareQuantity(capacityOf(claim), size) < 0);
    const other = claims.filter(
      (claim) =>
        compareQuantity(requestOf(claim), size) > 0 ||
        (storageClassName ?? claim.spec.storageClassName) !== claim.spec.storageClassName,
    );
    const risks =
      other.length > 0
        ? [`${listed(other.map(nameOf))} will keep their size and class until you run perdure move or perdure resize`]
        : [];
    parts.push(await planGrowth(run, view, small, size), { steps: [], risks: noted('next-step', risks) });
  }
  return inSequence(...parts);
}

async function plan(run: Run, view: View, options: RecreateOptions, earlier?: ChangeState): Promise<Work> {
  noteDetails(run, 'recreate', { former: detailsOf(earlier, 'recreate')?.former });
  const { set, snapshot } = view;
  const given = await admitted(run, options.manifest);
  const wanted = merged(detached(set), given);
  const fields = changedFields(set, wanted);
  const isMarked = set.metadata.annotations?.[RECREATING_ANNOTATION] !== undefined;
  const isUnfinished =
    isMarked ||
    (isOnDelete(set) && !isOnDelete(wanted)) ||
    snapshot.facts.members.some(({ pod }) => pod && (lacksClaims(pod, set) || hasOtherService(pod, set)));
  if (fields.length === 0 && !isUnfinished) return NO_WORK;
  const busy = whyBusy(snapshot);
  const obstacle = whyNotReplaceable(set) ?? (busy?.reason === 'StatefulSetNotObserved' ? undefined : busy?.message);
  if (obstacle !== undefined) refuse(obstacle);
  checkKeepsData(view, wanted, accepts(options, 'unmounted-files'));
  const { replicas = set.spec.replicas } = options.manifest.spec;
  const risks = replicas === set.spec.replicas ? [] : [`the replicas stay at ${set.spec.replicas}, not ${replicas}`];
  const pods = await planPods(run, view, wanted);
  const connections = await planConnections(run, view, wanted);
  const isHeld = pods.steps.length > 0;
  // Check the members' health even if the manifest is already applied. An earlier run may have restarted all members,
  // and then failed because the last member did not come back.
  const isApplied = fields.length === 0 && deepEqual(set.spec.template, wanted.spec.template);
  const checks = isApplied && !isHeld ? snapshot.facts.members.map(steadyCheck) : [];
  const change = (live: KubeObject): KubeObject => {
    const next = merged(live, given);
    return isHeld ? withoutRollout(next) : next;
  };
  const description = `recreate sts/${options.name} with the new ${listed(fields) || 'manifest'}; its pods keep running`;
  const replace: Step = {
    name: 'recreate',
    description,
    async run(within) {
      if (isHeld && !isUnfinished) await saveDetails(within, 'recreate', { former: formerManifest(set, wanted) });
      await replaceSet(within, change);
    },
  };
  const resume: Step = {
    name: 'strategy',
    description: isOnDelete(wanted) ? 'record that all pods are updated' : 'turn rolling updates on again',
    run: (within) => restoreStrategy(within, wanted),
  };
  return inSequence(
    await planClaims(run, view, wanted),
    connections,
    { steps: checks },
    {
      steps: deepEqual(change(set).spec, set.spec) ? [] : [replace],
      risks: noted('fact', risks),
      needs: await permissionsToReplace(run),
    },
    pods,
    { steps: isHeld || isMarked ? [resume] : [] },
  );
}

/** After a failure at any point, says so if the StatefulSet is left without the manifest's rolling updates. */
async function warnIfHeld({ namespace, name, manifest }: RecreateOptions, context: OperationContext): Promise<void> {
  const set = await context.client.get<KubeObject>({ ...STATEFUL_SETS, namespace }, name).catch(() => null);
  if (set !== null && isOnDelete(set) && !isOnDelete(manifest))
    contextOf(context).warn(
      'unfinished',
      `the update strategy of sts/${name} stays OnDelete, so no rollout restarts its members. Run the command again, with this manifest or the old one`,
    );
}

const apply = (options: RecreateOptions, context: OperationContext): Promise<ChangeResult> =>
  changeMembers(context, options, {
    details: { operation: 'recreate', former: undefined },
    command: commandLine('recreate -f FILE', options),
    plan: (run, view, earlier) => plan(run, view, options, earlier),
    undo: undoRestart,
  });

/** Applies a manifest that changes immutable fields, and restarts only the members that need it. @throws OperationError */
export function recreate(options: RecreateOptions, context: OperationContext): Promise<ChangeResult> {
  return apply(options, context).catch(async (error: unknown) => {
    // The members that had restarted before return under the usual checks.
    if (error instanceof RestartUndone && error.former !== undefined)
      await apply({ ...options, manifest: error.former, confirm: undefined }, context).catch(({ message }: Error) =>
        contextOf(context).warn('unfinished', `other members may still have the new pod template: ${message}`),
      );
    await warnIfHeld(options, context);
    throw error;
  });
}

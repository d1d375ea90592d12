// Ends a rolling upgrade that failed or was cancelled. Under `OnDelete`, the user's next deployment would restart no
// pod, so the StatefulSet gets its own update strategy back. That must neither roll the new image out without gates, nor
// let an upgraded member restart on the former image.
import type { KubeObject } from '../../../schema/object.ts';
import { commandLine } from '../../base/commands.ts';
import { OperationError } from '../../base/context.ts';
import { isTerminating, revisionLabel } from '../../base/facts/pod-facts.ts';
import { outdatedOf } from '../../policy/fence.ts';
import { partitionOf, recordedPartition } from '../../policy/partition.ts';
import { dataImage, isObserved } from '../../policy/snapshot.ts';
import { typed } from '../../workload/objects.ts';
import { type Run, refuse } from '../change.ts';
import { checkSideEffects } from '../gate/side-effects.ts';
import { hasPolicy, look, type View } from '../gate/view.ts';
import { waitUntil } from '../wait.ts';
import { ON_DELETE, type Target, updateSet, whyOtherVersion } from './rolling.ts';
import { type RolloutRecord, rolloutOf, withImage } from './template.ts';

/** The limit of each wait, because the user has been waiting for the command to end. */
const PATIENCE_MS = 30_000;

const templateImage = ({ snapshot }: View): string => dataImage(snapshot.facts.set, snapshot);

/** Whether it is known which template each member has started from. */
const isAtRest = ({ snapshot: { facts } }: View): boolean =>
  isObserved(facts) && facts.members.every(({ pod }) => pod !== null && !isTerminating(pod));

const isUpToDate = (view: View): boolean => isAtRest(view) && outdatedOf(view.snapshot.facts).length === 0;

/** Whether the members still have the pods that they had at planning, when all of them matched the template. */
const isUntouched = (view: View, planned: View): boolean =>
  isUpToDate(planned) &&
  isAtRest(view) &&
  view.snapshot.facts.members.every(({ pod }) =>
    planned.pods.some(({ metadata }) => metadata.uid === pod?.metadata.uid),
  );

/** Whether every upgraded member keeps its image when its pod is recreated under this partition. */
const keepsUpgraded = ({ snapshot: { facts } }: View, partition: number): boolean =>
  facts.members.slice(0, partition).every(({ pod }) => pod !== null && revisionLabel(pod) === facts.currentRevision);

/**
 * Whether a DataPolicy can continue the rollout. It must have seen `OnDelete`, its partition must hold the remaining
 * members, and those must have the lowest ordinals, because a partition can express no other order.
 */
function policyCanContinue(view: View): boolean {
  const { facts, spec, status } = view.snapshot;
  const remaining = outdatedOf(facts);
  return (
    hasPolicy(view) &&
    !spec.paused &&
    status.phase === 'Held' &&
    (recordedPartition(view.set) ?? -1) >= remaining.length &&
    remaining.every((member, index) => member === facts.members[index]) &&
    keepsUpgraded(view, remaining.length)
  );
}

/** The user's strategy, with the partition of the DataPolicy if one manages it. */
function strategyFor({ set }: View, { strategy }: RolloutRecord): KubeObject['spec'] {
  const partition = recordedPartition(set);
  const { type, rollingUpdate } = strategy as KubeObject['spec'];
  return partition === undefined || type === 'OnDelete'
    ? strategy
    : { type, rollingUpdate: { ...rollingUpdate, partition } };
}

function mayRestoreStrategy(view: View, rollout: RolloutRecord): boolean {
  const updateStrategy = strategyFor(view, rollout);
  // Indexes that still need a rebuild may give wrong results. `why` and `check` report the upgrade only under OnDelete.
  if (!isAtRest(view) || rollout.rebuildsIndexes) return false;
  const partition = partitionOf({ ...view.set, spec: { updateStrategy } });
  if (isUpToDate(view) && keepsUpgraded(view, partition)) return true;
  return updateStrategy.type !== 'OnDelete' && policyCanContinue(view);
}

const falseIfRefused = (error: unknown) => (error instanceof OperationError ? false : Promise.reject(error));

/** Returns the latest view once it satisfies `holds`, or time is up. */
async function lookUntil(run: Run, what: string, holds: (view: View) => boolean): Promise<View> {
  await waitUntil(run, what, async () =>
    holds(await look(run, { query: false })) ? null : `checking that ${what}`,
  ).catch(falseIfRefused);
  return look(run, { query: false });
}

const atRest = (run: Run): Promise<View> => lookUntil(run, 'every member has a pod', isAtRest);

/** Updates the StatefulSet, unless its spec has changed since `view`. Returns whether it did. */
const update = (run: Run, view: View, rollout: RolloutRecord | null, spec: object): Promise<boolean> =>
  updateSet(run, rollout, ({ metadata }) =>
    metadata.generation === view.set.metadata.generation ? spec : refuse('another client has updated it'),
  ).then(() => true, falseIfRefused);

async function setImage(run: Run, view: View, rollout: RolloutRecord, image: string): Promise<View> {
  await update(run, view, rollout, { template: withImage(typed(view.set), templateImage(view), image).spec.template });
  return atRest(run);
}

/** Makes the checks that a DataPolicy does not make before it restarts the remaining members. */
async function mayContinue(run: Run, target: Target): Promise<boolean> {
  const view = await look(run);
  const { facts } = view.snapshot;
  const remaining = outdatedOf(facts);
  if (facts.members.some((each) => !remaining.includes(each) && whyOtherVersion(each.name, view.snapshot, target)))
    return false;
  return checkSideEffects(run, view, remaining, { set: facts.set }).then(() => true, falseIfRefused);
}

type Ending = 'undone' | 'upgraded' | 'gated' | 'held';

async function end(
  run: Run,
  planned: View,
  target: Target,
  found: RolloutRecord,
  isCancelled: boolean,
): Promise<Ending> {
  let [view, rollout] = [await atRest(run), found];
  if (!view.snapshot.facts.onDelete || templateImage(view) !== target.image) return 'held';
  const former = templateImage(planned);
  if (former !== target.image && isUntouched(view, planned)) {
    view = await setImage(run, view, rollout, former);
    if (templateImage(view) !== former) return 'held';
    // A pod that was deleted just before that may have started on the new image.
    if (!isUntouched(view, planned)) view = await setImage(run, view, rollout, target.image);
    else if (rolloutOf(planned.snapshot.facts.set, former) === undefined)
      rollout = { ...rollout, rebuildsIndexes: false };
  }
  const isWhole = isUpToDate(view);
  // A user who presses Ctrl-C wants no further member to be upgraded, even by a DataPolicy.
  if (isCancelled && !isWhole) return 'held';
  if (!mayRestoreStrategy(view, rollout) || !(isWhole || (await mayContinue(run, target)))) return 'held';
  const isUndone = isWhole && templateImage(view) === rollout.from.image;
  const record = isUndone ? null : { ...rollout, isReleased: true };
  if (!(await update(run, view, record, { updateStrategy: strategyFor(view, rollout) }))) return 'held';
  const isSafe = (each: View): boolean => keepsUpgraded(each, partitionOf(each.set));
  if (isSafe(await lookUntil(run, 'the DataPolicy has taken over', isSafe)))
    return isUndone ? 'undone' : isWhole ? 'upgraded' : 'gated';
  await updateSet(run, rollout, () => ({ updateStrategy: ON_DELETE }));
  return 'held';
}

/** Restores the update strategy if that is safe, and tells the user in what state the upgrade is left. */
export async function giveUp(given: Run, planned: View, target: Target, isCancelled: boolean): Promise<void> {
  const run = { ...given, options: { ...given.options, timeoutMs: PATIENCE_MS } };
  const view = await look(run, { query: false }).catch(falseIfRefused);
  const rollout = view && rolloutOf(view.snapshot.facts.set, templateImage(view));
  if (!rollout || rollout.isReleased) return;
  const { from, to } = rollout;
  const goBack = commandLine(`upgrade sts/${run.options.name}`, given.options, { image: from.image });
  const unfinished = (state: string): string =>
    `the upgrade is unfinished. ${state}. Run the command again, or go back if the data allows it: ${goBack}`;
  const messages: Record<Ending, string> = {
    undone: `the template and every member have ${from.image}, and the update strategy is restored`,
    upgraded: unfinished(`Every member has ${to.image}, and the update strategy is restored`),
    gated: unfinished(
      `The update strategy is restored, and DataPolicy ${planned.policy.metadata.name} gives the other members ${target.image} when its gates allow it`,
    ),
    held: unfinished(
      `The update strategy stays OnDelete, so helm upgrade restarts no pod, but a pod that is deleted gets ${target.image}`,
    ),
  };
  run.context.warn('unfinished', messages[await end(run, planned, target, rollout, isCancelled)]);
}

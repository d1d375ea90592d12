// Updates the existing pods of a recreated StatefulSet to match the new manifest.

import { deepEqual } from '../../../base/json.ts';
import { PODS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { OperationError } from '../../base/context.ts';
import { RECREATING_ANNOTATION } from '../../base/facts/operations.ts';
import { REVISION_LABEL, revisionLabel } from '../../base/facts/pod-facts.ts';
import type { Member } from '../../base/facts/set-facts.ts';
import { nullIfMissing } from '../../base/reads.ts';
import { listed } from '../../base/text.ts';
import { noted } from '../../base/warning.ts';
import { accepts, flagFor } from '../../custody/risks.ts';
import { whySplit } from '../../members/health.ts';
import { detached, restoreManagers, typed } from '../../workload/objects.ts';
import { inSequence, type Run, refuse, type Step, type Work } from '../change.ts';
import { planStops } from '../gate/evict.ts';
import { SecondLeader } from '../gate/failover.ts';
import { restartOrder } from '../gate/judge.ts';
import { restart } from '../gate/restart.ts';
import { look, memberIn, type View } from '../gate/view.ts';
import { hasOtherService, lacksClaims, restartingChanges } from './compare.ts';
import { droppedFiles } from './dropped-files.ts';
import { labelPatch, templateOfPod } from './pod-template.ts';
import { setsOf } from './replace.ts';

/** Compares a member's pod with the `wanted` manifest, and lists the differences that require a restart. */
async function missingFrom({ pod }: Member, run: Run, view: View, wanted: KubeObject): Promise<readonly string[]> {
  if (pod === null) return [];
  const template = await templateOfPod(run, view, pod);
  return [
    ...(lacksClaims(pod, wanted) ? ['a new claim'] : []),
    ...(hasOtherService(pod, wanted) ? ['serviceName'] : []),
    ...(template === undefined ? ['the pod template'] : restartingChanges(template, wanted.spec.template)),
  ];
}

async function relabel(run: Run, members: readonly Member[]): Promise<void> {
  const view = await look(run, { query: false });
  const { set, updateRevision, namespace } = view.snapshot.facts;
  for (const { name, pod } of members) {
    const before = await templateOfPod(run, view, pod!);
    const labels = { ...labelPatch(before, set.spec.template), [REVISION_LABEL]: updateRevision };
    await run.context.client
      .patch({ ...PODS, namespace }, name, 'merge', { metadata: { labels } })
      .catch(nullIfMissing);
  }
}

export async function restoreStrategy(run: Run, wanted: KubeObject): Promise<void> {
  const {
    context,
    options: { name, namespace },
  } = run;
  const before = await context.client.get<KubeObject>(setsOf(run), name);
  await context.client.patch(setsOf(run), name, 'merge', {
    metadata: { annotations: { [RECREATING_ANNOTATION]: null } },
    spec: { updateStrategy: wanted.spec.updateStrategy },
  });
  await restoreManagers(context, namespace, detached(before));
}

/**
 * Extends an error message with advice on demoting a second leader. The advice assumes the `OnDelete` strategy, under
 * which editing the template restarts no pod.
 */
const withSplitAdvice = ({ message }: Error, { options: { name, namespace } }: Run): OperationError =>
  new OperationError(
    `${message}. Save any writes that only the second leader has, and make it a replica again. If the pod template made it a leader, correct that with "kubectl edit sts/${name} -n ${namespace}", and delete its pod. Then run the command again with the old manifest`,
  );

const KEEP_FILES = `They are not on a claim. Copy those that you need, and pass ${flagFor('dropped-files')}`;

/** Repeats the plan's check, because the member may have written files since then. */
async function checkDropsNothing(run: Run, name: string, wanted: KubeObject): Promise<void> {
  const view = await look(run);
  const { pod } = memberIn(view, name);
  const [dropped] = pod === null ? [] : await droppedFiles(run, view, pod, typed(wanted));
  if (dropped !== undefined) throw new OperationError(`${dropped}. ${KEEP_FILES}`);
}

/**
 * Plans the restarts and label changes that bring the pods up to date. The steps run under the `OnDelete` update
 * strategy, so that the StatefulSet controller cannot restart pods without the safety checks.
 */
export async function planPods(run: Run, view: View, wanted: KubeObject): Promise<Work> {
  const { set, snapshot } = view;
  const { members, updateRevision } = snapshot.facts;
  const missing = new Map(
    await Promise.all(members.map(async (each) => [each, await missingFrom(each, run, view, wanted)] as const)),
  );
  const stale = members.filter((each) => missing.get(each)!.length > 0);
  const isNewTemplate = !deepEqual(set.spec.template, wanted.spec.template);
  const relabelled = members.filter(
    (each) => each.pod && !stale.includes(each) && (isNewTemplate || revisionLabel(each.pod) !== updateRevision),
  );
  // If pods need new claims, restart them in ordinal order. The StatefulSet controller fails on the first pod that
  // lacks a claim, and creates no pod with a higher ordinal.
  const ordered = stale.some(({ pod }) => lacksClaims(pod!, wanted)) ? stale : restartOrder(stale, snapshot);
  const mayDrop = accepts(run.options, 'dropped-files');
  const dropped: string[] = [];
  for (const { pod } of ordered) dropped.push(...(await droppedFiles(run, view, pod!, typed(wanted))));
  if (dropped.length > 0 && !mayDrop) refuse(`${dropped[0]}. ${KEEP_FILES}`);
  const restartMember = async (within: Run, name: string): Promise<void> => {
    if (!mayDrop) await checkDropsNothing(within, name, wanted);
    await restart(within, name, { set: typed(wanted) });
  };
  const steps = ordered.map(
    (member): Step => ({
      name: 'restart',
      description: `restart ${member.name} for ${listed(missing.get(member)!, 3)}`,
      run: (within) =>
        restartMember(within, member.name).catch((error: unknown) => {
          throw error instanceof SecondLeader ? withSplitAdvice(error, within) : error;
        }),
    }),
  );
  if (relabelled.length > 0)
    steps.unshift({
      name: 'relabel',
      description: `relabel ${listed(relabelled.map(({ name }) => name))}, without a restart`,
      run: (within) => relabel(within, relabelled),
    });
  const stops = await planStops(run, view, ordered, { set: typed(wanted) }).catch((error: unknown) => {
    const isSplit = snapshot.data !== null && whySplit(snapshot.data) !== null;
    const isResumed =
      view.set.metadata.annotations?.[RECREATING_ANNOTATION] !== undefined ||
      (snapshot.facts.onDelete && wanted.spec.updateStrategy?.type !== 'OnDelete');
    throw error instanceof OperationError && isSplit && isResumed ? withSplitAdvice(error, run) : error;
  });
  return inSequence(stops, { steps, risks: noted('accepted', dropped) });
}

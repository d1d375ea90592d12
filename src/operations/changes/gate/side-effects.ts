// Finds the effects of restarting a member, other than the requested change.

import { claimNames, isReady, revisionLabel } from '../../base/facts/pod-facts.ts';
import type { Member } from '../../base/facts/set-facts.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { type Note, noted } from '../../base/warning.ts';
import { accepts, flagFor } from '../../custody/risks.ts';
import type { SideEffects } from '../../databases/restart/driver.ts';
import { responds } from '../../members/verdicts.ts';
import { sideEffectOf } from '../../policy/data-gates.ts';
import { byNextPod } from '../../policy/next-pod.ts';
import { effectsOfRestart, isChoked, objectionsTo } from '../../policy/restart-effects.ts';
import { dataImage, imageOf, type PolicySnapshot, reportOf } from '../../policy/snapshot.ts';
import { whyCordoned } from '../../workload/pods/cordons.ts';
import { type Run, refuse } from '../change.ts';
import { whyNotEmpty } from '../set/dropped-files.ts';
import { endsWithPod } from '../set/volatile-paths.ts';
import { waitUntil } from '../wait.ts';
import { lackOfNode, podRejection } from './next-pod.ts';
import { databaseOf, look, memberIn, type View } from './view.ts';

/** The intended effects of the change on the members. */
export interface Intent {
  /** The StatefulSet after the change. Default: the current StatefulSet. */
  readonly set?: StatefulSet;
  /** The members get new volumes, so their current volumes do not restrict scheduling. */
  readonly getsVolumes?: boolean;
}

const NONE: SideEffects = { dangers: [], notes: [] };

function byState(member: Member, snapshot: PolicySnapshot, intent: Intent): SideEffects {
  const { name, pod } = member;
  const { set, updateRevision } = snapshot.facts;
  const isOutdated = intent.set === undefined && revisionLabel(pod!) !== updateRevision;
  const [has, gets] = [imageOf(member, snapshot), dataImage(set, snapshot)];
  // Skip `sideEffectOf` for a server that does not respond: if it is down, it has no state to lose. The safety checks
  // before the restart decide whether it really is down.
  const report = reportOf(name, snapshot);
  const effect = report && responds(report) ? sideEffectOf(pod!, snapshot, intent.set ?? set) : null;
  return {
    dangers: [
      ...(isOutdated && has !== gets
        ? [`a restart takes ${name} from ${has} to the template's ${gets}, without the checks of perdure upgrade`]
        : []),
      ...(effect === null ? [] : [`${name}: ${effect.message}`]),
    ],
    notes: isOutdated ? [`${name} also gets the changes to the pod template that it lacks so far`] : [],
  };
}

/** A workload with neither a profile nor a claim keeps whatever data it has in its emptyDirs, which a restart deletes. */
async function byFiles(run: Run, { snapshot }: View, { name, pod }: Member): Promise<SideEffects> {
  const { containers, volumes = [] } = pod!.spec;
  if (snapshot.profile || claimNames(pod!).length > 0 || accepts(run.options, 'dropped-files')) return NONE;
  const dangers: string[] = [];
  for (const { name: container, volumeMounts = [] } of containers)
    for (const { name: volume, mountPath: path } of volumeMounts) {
      if (!volumes.some((each) => each.name === volume && 'emptyDir' in each)) continue;
      const why = await whyNotEmpty(run, name, { container, path, nested: [] });
      if (why !== null) dangers.push(`${name} has no claim, and a restart drops its files at ${path} (${why})`);
    }
  return { dangers, notes: [] };
}

const isServing = ({ pod }: Member): boolean => pod !== null && isReady(pod);

/** Why the members that serve now would get no new pod. */
async function obstaclesToPods(run: Run, set: StatefulSet, members: readonly Member[]): Promise<SideEffects> {
  const serving = members.find(isServing);
  if (serving === undefined) return NONE;
  const { dangers, notes } = await byNextPod(run.context.client, run.options.namespace, set);
  const rejection = await podRejection(run, set, serving.name);
  return { dangers: rejection === undefined ? dangers : [...dangers, rejection], notes };
}

async function sideEffectsOf(run: Run, view: View, members: readonly Member[], intent: Intent): Promise<SideEffects> {
  const { snapshot } = view;
  const { set = snapshot.facts.set, getsVolumes } = intent;
  const found = [
    await obstaclesToPods(run, set, members),
    ...members.filter(({ pod }) => pod !== null).map((member) => byState(member, snapshot, intent)),
  ];
  for (const member of members.filter(isServing)) {
    found.push(...(await effectsOfRestart(databaseOf(run), view, set, member.pod!, endsWithPod)));
    found.push(await byFiles(run, view, member));
    const needsNode = !getsVolumes && !isChoked(member.name, snapshot);
    const lack = needsNode ? await lackOfNode(run, view, set, member.pod!) : undefined;
    if (lack !== undefined) found.push({ dangers: [lack], notes: [] });
  }
  const { dangers, unknowns } = objectionsTo(found, { isRollout: false, allowUnchecked: snapshot.spec.allowUnchecked });
  return { dangers: [...dangers, ...unknowns], notes: [...new Set(found.flatMap(({ notes }) => notes))] };
}

const objectionTo = ({ dangers }: SideEffects): string | null =>
  dangers.length === 0 ? null : `${dangers.join('; ')}. To go ahead anyway, pass ${flagFor('side-effects')}`;

/**
 * Checks what else would happen if these members restarted, and returns the findings as risks to show in the plan.
 * @throws OperationError if a side effect is dangerous and the user has not accepted it
 */
export async function checkSideEffects(
  run: Run,
  view: View,
  members: readonly Member[],
  intent: Intent,
): Promise<readonly Note[]> {
  return risksOf(run, await sideEffectsOf(run, view, members, intent));
}

/** Like `checkSideEffects`, for a repair. It replaces the members' data, so only their new pods matter. */
export async function checkNewPods(run: Run, view: View, members: readonly Member[]): Promise<readonly Note[]> {
  const { dangers, notes } = await obstaclesToPods(run, view.snapshot.facts.set, members);
  const serving = members.find(isServing)?.pod;
  const cordoned = serving ? await whyCordoned(run.context, serving, []) : null;
  return risksOf(run, { dangers: cordoned === null ? dangers : [...dangers, cordoned], notes });
}

function risksOf(run: Run, found: SideEffects): readonly Note[] {
  const objection = objectionTo(found);
  if (objection !== null && !accepts(run.options, 'side-effects')) refuse(objection);
  return [...noted('accepted', found.dangers), ...noted('fact', found.notes)];
}

/** Waits until restarting a member has no dangerous side effect. The plan's own check may be hours old by now. */
export async function untilNoSideEffects(run: Run, name: string, intent: Intent): Promise<void> {
  if (accepts(run.options, 'side-effects')) return;
  await waitUntil(run, `${name} can restart safely`, async () => {
    const view = await look(run);
    return objectionTo(await sideEffectsOf(run, view, [memberIn(view, name)], intent));
  });
}

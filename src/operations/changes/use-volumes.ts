import { type UsedVolumes, useWorkloadVolumes, type VolumesOptions } from '../backup/kept-volumes.ts';
import { parkedBindings } from '../backup/swap/bindings.ts';
import { nameOf } from '../backup/swap/objects.ts';
import { checkWhole } from '../backup/swap/swap.ts';
import { commandFor, setName, setsIn, type VolumeSet } from '../backup/swap/volume-set.ts';
import { contextOf, type OperationContext } from '../base/context.ts';
import { listed } from '../base/text.ts';
import { reportOf, whyUnavailable, whyUnhealthy } from '../policy/snapshot.ts';
import { inSequence, memberOf, NO_WORK, type Run, refuse, type Step, type Work } from './change.ts';
import { planStops } from './gate/evict.ts';
import type { View } from './gate/view.ts';
import { runChange } from './run.ts';
import { gateBackTo, restartOnVolumes } from './volumes/restart-on.ts';
import { checkSwap } from './volumes/swap.ts';

async function plan(run: Run, view: View, kept: VolumeSet): Promise<Work> {
  const { snapshot, set } = view;
  // `runChange` finishes any interrupted swap before it calls this function. If `kept` no longer exists, that swap has
  // already put its volumes back in use.
  if (!(await setsIn(run.context, kept.namespace)).some(({ id }) => id === kept.id)) return NO_WORK;
  const member = memberOf(snapshot.facts, kept.member!);
  const parked = parkedBindings(kept).map(({ claim }) => nameOf(claim));
  // Refuse if the current volumes may have received writes, because the old volumes lack them. That includes an
  // unhealthy member that is Ready and not a follower, because clients can still write to it.
  const serves = whyUnavailable(member, snapshot) === null && reportOf(member.name, snapshot)?.role !== 'follower';
  if (kept.isOutdated || (serves && !kept.isRebuilt) || whyUnhealthy(member, snapshot) === null)
    refuse(
      `${member.name} has served from its present volumes, so ${setName(kept)} lacks later writes. Use perdure move to go back with the current data, or mount ${listed(parked)} to read the old files`,
    );
  await checkWhole(run.context, kept);
  await checkSwap(run, member, [...parked, ...kept.bindings.map(({ claim }) => nameOf(claim))]);
  const reason = `replaced by ${setName(kept)}`;
  const step: Step = {
    ...{ name: 'swap', description: `restart ${member.name} on ${setName(kept)}` },
    run: (within) =>
      restartOnVolumes(within, { set, member: member.name, incoming: kept, reason, gate: gateBackTo(kept) }),
  };
  return inSequence(await planStops(run, view, [member], gateBackTo(kept)), { steps: [step] });
}

/**
 * Switches a workload, or one member, back to volumes that an earlier operation replaced. The current volumes are not
 * deleted: the result names them in `kept`. After an interruption, repeat the call to finish the swap.
 * @throws OperationError
 */
export async function useVolumes(options: VolumesOptions, context: OperationContext): Promise<UsedVolumes> {
  const { namespace } = options;
  const kept = (await setsIn(contextOf(context), namespace)).find((each) => setName(each) === options.name);
  if (kept?.member === undefined) return useWorkloadVolumes(options, context);
  const {
    keptVolumes: [displaced],
    warnings,
  } = await runChange(
    context,
    { namespace, name: nameOf(kept.workload) },
    { operation: 'use', isRepair: true, command: commandFor('use', kept), plan: (run, view) => plan(run, view, kept) },
  );
  return { workload: `pod/${kept.member}`, ...(displaced && { kept: displaced }), warnings };
}

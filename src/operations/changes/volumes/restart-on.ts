import { OperationError } from '../../base/context.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { observe } from '../../custody/custodian.ts';
import { readLedger } from '../../custody/ledger.ts';
import type { MemberSet } from '../../custody/volume-sets/set.ts';
import { commandFor, setName } from '../../custody/volume-sets/set.ts';
import { health } from '../../policy/reasons.ts';
import type { Run } from '../change.ts';
import type { Gate } from '../gate/evict.ts';
import { SecondLeader } from '../gate/failover.ts';
import { heldPod } from '../gate/hold.ts';
import { verdictFrom } from '../gate/judge.ts';
import { Unschedulable } from '../gate/pod-start.ts';
import { restart } from '../gate/restart.ts';
import { Stranded } from '../gate/stranded.ts';
import { recordUnreadyPod } from './first-start.ts';
import { type Incoming, swapMember } from './swap.ts';

interface Exchange {
  readonly set: StatefulSet;
  readonly member: string;
  readonly incoming: Incoming;
  /** Why the volumes are replaced. This text is recorded with the old volumes, which are kept. */
  readonly reason: string;
  /** Whether the incoming volumes have all the data of the present ones, which can then be released. Asked at the swap. */
  supersedes(): boolean;
  readonly gate?: Gate;
}

/**
 * The safety checks for putting a member back on its old volumes, after it never became healthy on the new ones.
 *
 * `answers` lists the DataPolicy refusals that this restart overrides. They protect the data on the new volumes. That
 * data is not at risk, because the new volumes are kept too.
 */
export const gateBackTo = ({ replacement }: MemberSet): Gate => ({
  judge: ({ name, pod }, snapshot) =>
    verdictFrom(pod === null ? health.PodMissing({ member: name }) : snapshot.claimsAtRisk?.[name]),
  answers: [
    'ReadyButStateUnknown',
    'RunningButStateUnknown',
    'MemberRecovering',
    'IdentityDiffers',
    'DivergedWrites',
    'MultipleLeaders',
  ],
  staysBroken: replacement === 'rebuild',
});

/**
 * Puts a member back on its old volumes after its new pod could not be scheduled. This is safe to do automatically: the
 * pod never ran, so the new volumes have no writes that would be lost.
 */
const returnUnscheduled = (run: Run, { set, member }: Exchange, kept: MemberSet): Promise<void> =>
  restart(run, member, { ...gateBackTo(kept), staysBroken: !run.journal.state.disruption?.wasHealthy }, async () => {
    if ((await heldPod(run))?.spec.nodeName)
      throw new OperationError(`${member} got a node late, and stays on its new volumes`);
    await swapMember(run, set, member, kept, {
      reason: `${member} could not be scheduled with them`,
      supersedes: true,
    });
  });

/** Restarts a member on other volumes. `beforeSwap` and `afterSwap` run while it is down. */
export async function restartOnVolumes(
  run: Run,
  exchange: Exchange,
  { beforeSwap, afterSwap }: Readonly<Partial<Record<'beforeSwap' | 'afterSwap', () => Promise<unknown>>>> = {},
): Promise<void> {
  const { set, member, incoming, reason, supersedes, gate } = exchange;
  let kept: MemberSet | undefined;
  const { context, options } = run;
  const found = await observe(
    context,
    { namespace: options.namespace, workload: set },
    await readLedger(context, options),
  );
  await restart(run, member, { ...gate, getsVolumes: true }, async () => {
    await beforeSwap?.();
    kept = await swapMember(run, set, member, incoming, { reason, supersedes: supersedes(), found });
    await afterSwap?.();
  }).catch(async (error: Error) => {
    if (!kept?.bindings.some(({ volume }) => volume)) throw error;
    if (error instanceof Unschedulable && (kept.replacement === 'copy' || run.journal.state.disruption?.wasHealthy)) {
      await returnUnscheduled(run, exchange, kept);
      throw new OperationError(
        `${error.message}\nIt is on its old volumes again. To see the unused ones: perdure volumes kept -n ${kept.namespace}`,
      );
    }
    if (error instanceof SecondLeader && kept.replacement === 'rebuild') {
      await restartOnVolumes(run, {
        set,
        member,
        incoming: kept,
        gate: gateBackTo(kept),
        reason: error.message,
        supersedes: () => false,
      });
      throw new OperationError(`${error.message}, instead of copying the data. It has its old volumes again`);
    }
    // It is safe to ignore an error here. Without the record, `perdure volumes use` assumes that the member may have
    // accepted writes on its new volumes.
    await recordUnreadyPod(run, kept).catch(() => {});
    // The old volumes are no further in the log.
    const wayBack = error instanceof Stranded ? '' : `; to go back: ${commandFor('use', kept)}`;
    run.context.warn(
      'unfinished',
      `${member} has its new volumes. The old ones are kept as ${setName(kept)}${wayBack}`,
    );
    throw error;
  });
}

// Carries out the steps of one round, and then heals any faults that are still active.
import type { Evidence, FaultKind } from '../cluster/faults/fault.ts';
import { OperationError, pause, unlessCancelled } from '../operations/base/context.ts';
import { namesOf } from '../operations/base/text.ts';
import { cordon } from '../testing/drain.ts';
import { type Span, servedWrites, tenuresOf } from './check-timing.ts';
import { isClientPod } from './client-pods.ts';
import type { DataVolumes } from './data-volumes.ts';
import { changedPods, VOLUME_EVIDENCE } from './effect.ts';
import { operate } from './operations.ts';
import { type DrillStep, describeDrillStep, type FaultStep, type OperationStep, undoes } from './scenario.ts';
import type { Scene } from './scene.ts';
import { faultOf, type Placement, resolveTarget } from './targets.ts';
import { FINDINGS, type Finding } from './verdict.ts';
import { after, waitOut } from './wait.ts';

/** A fault or an operation, from its start until it was healed. */
export interface Disruption extends Span {
  readonly kind: FaultKind | OperationStep['do'];
  readonly description: string;
  /** The members that a fault hit, or that an operation added, removed or replaced. */
  readonly pods: readonly string[];
  /** The targeted pods that are not members of the database. */
  readonly otherPods?: readonly string[];
  /** The volumes that hold each member's data. Set for a power cut or a disk fault. */
  readonly dataVolumes?: DataVolumes;
  /** The nodes that were disrupted as a whole, including their client pods. */
  readonly nodes: readonly string[];
  /** The observations that show the step's effect. */
  readonly evidence: readonly Evidence[];
}

interface Active {
  readonly step: DrillStep;
  readonly disruption: Omit<Disruption, 'toMs' | 'evidence'>;
  readonly heal: () => Promise<readonly Evidence[]>;
  /**
   * Returns the pods that an operation changed. The list is complete only after recovery, because an operation takes
   * effect with a delay.
   */
  readonly changed?: () => readonly string[];
}

/**
 * If a step gives no duration (`for`), its fault is healed once clients have been able to write again for RESUMED_MS,
 * or after MAX_HOLD_MS at the latest.
 */
const RESUMED_MS = 10_000;
const MAX_HOLD_MS = 45_000;

export const isFault = (step: DrillStep): step is FaultStep =>
  'target' in step && !['heal', 'drain', 'delete-pod'].includes(step.do);

const lasts = (step: DrillStep): boolean => (isFault(step) ? step.do !== 'kill' : step.do === 'drain');

export class Disrupter {
  readonly findings: Finding[] = [];
  readonly #scene: Scene;
  /** The leaders that the members reported at the start of the round. */
  readonly #leaders: readonly string[];
  /** A failover in an earlier step of the round gives members other volumes. */
  readonly #dataVolumes: () => Promise<DataVolumes>;
  readonly #done: (() => Disruption)[] = [];
  #active: Active[] = [];

  constructor(scene: Scene, leaders: readonly string[], dataVolumes: () => Promise<DataVolumes>) {
    this.#scene = scene;
    this.#leaders = leaders;
    this.#dataVolumes = dataVolumes;
  }

  /** The healed steps in the order in which they began, with their effects so far. */
  get done(): readonly Disruption[] {
    return this.#done.map((read) => read()).sort((a, b) => a.fromMs - b.fromMs);
  }

  /** Runs the steps in order, and skips the rest if one cannot be carried out. Then heals all active faults. */
  async perform(steps: readonly DrillStep[]): Promise<void> {
    for (const [index, step] of steps.entries()) {
      if (step.do === 'heal') await this.#heal((active) => undoes(step, active));
      else if (step.do !== 'wait' && step.do !== 'start') await this.#disrupt(step, index > 0);
      if (this.findings.length > 0) break;
      const isLast = (steps[index + 1]?.do ?? 'heal') === 'heal';
      if ('forMs' in step && step.forMs !== undefined) await pause(this.#scene.context, step.forMs);
      else if (isLast && step.do !== 'heal' && this.#active.some((each) => lasts(each.step))) await this.#hold();
    }
    await this.#heal(() => true);
  }

  #showPower(): void {
    const { poweredOff } = this.#scene.timeline;
    poweredOff.clear();
    for (const { step, disruption } of this.#active)
      if (step.do === 'power-off') for (const node of disruption.nodes) poweredOff.add(node);
  }

  /**
   * Returns where the pods run and which members lead. Normally, the leaders are those from the start of the round.
   *
   * After the round's first step (`isLater`), a fault may have caused a failover, and the members may be unable to
   * answer a query about their roles. In a single-leader database, the leader is then taken to be the member that most
   * recently began to acknowledge writes.
   */
  #placement(isLater: boolean): Placement {
    const { database, cluster, history, singleLeader } = this.#scene;
    const newest = isLater && singleLeader ? tenuresOf(history.writes).at(-1)?.member : undefined;
    const leaders = newest === undefined ? this.#leaders : [newest];
    const place = ({ metadata: { name = '' }, spec }: (typeof database.members)[number]) => ({
      ...{ name, node: spec.nodeName ?? '' },
      leads: leaders.includes(name),
    });
    return {
      namespace: database.namespace,
      nodes: cluster.nodes,
      members: database.members.map(place),
      pods: database.pods.list().map(place),
    };
  }

  async #disrupt(step: FaultStep | OperationStep, isLater: boolean): Promise<void> {
    const { context, cluster, database, now } = this.#scene;
    const dataVolumes = step.do in VOLUME_EVIDENCE ? await this.#dataVolumes() : undefined;
    const placement = this.#placement(isLater);
    const targets = 'target' in step ? resolveTarget(step.target, placement) : [];
    const nodes = 'target' in step && step.target.scope !== 'pod' ? targets : [];
    const members = namesOf(database.members);
    const aimedAt = namesOf(
      database.pods
        .list()
        .filter((pod) => !isClientPod(pod))
        .filter(({ metadata, spec }) => targets.includes(metadata.name ?? '') || nodes.includes(spec.nodeName ?? '')),
    );
    const otherPods = aimedAt.filter((name) => !members.includes(name));
    const description = describeDrillStep(step);
    const disruption = { kind: step.do, description, pods: [], otherPods, nodes, fromMs: now() };
    const askedAt = context.clock.now();
    if (isFault(step)) {
      const injection = await cluster.faults.inject(faultOf(step, placement));
      if (injection.status === 'not-run')
        this.findings.push(
          FINDINGS.FaultNotRun({ step: description, code: injection.reason.code, why: injection.reason.message }),
        );
      else if (injection.status === 'unproven')
        this.findings.push(FINDINGS.FaultUnproven({ step: description, why: injection.message }));
      else
        this.#active.push({
          step,
          disruption: {
            ...disruption,
            fromMs: disruption.fromMs + Math.max(0, injection.startedAt - askedAt),
            pods: members.filter((name) => injection.pods.includes(`${database.namespace}/${name}`)),
            ...(dataVolumes && { dataVolumes }),
          },
          heal: async () => (await cluster.faults.heal(injection.id)).evidence,
        });
      this.#showPower();
      return;
    }
    const uncordon = async (): Promise<readonly Evidence[]> => {
      for (const node of nodes) await cordon(context.client, node, false);
      return [];
    };
    const uids = () => new Map(database.members.map(({ metadata: { name = '', uid = '' } }) => [name, uid]));
    const before = uids();
    const changed = () => changedPods(before, uids()).filter((name) => !('target' in step) || aimedAt.includes(name));
    this.#active.push({ step, disruption: { ...disruption, nodes: [] }, heal: uncordon, changed });
    await unlessCancelled(context.signal, operate(context, database, step, targets)).catch((error: Error) => {
      context.signal.throwIfAborted();
      if (error instanceof OperationError) throw error;
      this.findings.push(FINDINGS.StepRefused({ step: description, error: error.message }));
    });
  }

  async #hold(): Promise<void> {
    const { context, history, now } = this.#scene;
    const sinceMs = now();
    const hit = this.#active.flatMap(({ disruption }) => disruption.nodes);
    await waitOut(context, { isOver: after(context, MAX_HOLD_MS), everyMs: 250 }, () => {
      const served = servedWrites(history.writes, hit).filter(({ startMs }) => startMs >= sinceMs);
      // A leader may keep acknowledging writes for some seconds before it notices the fault and stops. Those early
      // writes do not show that service has resumed, so only the writes after the latest pause count.
      const gap = served.findLastIndex(
        ({ endMs }, index) => endMs - (served[index - 1]?.endMs ?? sinceMs) > RESUMED_MS / 4,
      );
      const [first, last] = [served[Math.max(0, gap)], served.at(-1)];
      return first !== undefined && last !== undefined && last.endMs - first.endMs >= RESUMED_MS ? undefined : true;
    });
  }

  async #heal(applies: (step: DrillStep) => boolean): Promise<void> {
    const chosen = this.#active.filter(({ step }) => applies(step));
    this.#active = this.#active.filter((active) => !chosen.includes(active));
    for (const { disruption, heal, changed } of chosen.toReversed()) {
      const evidence = await heal();
      const toMs = this.#scene.now();
      this.#done.push(() => ({ ...disruption, toMs, evidence, ...(changed && { pods: changed() }) }));
    }
    this.#showPower();
  }
}

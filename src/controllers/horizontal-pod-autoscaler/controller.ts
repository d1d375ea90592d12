import type { Clock } from '../../base/clock.ts';
import { deepEqual } from '../../base/json.ts';
import { quantityMilli } from '../../base/quantity.ts';
import { rfc3339 } from '../../base/time.ts';
import type { Client, Target } from '../../client/client.ts';
import type { EventRecorder } from '../../client/events.ts';
import type { Informer } from '../../client/informer.ts';
import { keyOf } from '../../client/meta.ts';
import { HORIZONTAL_POD_AUTOSCALERS, PODS } from '../../client/resources.ts';
import { parseLabelSelector } from '../../schema/selectors.ts';
import { isStatus } from '../../schema/status.ts';
import { findKind, type ResourceCatalog } from '../framework/catalog.ts';
import { type Controller, type ReconcileResult, Reconciler } from '../framework/controller.ts';
import type { Condition, Pod } from '../framework/objects.ts';
import type { ControllerOptions } from '../framework/options.ts';
import type { Adapters, ReadExtension } from './adapters.ts';
import { bound, type Memory, NO_MEMORY, remember, type Verdict } from './limits.ts';
import { answer } from './measures.ts';
import type { Tolerances } from './proposal.ts';
import { type Answer, MetricError } from './question.ts';
import type { Autoscaler, AutoscalerStatus, Scale, ScalingRules } from './types.ts';

const WORKERS = 5;
const PERIOD_MS = 15_000;
const TOLERANCE = 0.1;

interface AutoscalerOptions extends ControllerOptions {
  /** Used to resolve the scale target's kind. */
  readonly catalog: ResourceCatalog;
  /** Reads from the metrics adapters. This option is unset in a simulation, where no adapter can run. */
  readonly readExtension?: ReadExtension | undefined;
}

/** Scales a workload according to its metrics (upstream: pkg/controller/podautoscaler). */
export const createHorizontalPodAutoscaler = (options: AutoscalerOptions): Controller =>
  new HorizontalPodAutoscaler(options).reconciler;

/** Collects the status conditions during a pass. */
class Report {
  conditions: readonly Condition[];
  readonly #now: number;

  constructor({ status }: Autoscaler, now: number) {
    this.conditions = status?.conditions ?? [];
    this.#now = now;
  }

  say(type: string, holds: boolean, { reason, message }: Pick<Verdict, 'reason' | 'message'>): void {
    const at = this.conditions.findIndex((condition) => condition.type === type);
    const before = this.conditions[at];
    const status = holds ? 'True' : 'False';
    const lastTransitionTime = before?.status === status ? before.lastTransitionTime : rfc3339(this.#now);
    const next: Condition = { type, status, lastTransitionTime: lastTransitionTime ?? null, reason, message };
    this.conditions = before === undefined ? [...this.conditions, next] : this.conditions.with(at, next);
  }
}

interface Metrics {
  /** The result of the metric that calls for the most replicas, or null if too few metrics are available to scale. */
  readonly best: Answer | null;
  readonly statuses: readonly object[];
  /** A message that gives the number of failed metrics and the first error, or null if no metric failed. */
  readonly error: string | null;
}

class HorizontalPodAutoscaler {
  readonly reconciler: Reconciler;
  readonly #client: Client;
  readonly #clock: Clock;
  readonly #adapters: Adapters;
  readonly #autoscalers: Informer<Autoscaler>;
  readonly #pods: Informer<Pod>;
  readonly #recorder: EventRecorder;
  readonly #memories = new Map<string, Memory>();
  /** The pod selector of each autoscaler, by key. Used to detect autoscalers that compete for the same pods. */
  readonly #selectors = new Map<string, string>();

  constructor({ client, clock, informers, events, catalog, readExtension, hooks }: AutoscalerOptions) {
    this.#client = client;
    this.#clock = clock;
    this.#adapters = { catalog, read: readExtension ?? (async () => null) };
    this.#autoscalers = informers.informer(HORIZONTAL_POD_AUTOSCALERS);
    this.#pods = informers.informer(PODS);
    this.#recorder = events.recorder({ component: 'horizontal-pod-autoscaler' });
    this.reconciler = new Reconciler({
      name: 'horizontalpodautoscaler',
      clock,
      workers: WORKERS,
      informers: [this.#autoscalers, this.#pods],
      hooks,
      reconcile: (key) => this.#reconcile(key),
    });
    const { queue } = this.reconciler;
    this.#autoscalers.on({
      // Each autoscaler is reconciled once per PERIOD_MS. Updating an autoscaler does not trigger an extra pass.
      add: (autoscaler) => queue.addAfter(keyOf(autoscaler), PERIOD_MS),
      delete: (autoscaler) => {
        this.#memories.delete(keyOf(autoscaler));
        this.#selectors.delete(keyOf(autoscaler));
      },
    });
  }

  async #reconcile(key: string): Promise<ReconcileResult | undefined> {
    const autoscaler = this.#autoscalers.byKey(key);
    if (autoscaler === undefined) return undefined;
    const report = new Report(autoscaler, this.#clock.now());
    const status = await this.#scale(key, autoscaler, report);
    await this.#write(autoscaler, { ...status, conditions: report.conditions });
    return { requeueAfterMs: PERIOD_MS };
  }

  async #scale(key: string, autoscaler: Autoscaler, report: Report): Promise<AutoscalerStatus> {
    const before = autoscaler.status ?? { desiredReplicas: 0, currentMetrics: null };
    let found: { readonly target: Target; readonly scale: Scale };
    try {
      found = await this.#find(autoscaler);
    } catch (error) {
      const { message } = error as Error;
      this.#recorder.event(autoscaler, 'Warning', 'FailedGetScale', message);
      const text = `the HPA controller was unable to get the target's current scale: ${message}`;
      report.say('AbleToScale', false, { reason: 'FailedGetScale', message: text });
      return before;
    }
    const { target, scale } = found;
    const able = "the HPA controller was able to get the target's current scale";
    report.say('AbleToScale', true, { reason: 'SucceededGetScale', message: able });
    const current = scale.spec.replicas ?? 0;
    const now = this.#clock.now();
    if (!this.#memories.has(key)) this.#memories.set(key, remember(NO_MEMORY, now, 'recommendations', current));
    const { minReplicas: min = 1, maxReplicas: max } = autoscaler.spec;
    const status: AutoscalerStatus = { ...before, currentReplicas: current, currentMetrics: null };
    if (current === 0) {
      const message = 'scaling is disabled since the replica count of the target is zero';
      report.say('ScalingActive', false, { reason: 'ScalingDisabled', message });
      return { ...status, desiredReplicas: 0 };
    }
    if (current > max || current < min) {
      const [desired, which] = current > max ? [max, 'above Spec.MaxReplicas'] : [min, 'below Spec.MinReplicas'];
      const reason = `Current number of replicas ${which}`;
      return this.#rescale(key, autoscaler, report, { target, scale, desired, reason, status });
    }
    const { best, statuses, error } = await this.#fetchMetrics(key, autoscaler, scale, report);
    const measured = { ...status, currentMetrics: statuses.length === 0 ? null : statuses };
    if (best === null) {
      this.#recorder.event(autoscaler, 'Warning', 'FailedComputeMetricsReplicas', error ?? '');
      return measured;
    }
    const { behavior } = autoscaler.spec;
    const request = { current, desired: best.replicas, min, max, behavior, now };
    const bounded = bound(request, this.#memories.get(key)!);
    this.#memories.set(key, remember(this.#memories.get(key)!, now, 'recommendations', best.replicas));
    report.say('AbleToScale', true, bounded.able);
    report.say('ScalingLimited', bounded.limited.held, bounded.limited);
    if (bounded.replicas === current) return { ...measured, desiredReplicas: current };
    const reason =
      best.replicas > current
        ? `${best.metric} above target`
        : best.replicas < current
          ? 'All metrics below target'
          : '';
    return this.#rescale(key, autoscaler, report, {
      target,
      scale,
      desired: bounded.replicas,
      reason,
      status: measured,
    });
  }

  async #find({ metadata, spec }: Autoscaler): Promise<{ readonly target: Target; readonly scale: Scale }> {
    const { apiVersion = 'v1', kind, name } = spec.scaleTargetRef;
    const { group, version, resource } = findKind(this.#adapters.catalog, apiVersion, kind);
    const target = { group, version, resource, namespace: metadata.namespace! };
    return { target, scale: await this.#client.get<Scale>(target, name, 'scale') };
  }

  async #fetchMetrics(key: string, autoscaler: Autoscaler, scale: Scale, report: Report): Promise<Metrics> {
    const { namespace = '' } = autoscaler.metadata;
    const { metrics = [] } = autoscaler.spec;
    const selector = scale.status?.selector ?? '';
    const refuse = (event: string, reason: string, message: string, text = message): Metrics => {
      this.#recorder.event(autoscaler, 'Warning', event, message);
      report.say('ScalingActive', false, { reason, message: text });
      return { best: null, statuses: [], error: message };
    };
    if (selector === '') {
      const text = "the HPA target's scale is missing a selector";
      return refuse('SelectorRequired', 'InvalidSelector', 'selector is required', text);
    }
    this.#selectors.set(key, selector);
    const { matches } = parseLabelSelector(selector);
    const pods = this.#pods.list(namespace).filter(({ metadata }) => matches(metadata.labels));
    const overlapping = this.#autoscalersOf(namespace, pods);
    if (overlapping.length > 1) {
      const names = overlapping.map((name) => `{${name} ${namespace}}`).join(' ');
      const text = `pods by selector ${selector} are controlled by multiple HPAs: [${names}]`;
      return refuse('AmbiguousSelector', 'AmbiguousSelector', text);
    }
    const currentReplicas = scale.spec.replicas ?? 0;
    const tolerances = tolerancesOf(autoscaler);
    const observedReplicas = scale.status?.replicas ?? 0;
    const question = {
      namespace,
      selector,
      pods,
      currentReplicas,
      observedReplicas,
      tolerances,
      now: this.#clock.now(),
    };
    const answers: Answer[] = [];
    const failures: MetricError[] = [];
    for (const metric of metrics) {
      try {
        answers.push(await answer(this.#client, this.#adapters, metric, question));
      } catch (error) {
        if (!(error instanceof MetricError)) throw error;
        this.#recorder.event(autoscaler, 'Warning', error.reason, error.message);
        failures.push(error);
      }
    }
    const statuses = answers.map(({ status }) => status);
    const best = answers.reduce<Answer | null>((a, b) => (a === null || b.replicas > a.replicas ? b : a), null);
    const [first] = failures;
    const error =
      first === undefined
        ? null
        : `invalid metrics (${failures.length} invalid out of ${metrics.length}), first error is: ${first.whole}`;
    // A metric that could not be read might call for more replicas than the others do. So if any metric failed, scaling
    // up is still allowed but scaling down is not.
    if (best === null || (first !== undefined && best.replicas < currentReplicas)) {
      const message = `the HPA was unable to compute the replica count: ${first?.message}`;
      report.say('ScalingActive', false, { reason: first?.reason ?? '', message });
      return { best: null, statuses, error };
    }
    const message = `the HPA was able to successfully calculate a replica count from ${best.metric}`;
    report.say('ScalingActive', true, { reason: 'ValidMetricFound', message });
    return { best, statuses, error };
  }

  /** Names of the autoscalers in a namespace that scale any of the pods. */
  #autoscalersOf(namespace: string, pods: readonly Pod[]): readonly string[] {
    return this.#autoscalers
      .list(namespace)
      .filter((one) => {
        const selector = this.#selectors.get(keyOf(one));
        if (selector === undefined) return false;
        const { matches } = parseLabelSelector(selector);
        return pods.some(({ metadata }) => matches(metadata.labels));
      })
      .map(({ metadata }) => metadata.name ?? '');
  }

  async #rescale(
    key: string,
    autoscaler: Autoscaler,
    report: Report,
    change: {
      readonly target: Target;
      readonly scale: Scale;
      readonly desired: number;
      readonly reason: string;
      readonly status: AutoscalerStatus;
    },
  ): Promise<AutoscalerStatus> {
    const { target, scale, desired, reason, status } = change;
    const current = scale.spec.replicas ?? 0;
    const size = `New size: ${desired}; reason: ${reason}`;
    try {
      const { name = '', uid } = scale.metadata;
      // Patch only spec.replicas, the one field that the autoscaler manages.
      await this.#client.patch(target, name, 'merge', { metadata: { uid }, spec: { replicas: desired } }, 'scale');
    } catch (error) {
      const { message } = error as Error;
      this.#recorder.event(autoscaler, 'Warning', 'FailedRescale', `${size}; error: ${message}`);
      const text = `the HPA controller was unable to update the target scale: ${message}`;
      report.say('AbleToScale', false, { reason: 'FailedUpdateScale', message: text });
      return status;
    }
    const message = `the HPA controller was able to update the target scale to ${desired}`;
    report.say('AbleToScale', true, { reason: 'SucceededRescale', message });
    this.#recorder.event(autoscaler, 'Normal', 'SuccessfulRescale', size);
    const now = this.#clock.now();
    const direction = desired > current ? 'ups' : 'downs';
    this.#memories.set(key, remember(this.#memories.get(key)!, now, direction, Math.abs(desired - current)));
    return { ...status, desiredReplicas: desired, lastScaleTime: rfc3339(now) };
  }

  async #write(autoscaler: Autoscaler, status: AutoscalerStatus): Promise<void> {
    if (deepEqual(status, autoscaler.status)) return;
    const target = { ...HORIZONTAL_POD_AUTOSCALERS, namespace: autoscaler.metadata.namespace! };
    try {
      await this.#client.update(target, { ...autoscaler, status }, 'status');
    } catch (error) {
      // A conflict can be ignored, because the next pass writes the status again.
      if (!isStatus(error, 'Conflict') && !isStatus(error, 'NotFound')) throw error;
    }
  }
}

function tolerancesOf({ spec: { behavior } }: Autoscaler): Tolerances {
  const of = (rules: ScalingRules | undefined): number =>
    rules?.tolerance === undefined ? TOLERANCE : quantityMilli(rules.tolerance) / 1000;
  return { up: of(behavior?.scaleUp), down: of(behavior?.scaleDown) };
}

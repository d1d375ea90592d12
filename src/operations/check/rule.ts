import { type Cause, cause } from '../base/cause.ts';
import { type Caveat, caveatText } from '../base/caveat.ts';
import { autoscalerCaveat } from '../base/facts/autoscalers.ts';
import { withPodSpec } from '../base/facts/lasting.ts';
import { isReady, revisionLabel } from '../base/facts/pod-facts.ts';
import { setFacts } from '../base/facts/set-facts.ts';
import type { Fix, Rule, Severity } from '../base/finding.ts';
import type { Pod, StatefulSet } from '../base/observed.ts';
import { type Reason, reason } from '../base/reason.ts';
import { type Target, targetOf } from './target.ts';

export type CheckSeverity = Extract<Severity, 'warning' | 'risk' | 'note'>;

interface Result {
  readonly says: Reason;
  /** Overrides the check's default. */
  readonly severity?: CheckSeverity;
  /** The reason why the result may be wrong. A caveat lowers the finding's severity by one level. */
  readonly caveat?: Caveat | undefined;
  readonly ways?: readonly Fix[];
}

interface Metadata {
  readonly id: string;
  readonly severity: CheckSeverity;
  /** One line for the list of checks, without a full stop. */
  readonly summary: string;
  readonly rule: Rule;
}

export type Check = Cause & Metadata;

interface Declaration extends Metadata {
  /**
   * Mechanisms that may override the fields that the check reads. If such a mechanism is present, the result gets a
   * caveat.
   */
  readonly overriddenBy?: readonly (keyof typeof OVERRIDES)[];
  /**
   * Set if the check predicts that pods fail to start. A Ready pod of the current template disproves the prediction.
   */
  readonly predictsStartFailure?: true;
  /**
   * Set if the check finds data that a restart deletes. A Secret or ConfigMap that was not read then does not lower the
   * severity, because it would pass every workload that takes its password through `envFrom`.
   */
  readonly predictsLoss?: true;
  find(target: Target): Result | null;
}

/** The pods that were created from the current template. Manifests have none. */
function currentPods({ set, world }: Target): readonly Pod[] {
  const { members, updateRevision } = setFacts(set, world);
  if (world.observed.written || (set.status?.observedGeneration ?? 0) < (set.metadata.generation ?? 0)) return [];
  return members.flatMap(({ pod }) => (pod !== null && revisionLabel(pod) === updateRevision ? pod : []));
}

/**
 * Matches the keys of pod annotations and labels that ask an admission webhook to modify the pod. Service meshes are
 * excluded, because they add a proxy and leave the other containers alone.
 */
const INJECTOR = /^(?!.*(istio|linkerd|kuma|consul)).*(inject|vault\.security\.banzaicloud\.io)/;

export function operatorCaveat({ metadata }: StatefulSet): Caveat | undefined {
  const owner = metadata.ownerReferences?.find(({ controller }) => controller);
  return owner && { kind: 'Operator', name: `${owner.kind} ${owner.name}` };
}

const OVERRIDES = {
  autoscaler: ({ set, world }: Target) => autoscalerCaveat(set, world.observed.beside),

  operator: ({ set }: Target) => operatorCaveat(set),

  /**
   * Returns a caveat if an admission webhook may fix the problem that the check found in the pod template:
   * - If a pod exists, repeats the check on the pod's spec. If the problem is gone there, admission has fixed it.
   * - If no pod exists, looks for a label or annotation on the template that requests injection.
   */
  admission(target: Target, { find }: Pick<Declaration, 'find'>): Caveat | undefined {
    const [pod] = currentPods(target);
    if (pod !== undefined) {
      const admitted = targetOf(withPodSpec(target.set, pod), target.world);
      return admitted && find(admitted) ? undefined : { kind: 'Admission', name: pod.metadata.name ?? '' };
    }
    const { labels, annotations } = target.set.spec.template.metadata ?? {};
    const [name] =
      Object.entries({ ...labels, ...annotations }).find(
        ([key, value]) => INJECTOR.test(key) && !/^(false|disabled)$/.test(value),
      ) ?? [];
    return name === undefined ? undefined : { kind: 'Injector', name };
  },
};

/** Adds a caveat to a finding and lowers its severity, so that an unproven finding does not fail a build by default. */
export function withCaveat(
  severity: CheckSeverity,
  says: Reason,
  caveat: Caveat | undefined,
): { readonly severity: CheckSeverity; readonly says: Reason } {
  if (caveat === undefined) return { severity, says };
  return {
    severity: severity === 'warning' ? 'risk' : 'note',
    says: reason(
      says.reason,
      { ...says.params, caveat },
      (p) => `${says.message} (not confirmed: ${caveatText(p.caveat)})`,
    ),
  };
}

/** Declares a production-readiness check of a StatefulSet. `perdure check` runs them all, and `perdure why` shows the worst results. */
export function check(declared: Declaration): Check {
  const { id, severity, summary, rule, overriddenBy = [] } = declared;
  const asCause = cause({
    id,
    kind: 'StatefulSet',
    applies(set, world) {
      const target = targetOf(set, world);
      const result = target && declared.find(target);
      if (target === null || result === null) return null;
      if (declared.predictsStartFailure && currentPods(target).some(isReady)) return null;
      const caveat = overriddenBy.reduce(
        (found, source) => found ?? OVERRIDES[source](target, declared),
        result.caveat,
      );
      const found = result.severity ?? severity;
      const keepsSeverity = declared.predictsLoss && caveat?.kind === 'EnvFrom';
      const ways = result.ways ?? [];
      return { ...withCaveat(found, result.says, caveat), ...(keepsSeverity && { severity: found }), rule, ways };
    },
  });
  return { ...asCause, severity, summary, rule };
}

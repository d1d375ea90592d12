import type { KubeObject } from '../../schema/object.ts';
import { SCHEDULE_LABEL } from '../base/backup-schedule.ts';
import { selects } from '../base/facts/selects.ts';
import type { Pod } from '../base/observed.ts';
import type { Reason } from '../base/reason.ts';
import { namesOf } from '../base/text.ts';
import { gap } from './reasons.ts';

const allowsAll = ({ to = [], ports = [] }: { to?: readonly object[]; ports?: readonly object[] }): boolean =>
  to.length + ports.length === 0;

/** Names the NetworkPolicies that limit the egress of a schedule's Jobs, which may be why a run has not succeeded. */
export function egressGaps(schedule: KubeObject, pods: readonly Pod[], policies: readonly KubeObject[]): Reason[] {
  const pod = pods.find(({ metadata }) => metadata.labels?.[SCHEDULE_LABEL] === schedule.metadata.uid);
  const limiting = policies.filter(
    ({ spec }) => pod && spec.policyTypes?.includes('Egress') && selects(spec.podSelector, pod.metadata.labels),
  );
  if (limiting.length === 0 || limiting.some(({ spec }) => spec.egress?.some(allowsAll))) return [];
  return [gap.EgressLimited({ policies: namesOf(limiting), label: SCHEDULE_LABEL })];
}

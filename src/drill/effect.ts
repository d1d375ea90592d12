// Determines, from the evidence, what effect the steps of a round had on the database.
import type { Evidence } from '../cluster/faults/fault.ts';
import type { Disruption } from './disrupt.ts';
import type { RoundReport, UnsafeSetting } from './report.ts';

/** Maps each kind of volume fault to the evidence that proves its effect on a volume. */
export const VOLUME_EVIDENCE: Readonly<Record<string, Evidence['code']>> = {
  'power-off': 'FileSystemShutDown',
  'disk-full': 'WriteRefused',
  'disk-stall': 'WriteBlocked',
  'disk-slow': 'WriteSlowed',
};

/**
 * Returns the members that a volume fault targeted but might have missed. Each has a data volume on which the fault had
 * no observed effect.
 */
export function withDataSpared({ kind, pods, evidence, dataVolumes }: Disruption): readonly string[] {
  const wanted = VOLUME_EVIDENCE[kind];
  const wasHit = (volume: string | null): boolean =>
    evidence.some(({ code, subject }) => code === wanted && subject === volume);
  return wanted === undefined ? [] : pods.filter((pod) => dataVolumes?.[pod]?.every(wasHit) !== true);
}

/**
 * Returns the steps that missed the database, because they hit no member. An `annotate` step is never a miss.
 * A round may target both a member and another pod, such as a Sentinel. So if any step hit a member, a step that hit
 * only other pods is not a miss either.
 */
export function missesIn(disruptions: readonly Disruption[]): readonly Disruption[] {
  const hitMember = disruptions.some(({ pods }) => pods.length > 0);
  return disruptions.filter(
    ({ kind, pods, otherPods = [] }) =>
      kind !== 'annotate' && pods.length === 0 && !(hitMember && otherPods.length > 0),
  );
}

/** The names of the pods that were added, removed or replaced. The maps go from name to UID. */
export const changedPods = (
  before: ReadonlyMap<string, string>,
  after: ReadonlyMap<string, string>,
): readonly string[] =>
  [...new Set([...before.keys(), ...after.keys()])].filter((name) => before.get(name) !== after.get(name));

/** The unsafe settings whose risk (crash or failover) was not exercised by any conclusive round. */
export function unexercisedIn(
  rounds: readonly RoundReport[],
  unsafe: readonly UnsafeSetting[],
): readonly UnsafeSetting[] {
  const risks = new Set<UnsafeSetting['risk']>();
  let former: readonly string[] = [];
  for (const { result, measured } of rounds) {
    if (measured === undefined) continue;
    const { disruptions, leaders, twoLeaders } = measured;
    const failedOver = twoLeaders.length > 0 || leaders.some((leader) => !former.includes(leader));
    for (const each of result === 'inconclusive' ? [] : disruptions) {
      const { kind, pods, evidence, dataVolumes = {} } = each;
      // Only an injected fault tests a failover, because an API operation such as a drain causes a clean switchover.
      // Faults have `evidence`, and API operations have none.
      if (failedOver && evidence.length > 0 && pods.some((pod) => former.includes(pod))) risks.add('failover');
      // A power cut tests the crash risk only if it hits every member. Otherwise a surviving member can supply the
      // writes that the others lose.
      const hitAll = Object.keys(dataVolumes).every((member) => pods.includes(member));
      if (kind === 'power-off' && hitAll && withDataSpared(each).length === 0) risks.add('crash');
    }
    former = leaders;
  }
  const blamed = rounds.flatMap(({ settingsToChange }) => settingsToChange);
  return unsafe.filter((each) => !risks.has(each.risk) && !blamed.includes(each));
}

// `perdure upgrade` restarts the members itself. The policy still judges each by its metrics, and the command waits.
import { parseTime } from '../../../base/time.ts';
import type { AnalysisStatus } from '../../base/analysis.ts';
import { revisionLabel } from '../../base/facts/pod-facts.ts';
import type { SetFacts } from '../../base/facts/set-facts.ts';
import { unfinishedUpgrade } from '../../base/facts/unfinished-upgrade.ts';
import { governedSets } from '../sets.ts';
import { isObserved, type ObjectSnapshot } from '../snapshot.ts';

const VERDICTS: readonly (string | undefined)[] = ['MetricsPassed', 'AnalysisOverridden'];

/** The member that got the new image last. Going back to the former image is never held by metrics. */
function lastUpgraded(facts: SetFacts): { readonly name: string; readonly since: number } | undefined {
  const { set, members, updateRevision } = facts;
  const target = unfinishedUpgrade(set)?.to.image;
  if (!isObserved(facts) || !set.spec.template.spec.containers.some(({ image }) => image === target)) return undefined;
  return members
    .flatMap(({ name, pod }) =>
      pod !== null && revisionLabel(pod) === updateRevision
        ? { name, since: parseTime(pod.metadata.creationTimestamp) }
        : [],
    )
    .toSorted((a, b) => b.since - a.since)[0];
}

/** The analysis that an unfinished upgrade is waiting for. Undefined once the timeline has its verdict. */
export function analysisOfUpgrade(snapshot: ObjectSnapshot): AnalysisStatus | undefined {
  const { spec, status } = snapshot;
  if (spec.analysis === undefined || spec.paused) return undefined;
  for (const facts of governedSets(snapshot)) {
    const last = lastUpgraded(facts);
    if (last === undefined) continue;
    const isJudged = (status.timeline ?? []).some(
      ({ reason, subject, time }) =>
        VERDICTS.includes(reason) && subject === last.name && parseTime(time) >= last.since,
    );
    if (!isJudged) return { member: last.name, revision: facts.updateRevision };
  }
  return undefined;
}

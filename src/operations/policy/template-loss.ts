// Whether a member would still find its data with the new pod template. ConfigMaps are not read.

import type { DataLocation } from '../base/data-policy.ts';
import { withPodSpec } from '../base/facts/lasting.ts';
import type { MemberFacts } from '../base/member-facts.ts';
import type { Pod, StatefulSet } from '../base/observed.ts';
import type { Reason } from '../base/reason.ts';
import { shortened } from '../base/text.ts';
import { configuredIn, nextDirectories } from '../databases/directories.ts';
import { whyDataLost } from '../members/history.ts';
import { isEmpty } from '../members/lineage.ts';
import { containerFor } from '../members/select.ts';
import { responds } from '../members/verdicts.ts';
import { hiddenPart, partsOf, placeOf } from './data-parts.ts';
import { gate } from './reasons.ts';
import { type ObjectSnapshot, type PolicySnapshot, reportOf } from './snapshot.ts';
import { serverIn, whyOtherFiles } from './succession/next-template.ts';

/** Where the StatefulSet's data last served. */
export const recordedLocation = ({ facts, spec, status }: ObjectSnapshot): DataLocation | undefined =>
  spec.allowDataLoss ? undefined : status.locations?.find(({ statefulSet }) => statefulSet === facts.name);

function opens(set: StatefulSet, location: DataLocation): boolean {
  const container = serverIn(set, location);
  return container !== undefined && whyOtherFiles(set, container, location) === undefined;
}

/** Whether this pod runs on other files than the data last served on, and the template of `set` returns to those. */
function returnsToData(pod: Pod, set: StatefulSet, snapshot: ObjectSnapshot): boolean {
  const location = recordedLocation(snapshot);
  return location !== undefined && opens(set, location) && !opens(withPodSpec(snapshot.facts.set, pod), location);
}

/** Whether the template of `set` brings back the data that a database has started without. No gate may hold that. */
export const undoesLoss = (pod: Pod | null, set: StatefulSet, snapshot: ObjectSnapshot): boolean =>
  pod !== null && whyDataLost(snapshot.status) !== null && returnsToData(pod, set, snapshot);

/** A member that is down may have a wrong data path, which the new template fixes. So only the record can tell. */
function lossByRecord(running: StatefulSet, snapshot: PolicySnapshot): Reason | null {
  const location = recordedLocation(snapshot);
  if (location === undefined || !opens(running, location) || opens(snapshot.facts.set, location)) return null;
  return gate.TemplateMovesData({ directory: shortened(location.directory) });
}

function lossByReport(running: StatefulSet, report: MemberFacts, { facts, profile }: PolicySnapshot): Reason | null {
  const before = containerFor(running, profile);
  const after = containerFor(facts.set, profile);
  if (before === undefined || after === undefined) return null;
  const had = configuredIn(before, running);
  const used = report.directory?.startsWith('/') ? [report.directory] : had;
  const next = nextDirectories(used, had, configuredIn(after, facts.set));
  const lostPath = (directory: string): string | undefined => {
    const place = placeOf(directory, before, running);
    if (place === undefined) return undefined;
    const found = next.find((each) => placeOf(each, after, facts.set) === place);
    if (found === undefined) return directory;
    const parts = partsOf({ directory, container: before, set: running });
    return hiddenPart(parts, { directory: found, container: after, set: facts.set });
  };
  const [lost] = used.flatMap((directory) => lostPath(directory) ?? []);
  if (lost !== undefined) return gate.TemplateMovesData({ directory: shortened(lost) });
  return profile?.whyUnreadable?.(report, before, after) ?? null;
}

/** Returns a reason if the member would no longer find its data with the new template. */
export function lossByTemplate(pod: Pod, snapshot: PolicySnapshot): Reason | null {
  const { facts, spec } = snapshot;
  if (spec.allowDataLoss || returnsToData(pod, facts.set, snapshot)) return null;
  const report = reportOf(pod.metadata.name ?? '', snapshot);
  const running = withPodSpec(facts.set, pod);
  if (report === undefined || !responds(report)) return lossByRecord(running, snapshot);
  return isEmpty(report) ? null : lossByReport(running, report, snapshot);
}

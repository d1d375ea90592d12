// Whether a member would still find its data with the new pod template. ConfigMaps are not read.

import { posix } from 'node:path';
import { outlivesPod, storedAt, withPodSpec } from '../base/facts/lasting.ts';
import type { Container, Pod, StatefulSet } from '../base/observed.ts';
import type { Reason } from '../base/reason.ts';
import { shortened } from '../base/text.ts';
import { configuredIn, nextDirectories } from '../databases/directories.ts';
import { isEmpty } from '../members/lineage.ts';
import { containerFor } from '../members/select.ts';
import { responds } from '../members/verdicts.ts';
import { gate } from './reasons.ts';
import { type PolicySnapshot, reportOf } from './snapshot.ts';

/** Returns where a container path is stored: the persistent volume, followed by the path within that volume. */
function placeOf(path: string, container: Container, set: StatefulSet): string | undefined {
  const stored = storedAt(path, container);
  return stored && outlivesPod(stored.volume, set) ? posix.join(stored.volume, stored.path) : undefined;
}

/**
 * Returns a reason if the member would no longer find its data with the new template. The check is skipped for an
 * unresponsive member: it may be down because of a wrong data path, which the new template fixes.
 */
export function lossByTemplate(pod: Pod, snapshot: PolicySnapshot): Reason | null {
  const { facts, profile, spec } = snapshot;
  const report = reportOf(pod.metadata.name ?? '', snapshot);
  const running = withPodSpec(facts.set, pod);
  const [before, after] = [containerFor(running, profile), containerFor(facts.set, profile)];
  if (spec.allowDataLoss || !report || !responds(report) || isEmpty(report) || !before || !after) return null;
  const [had, gets] = [configuredIn(before, running), configuredIn(after, facts.set)];
  const used = report.directory?.startsWith('/') ? [report.directory] : had;
  const places = nextDirectories(used, had, gets).map((path) => placeOf(path, after, facts.set));
  const directory = used.find((path) => ![undefined, ...places].includes(placeOf(path, before, running)));
  if (directory !== undefined) return gate.TemplateMovesData({ directory: shortened(directory) });
  return profile?.whyUnreadable?.(report, before, after) ?? null;
}

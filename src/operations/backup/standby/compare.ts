// Compares a standby with its source. A log that is not verbatim lacks whatever a client has chosen not to log.

import { listed } from '../../base/text.ts';
import type { Replayed } from '../../databases/log-driver.ts';
import { accessHarms } from '../../workload/compare-logins.ts';
import { parseLogins } from '../../workload/logins.ts';
import { rowsOf } from '../../workload/transfer/member.ts';
import type { Measurement } from '../history/measurement-file.ts';
import { compareContents, countedIn, type Outcome } from '../proof/contents.ts';

export const differs = (what: string): string =>
  `it differs from its source (${what}), as after a write that was not logged. It is loaded again from the next backup`;

/** Undefined if the replay has not passed the place of the measurement. */
export function compareReplayed({ contents }: Measurement, { markerCounts }: Replayed): Outcome | undefined {
  if (contents?.objects === undefined || markerCounts === undefined) return undefined;
  const replayed = countedIn(rowsOf(markerCounts));
  const { objects, objectCount = objects.length } = contents;
  return replayed.length > objectCount
    ? { result: 'failed', detail: `it has ${replayed.length} tables instead of ${objectCount}` }
    : compareContents(contents, [], replayed, false);
}

export const doubtsIn = (outcome: Outcome | undefined): readonly string[] =>
  outcome?.result === 'failed' ? [differs(outcome.detail)] : [];

/** The arguments are what `Audit.catalog` has printed. */
export function differencesInLogins(source: string, standby: string): readonly string[] {
  const before = parseLogins(source, null);
  const after = parseLogins(standby, null);
  const compared = { isDescendant: true, hasSecret: () => false };
  const [harm] = accessHarms({ ...compared, before, after });
  if (harm !== undefined) return [harm.text.split('. ')[0]!];
  const lacksPrivileges = accessHarms({ ...compared, before: after, after: before }).length > 0;
  return lacksPrivileges ? ['it lacks accounts or privileges'] : [];
}

type Definitions = ReadonlyMap<string, string>;

/** The source was read `before` and `after` its log was shipped. An object that has changed in between proves nothing. */
export function differencesInDefinitions(
  before: Definitions,
  after: Definitions,
  standby: Definitions,
): readonly string[] {
  const isDifferent = (name: string): boolean =>
    before.get(name) === after.get(name) && before.get(name) !== standby.get(name);
  const names = [...new Set([...before.keys(), ...standby.keys()])].filter(isDifferent);
  return names.length === 0 ? [] : [`in the ${listed(names, 5)}`];
}

import type { TimelineEntry } from './data-policy.ts';
import type { Evidence } from './evidence.ts';
import type { SetDataFacts } from './member-facts.ts';
import type { Params } from './reason.ts';
import type { Subject } from './subject.ts';
import type { ErrorGroup, ProbeStep, RecentChange } from './triage.ts';

/**
 * How serious a finding is:
 * - `blocks`: needs intervention.
 * - `waits`: should resolve on its own.
 * - `warning`: something is wrong, but nothing is stuck.
 * - `risk`: works now, but not after the next failure.
 * - `note`: configured that way, and worth knowing.
 */
export type Severity = 'blocks' | 'waits' | 'warning' | 'risk' | 'note';

/** What a fix does to stored data. */
export type DataEffect =
  | { readonly kind: 'keeps' }
  | { readonly kind: 'loses'; readonly what: string }
  | { readonly kind: 'risk'; readonly what: string };

/** A suggested fix. Its commands are complete shell lines, in which words in capitals (IMAGE) are placeholders. */
export interface Fix {
  readonly does: string;
  readonly commands: readonly string[];
  readonly data: DataEffect;
  /** The same change as a patch, for users who keep manifests. */
  readonly patch?: ObjectPatch;
}

/** A strategic merge patch and the object it is for. */
interface ObjectPatch {
  readonly kind: string;
  readonly name: string;
  readonly patch: object;
}

/** The behaviour behind a finding, and where it is specified. */
export interface Rule {
  readonly text: string;
  /** A field, a KEP, an issue: `spec.podManagementPolicy`, `KEP-1847`, `kubernetes#67250`. */
  readonly source: string;
}

/** One link in the chain of causes. `because` holds the findings that explain it. */
export interface Finding {
  /** ID of the cause (`causes/<id>.ts`). */
  readonly cause: string;
  readonly severity: Severity;
  readonly subject: Subject;
  /** A CamelCase code that is stable across releases. One cause may produce several different codes. */
  readonly reason: string;
  /** The names and numbers that appear in the message `says`. */
  readonly params: Params;
  /** One sentence without a full stop. Its wording may change. */
  readonly says: string;
  /** If a DataPolicy is holding an operation back, the command that lets the operation proceed once. */
  readonly override?: string;
  readonly rule?: Rule;
  readonly ways: readonly Fix[];
  readonly because: readonly Finding[];
}

/** Summarizes findings by their worst severity. `fine` means that nothing worse than a risk or a note was found. */
export type State = 'blocked' | 'waiting' | 'warned' | 'fine';

/** The result of `why`. */
export interface Chain {
  readonly subject: Subject;
  readonly state: State;
  /** One line: `blocked at ordinal 2, 2 of 3 ready`. */
  readonly headline: string;
  /** Worst first. */
  readonly findings: readonly Finding[];
  /** Logs, termination messages, events and status messages of the objects that are in trouble. */
  readonly evidence: readonly Evidence[];
  /** The roles and positions that the members report, if they were queried. */
  readonly data?: SetDataFacts;
  /** The lag that the database's DataPolicy allows, if it has one. */
  readonly maxLag?: number;
  /** The steps of a client's attempt and of the members' probes, if a database was examined. */
  readonly probes?: readonly ProbeStep[];
  /** The errors that the databases have logged lately, the most telling first. */
  readonly errors?: readonly ErrorGroup[];
  /** What changed shortly before a database's trouble began, the latest first. */
  readonly changes?: readonly RecentChange[];
  /** The latest steps that the StatefulSet's DataPolicy took. Absent if the policy has settled. */
  readonly timeline?: readonly TimelineEntry[];
  /** A StatefulSet's worst production risks, and how many more `perdure check` reports. */
  readonly production?: { readonly worst: readonly Finding[]; readonly more: number };
  /** A list of what was examined to reach this result. */
  readonly examined: readonly string[];
  /** The database facts that were not checked, because the database's profile does not report those facts. */
  readonly notChecked: readonly string[];
  /** Names a missing profile annotation, or a failover manager that the profile does not know. */
  readonly profileNotes?: readonly string[];
  /** What could not be read, and why. Causes that depend on it are not reported. */
  readonly unseen: readonly string[];
}

export const rootCauseOf = (finding: Finding): Finding =>
  finding.because[0] === undefined ? finding : rootCauseOf(finding.because[0]);

export const keepsData: DataEffect = { kind: 'keeps' };
export const losesData = (what: string): DataEffect => ({ kind: 'loses', what });
export const risk = (what: string): DataEffect => ({ kind: 'risk', what });

/** Describes a fix's effect on data, as in `keeps data`, `loses data of pvc data-web-1` or `risk: …`. */
export function dataText(effect: DataEffect): string {
  if (effect.kind === 'keeps') return 'keeps data';
  return effect.kind === 'loses' ? `loses data of ${effect.what}` : `risk: ${effect.what}`;
}

/** Builds a `Fix`. Unless a data effect is given, the fix is declared to keep all data. */
export const fix = (does: string, commands: readonly string[] | string, data: DataEffect = keepsData): Fix => ({
  does,
  commands: typeof commands === 'string' ? [commands] : commands,
  data,
});

const ORDER: readonly Severity[] = ['blocks', 'waits', 'warning', 'risk', 'note'];

/** A comparator that sorts the worst severity first. Findings of equal severity keep their order. */
export function bySeverity(a: { readonly severity: Severity }, b: { readonly severity: Severity }): number {
  return ORDER.indexOf(a.severity) - ORDER.indexOf(b.severity);
}

export const isUnsolved = ({ severity }: { readonly severity: Severity | 'follows' }): boolean =>
  severity === 'blocks' || severity === 'waits' || severity === 'follows';

export function stateOf(findings: readonly Finding[]): State {
  const worst = [...findings].sort(bySeverity)[0]?.severity;
  if (worst === 'blocks') return 'blocked';
  if (worst === 'waits') return 'waiting';
  return worst === 'warning' ? 'warned' : 'fine';
}

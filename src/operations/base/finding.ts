import type { TimelineEntry } from './data-policy.ts';
import type { SetDataFacts } from './member-facts.ts';
import type { Params } from './reason.ts';
import type { Subject } from './subject.ts';

/**
 * How bad it is. `blocks`: goes on only when somebody acts; `waits`: goes on by itself; `warning`: data or names may not
 * be what one thinks; `risk`: fine now, not after the next failure; `note`: as asked for, good to know.
 */
export type Severity = 'blocks' | 'waits' | 'warning' | 'risk' | 'note';

/** What a way out does to the data of the set. */
export type DataEffect =
  | { readonly kind: 'keeps' }
  | { readonly kind: 'loses'; readonly what: string }
  | { readonly kind: 'risk'; readonly what: string };

/** One way out. The commands are complete lines; words in capitals (IMAGE) stand for what only the user knows. */
export interface Fix {
  readonly does: string;
  readonly commands: readonly string[];
  readonly data: DataEffect;
  /** The same for who keeps manifests: what to write into the object. */
  readonly patch?: ObjectPatch;
}

/** A strategic merge patch and the object it is for. */
interface ObjectPatch {
  readonly kind: string;
  readonly name: string;
  readonly patch: object;
}

/** The rule that makes it so, in own words, and where it is written. */
export interface Rule {
  readonly text: string;
  /** A field, a KEP, an issue: `spec.podManagementPolicy`, `KEP-1847`, `kubernetes#67250`. */
  readonly source: string;
}

/** One link of the chain. `because`: what it rests on, nearest first. */
export interface Finding {
  /** Id of the cause (`causes/<id>.ts`). */
  readonly cause: string;
  readonly severity: Severity;
  readonly subject: Subject;
  /** CamelCase, and stable across releases. One cause may have several. */
  readonly reason: string;
  /** The names and numbers in `says`. */
  readonly params: Params;
  /** One sentence without a full stop. Its wording may change. */
  readonly says: string;
  /** The command that overrides a hold once. */
  readonly override?: string;
  readonly rule?: Rule;
  readonly ways: readonly Fix[];
  readonly because: readonly Finding[];
}

/** The worst that was found: `fine` when there is neither blockage, wait nor warning. */
export type State = 'blocked' | 'waiting' | 'warned' | 'fine';

/** The answer: why the subject is as it is. */
export interface Chain {
  readonly subject: Subject;
  readonly state: State;
  /** One line: `blocked at ordinal 2, 2 of 3 ready`. */
  readonly headline: string;
  /** Worst first. */
  readonly findings: readonly Finding[];
  /** What the members say of their data, where they were asked. */
  readonly data?: SetDataFacts;
  /** What the DataPolicy of a set did last, where it is not done. */
  readonly timeline?: readonly TimelineEntry[];
  /** What production would not like about a set: the worst, and how many more `perdure check` tells. */
  readonly production?: { readonly worst: readonly Finding[]; readonly more: number };
  /** What could not be looked at, with the reason; the answer may miss causes that lie there. */
  readonly unseen: readonly string[];
}

export const keepsData: DataEffect = { kind: 'keeps' };
export const losesData = (what: string): DataEffect => ({ kind: 'loses', what });
export const risk = (what: string): DataEffect => ({ kind: 'risk', what });

/** `keeps data`, `loses data of pvc data-web-1`, `risk: …`. */
export function dataText(effect: DataEffect): string {
  if (effect.kind === 'keeps') return 'keeps data';
  return effect.kind === 'loses' ? `loses data of ${effect.what}` : `risk: ${effect.what}`;
}

/** A way that only looks, or changes nothing that is stored. */
export const fix = (does: string, commands: readonly string[] | string, data: DataEffect = keepsData): Fix => ({
  does,
  commands: typeof commands === 'string' ? [commands] : commands,
  data,
});

const ORDER: readonly Severity[] = ['blocks', 'waits', 'warning', 'risk', 'note'];

/** Worst first; equal ones keep their order. */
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

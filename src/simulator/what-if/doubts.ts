import type { MemberLine } from './members.ts';
import type { StepReport } from './report.ts';

/** How a real database differs from a healthy one. */
export interface Trouble {
  readonly why: string;
  /** The members that its DataPolicy would not let stop. */
  readonly held: readonly string[];
  /** If set, only a step that starts a member of at least this ordinal is affected. */
  readonly fromOrdinal?: number;
}

/** A step predicts nothing for a troubled database that it touches, unless it only refuses what the real policy refuses. */
function isInDoubt(
  step: StepReport,
  lines: readonly MemberLine[],
  set: string,
  { held, fromOrdinal }: Trouble,
): boolean {
  const isInStep = ({ fromMs }: { readonly fromMs: number }): boolean =>
    fromMs > 0 && fromMs >= step.fromMs && fromMs <= step.toMs;
  const affected = lines.filter((line) => line.set === set && line.ordinal >= (fromOrdinal ?? 0));
  const hasChanged = affected.some((line) => line.intervals.some(isInStep));
  if (fromOrdinal !== undefined) return hasChanged;
  const refusals = (step.events ?? []).filter((event) => event.set === set && ['refused', 'held'].includes(event.kind));
  return hasChanged || refusals.some(({ subject }) => !held.includes(subject.split('/').at(-1)!));
}

/** Marks the steps whose outcome is unknown. The first step shows the cluster as found, and names every trouble. */
export function withDoubts(
  steps: readonly StepReport[],
  lines: readonly MemberLine[],
  troubles: ReadonlyMap<string, Trouble> = new Map(),
): readonly StepReport[] {
  return steps.map((step, index) => {
    const doubted = [...troubles].filter(([set, trouble]) => isInDoubt(step, lines, set, trouble));
    const notes = (index === 0 ? [...troubles] : doubted).map(
      ([set, { why }]) => `the simulation does not have the real state of ${set}: ${why}`,
    );
    return {
      ...step,
      notes: [...notes, ...step.notes],
      ...(doubted.length > 0 && { unknown: doubted.map(([set]) => set) }),
    };
  });
}

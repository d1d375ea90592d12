import type { Themes } from '../operations/cluster.ts';

/** A mutation: a one-line bug applied to the source in memory, to test whether the checkers detect it. */
export interface PlantedBug {
  /** Short name for commands and tables. */
  readonly id: string;
  /** What the code does wrong. */
  readonly title: string;
  /** Path from the root of the repository. */
  readonly file: string;
  /** The code to replace, ignoring whitespace. It must occur exactly once in the file, so include enough context. */
  readonly search: string;
  readonly replace: string;
  /** The invariant (src/simulator/README.md) that should be violated. Others may be violated first. */
  readonly breaks: string;
  /** The conditions needed to expose the bug. */
  readonly note: string;
  /** The simulation that should find it: `store` is the store alone on a faulty disk. Default: the whole cluster. */
  readonly simulation?: 'store';
  /** The optional feature of a run, such as `jobs`, that is needed to expose the bug. Seeds without it are skipped. */
  readonly theme?: keyof Themes;
}

/** Builds a pattern that matches the code token by token, ignoring whitespace. */
function codeLike(text: string): RegExp {
  const parts = text.match(/[\w$]+|[^\s\w$]/g) ?? [];
  return new RegExp(parts.map((part) => part.replace(/[^\w]/g, '\\$&')).join('\\s*'), 'g');
}

/** Returns the mutated source. Throws an Error with the file and ID unless `search` matches exactly once. */
export function withBug(source: string, bug: PlantedBug): string {
  const like = codeLike(bug.search);
  const found = source.match(like)?.length ?? 0;
  if (found !== 1) {
    throw new Error(`planted bug ${bug.id}: its text stands ${found} times in ${bug.file}, not once:\n${bug.search}`);
  }
  return source.replace(like, () => bug.replace);
}

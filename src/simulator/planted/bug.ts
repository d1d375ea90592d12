import type { Themes } from '../operations/cluster.ts';

/** A bug of one line, put into the source in memory to see whether the checkers notice. */
export interface PlantedBug {
  /** Short name for commands and tables. */
  readonly id: string;
  /** What the code does wrong. */
  readonly title: string;
  /** Path from the root of the repository. */
  readonly file: string;
  /** Code that stands exactly once in the file, however it is broken into lines; what is around the part that changes makes it so. */
  readonly search: string;
  readonly replace: string;
  /** Invariant (docs/fault-testing.md) that should break; others may break first. */
  readonly breaks: string;
  /** What it takes to see it. */
  readonly note: string;
  /** Simulation that should find it: the store alone on a failing disk, or (left out) the whole cluster. */
  readonly simulation?: 'store';
  /** Where only seeds with this theme can show it: the others are left out. */
  readonly theme?: keyof Themes;
}

/** Finds code by its words and signs, whatever space is between them. */
function codeLike(text: string): RegExp {
  const parts = text.match(/[\w$]+|[^\s\w$]/g) ?? [];
  return new RegExp(parts.map((part) => part.replace(/[^\w]/g, '\\$&')).join('\\s*'), 'g');
}

/** The source with the bug in it. Throws an Error with file and id when the code is not there exactly once. */
export function withBug(source: string, bug: PlantedBug): string {
  const like = codeLike(bug.search);
  const found = source.match(like)?.length ?? 0;
  if (found !== 1) {
    throw new Error(`planted bug ${bug.id}: its text stands ${found} times in ${bug.file}, not once:\n${bug.search}`);
  }
  return source.replace(like, () => bug.replace);
}

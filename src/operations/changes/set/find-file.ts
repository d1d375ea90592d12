import { shell } from '../../databases/shell/script.ts';
import FIND_FILE from './find-file.sh?raw' with { type: 'text' };

/** A command that succeeds if `path` has no file outside the `skipped` paths. Otherwise it prints one, and fails. */
export const findFile = (path: string, skipped: readonly string[]): readonly string[] =>
  shell([FIND_FILE], path, ...skipped);

export const isFindFile = (command: readonly string[]): boolean => command[2] === findFile('', [])[2];

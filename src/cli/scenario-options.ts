// Options that `simulate` and `drill` share.

import { existsSync, readFileSync, statSync } from 'node:fs';
import { InvalidArgumentError, Option } from 'commander';
import { secondsOrDurationMs } from '../base/duration.ts';
import { UserError } from './output.ts';

export function duration(text: string): number {
  const ms = secondsOrDurationMs(text);
  if (Number.isNaN(ms)) throw new InvalidArgumentError('Expected a duration, such as 30s or 5m.');
  return ms;
}

export function count(min: number, max: number): (text: string) => number {
  return (text) => {
    const value = Number(text);
    if (!Number.isInteger(value) || value < min || value > max)
      throw new InvalidArgumentError(`Expected an integer from ${min} to ${max}.`);
    return value;
  };
}

/** Creates an option whose default appears in the help as a user would type it. */
export const option = <T>(
  flags: string,
  about: string,
  read: (text: string) => T,
  fallback: T,
  shown: string,
): Option => new Option(flags, about).argParser(read).default(fallback, shown);

export async function readYamlFile(path: string): Promise<unknown> {
  const { parseDocument } = await import('yaml');
  if (!existsSync(path) || !statSync(path).isFile()) throw new UserError(`${path}: no such file.`);
  const document = parseDocument(readFileSync(path, 'utf8'));
  const error = document.errors[0];
  if (error !== undefined) throw new UserError(`${path}: ${error.message}`);
  return document.toJS();
}

interface ScenarioReaders<T> {
  readonly ofDocument: (value: unknown, source: string) => T;
  readonly ofWords: (words: string) => T | null;
  readonly names: readonly string[];
}

/** Reads the value of `--scenario`, which is either the path of a scenario file or a list of inline steps. */
export async function readScenarioOption<T>(words: readonly string[], readers: ScenarioReaders<T>): Promise<T> {
  const text = words.join(' ').trim();
  if (existsSync(text) && statSync(text).isFile()) return readers.ofDocument(await readYamlFile(text), text);
  const scenario = readers.ofWords(text);
  if (scenario === null)
    throw new UserError(
      `--scenario "${text}" is neither a file nor a step. The steps are ${readers.names.join(', ')}.`,
    );
  return scenario;
}

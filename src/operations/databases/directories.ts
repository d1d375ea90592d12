import { posix } from 'node:path';
import type { Caveat } from '../base/caveat.ts';
import { inlineScript, settingsOf, unreadEnvFrom, variableNames, variablesOf } from '../base/facts/settings.ts';
import { type Container, NOTHING_OBSERVED, type StatefulSet } from '../base/observed.ts';
import { World } from '../base/world.ts';
import { configFilesOf } from './config-files.ts';
import type { Database, DirectorySettings } from './database.ts';
import { databaseOf, knownImageOf } from './identify.ts';
import { scriptCaveat, serverCommandLine } from './launch.ts';
import { option } from './patterns.ts';

/** A directory in which a database stores essential data. */
export interface Directory {
  readonly holds: 'data' | 'log';
  /** Absolute, though later segments may contain `$` references. Undefined if a setting's value is not known. */
  readonly path: string | undefined;
  /** Why the directory may be somewhere other than `path`. */
  readonly caveat: Caveat | undefined;
  /** No setting was found for the directory, so the path is the image's default. */
  readonly isDefault?: true;
}

/** What one source of configuration says about a directory. */
interface Setting {
  readonly value: string | undefined;
  readonly caveat?: Caveat | undefined;
}

/** `$(NAME)`, `${NAME}`, `${NAME:-default}` or `$NAME`. */
const REFERENCE = /\$(?:\(([\w.-]+)\)|\{(\w+)(?::?-"?([^}"]*)"?)?\}|(\w+))/g;

const expand = (text: string, lookUp: (name: string) => string | undefined): string =>
  text.replace(REFERENCE, (whole, a, b, fallback, c) => lookUp(a ?? b ?? c) ?? fallback ?? whole);

const lastMatch = (pattern: RegExp | undefined, text: string): string | undefined =>
  pattern && [...text.matchAll(pattern)].at(-1)?.[1];

/** A variable as the server sees it. The container's inline script may assign it. */
function variable(name: string, container: Container, set: StatefulSet, world: World): Setting {
  const assigned = lastMatch(option(`${name.replace(/\W/g, '\\$&')}(?==)`), inlineScript(container) ?? '');
  const values = variablesOf(container, set, world);
  const value = assigned === undefined ? values.get(name) : expand(assigned, (other) => values.get(other));
  if (value === undefined && variableNames(container, set, world).includes(name)) return { value: `$(${name})` };
  const isOwn = assigned !== undefined || container.env?.some((each) => each.name === name);
  return { value: value || undefined, caveat: isOwn ? undefined : unreadEnvFrom(container, set, world) };
}

/** The sources that can set a directory, in order of precedence. */
function settingsFor(
  how: DirectorySettings,
  database: Database,
  container: Container,
  set: StatefulSet,
  world: World,
): readonly Setting[] {
  const variables = (how.variables ?? []).map((name) => variable(name, container, set, world));
  const { text, caveat } = configFilesOf(database, container, set, world);
  const files = how.file === undefined ? [] : [{ value: lastMatch(how.file, text), caveat }];
  const line = {
    value: lastMatch(how.option, serverCommandLine(database, container)),
    caveat: scriptCaveat(database, container),
  };
  if (how.precedence === undefined) return [line, ...variables, ...files];
  // With `file-only`, mounting a configuration file disables the image's default directory. The empty value at the end
  // of the list keeps the caller from falling back to that default.
  if (how.precedence === 'file-only' && text !== '') return [line, ...files, { value: '' }];
  return [line, ...files, ...variables];
}

/**
 * Where the database of a container writes, according to its command line, variables, configuration files and image.
 * A directory is omitted if nothing sets it and the image's default is not known.
 */
export function directoriesOf(
  database: Database,
  container: Container,
  set: StatefulSet,
  world: World,
): readonly Directory[] {
  const image = knownImageOf(database, container, settingsOf(container, set, world));
  const imageCaveat: Caveat | undefined = image?.exact ? undefined : { kind: 'Image', name: container.image ?? '' };
  const workingDir = container.workingDir || image?.workingDir;

  const resolve = (holds: Directory['holds'], written: string, caveat: Caveat | undefined): Directory => {
    const path = expand(written, (name) => variable(name, container, set, world).value);
    if (path.startsWith('/')) return { holds, path: posix.resolve(path), caveat };
    if (path.startsWith('$')) return { holds, path: undefined, caveat: { kind: 'Variable', name: path } };
    return { holds, path: workingDir && posix.resolve('/', workingDir, path), caveat: caveat ?? imageCaveat };
  };

  return (['data', 'log'] as const).flatMap((holds) => {
    const how = database.storage[holds];
    if (how === undefined) return [];
    let caveat: Caveat | undefined;
    for (const setting of settingsFor(how, database, container, set, world)) {
      caveat ??= setting.caveat;
      if (setting.value !== undefined)
        return setting.value
          .split(',')
          .flatMap((path) => (path.trim() === '' ? [] : resolve(holds, path.trim(), caveat)));
    }
    const fallback = image?.[holds];
    return fallback === undefined ? [] : { ...resolve(holds, fallback, caveat ?? imageCaveat), isDefault: true };
  });
}

/** The directories of the data, or of the log, that a container's settings name. */
export function configuredIn(
  container: Container,
  set: StatefulSet,
  kind: Directory['holds'] = 'data',
): readonly string[] {
  const database = databaseOf(set)?.database;
  const directories =
    database === undefined ? [] : directoriesOf(database, container, set, new World(NOTHING_OBSERVED, 0));
  return directories.flatMap(({ holds, path }) => (holds === kind && path) || []);
}

/** Where a server that uses the directories `used` will look, once its settings name `gets` instead of `had`. */
export const nextDirectories = (
  used: readonly string[],
  had: readonly string[],
  gets: readonly string[],
): readonly string[] => (gets.length === 0 || gets.join() === had.join() ? used : gets);

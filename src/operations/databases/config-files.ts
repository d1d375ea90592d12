import type { Caveat } from '../base/caveat.ts';
import { overlaps } from '../base/facts/lasting.ts';
import { commandLine, mountedFiles, variablesOf } from '../base/facts/settings.ts';
import type { Container, StatefulSet } from '../base/observed.ts';
import type { World } from '../base/world.ts';
import type { Database } from './database.ts';
import { option } from './patterns.ts';

const CONFIG_FILE = /(\/[\w./-]+\.(?:conf|cnf|cfg|ya?ml|properties|ini|toml|xml|hcl|json))(?![\w/.])/g;
const CONFIG_OPTION = option('--?config(?:[-_](?:file|dir))?|--defaults(?:-extra)?-file|config_file');
const CONFIG_VARIABLE = /_(CONF|CONFIG)(_ENV)?_(FILE|PATH|DIR)$|_PATH_CONF$/;
const INCLUDE = /^[ \t]*!?include(_?dir|_if_exists)?\b\W*?([\w./*-]+)/m;

/** The configuration files that a server reads, and a caveat if some of them could not be read. */
export function configFilesOf(
  database: Database,
  container: Container,
  set: StatefulSet,
  world: World,
): { readonly text: string; readonly caveat: Caveat | undefined } {
  const named = [
    ...[CONFIG_FILE, CONFIG_OPTION].flatMap((pattern) =>
      [...commandLine(container).matchAll(pattern)].map(([, path]) => path!),
    ),
    ...[...variablesOf(container, set, world)].flatMap(([name, path]) => (CONFIG_VARIABLE.test(name) ? path : [])),
  ];
  const paths = [...named, ...(database.storage.configPaths ?? [])];
  const files = mountedFiles(container, set, world).filter((file) => paths.some((path) => overlaps(file.path, path)));
  const text = files.flatMap((file) => file.text ?? []).join('\n');
  const unread =
    named.find((path) => !files.some((file) => file.text !== undefined && overlaps(file.path, path))) ??
    files.find((file) => file.text === undefined)?.path ??
    INCLUDE.exec(text)?.[2];
  return { text, caveat: unread === undefined ? undefined : { kind: 'ConfigFile', name: unread } };
}

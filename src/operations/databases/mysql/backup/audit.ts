// Measures a server at a place in its binary log, so that replayed data can be compared with it.
import type { Audit, LogSource, Measurement } from '../../log-driver.ts';
import type { Flavor } from '../client.ts';
import definitions from './definitions.sh?raw' with { type: 'text' };
import logins from './logins.sh?raw' with { type: 'text' };
import measureScript from './measure.sh?raw' with { type: 'text' };
import measureLocked from './measure-locked.sh?raw' with { type: 'text' };
import measureQueries from './measure-queries.sh?raw' with { type: 'text' };
import { countsIn, rowsIn } from './printed.ts';
import privileges from './privileges.sh?raw' with { type: 'text' };
import readLogins from './read-logins.sh?raw' with { type: 'text' };
import { inServer, LARGE_VALUES, onFiles } from './scripts.ts';
import snapshot from './snapshot.sh?raw' with { type: 'text' };
import tables from './tables.sh?raw' with { type: 'text' };
import temporaryAccount from './temporary-account.sh?raw' with { type: 'text' };

async function measureWith(flavor: Flavor, source: LogSource, ...scripts: readonly string[]) {
  const text = await source.text(inServer(flavor, [...LARGE_VALUES, 'find_fitting', measureQueries, ...scripts]));
  const [[gtids = 'NULL'] = []] = rowsIn(text, 'marker');
  return gtids === 'NULL' ? undefined : { cursor: JSON.stringify({ gtids }), counts: countsIn(text) };
}

export const measure = (flavor: Flavor, source: LogSource): Promise<Measurement | undefined> =>
  measureWith(flavor, source, measureScript);

/** Loading a dump can change the time of a password's last change. */
const CATALOG = [
  logins,
  `login="JSON_REMOVE($login, '\\$.password_last_changed', '\\$.changed')"`,
  privileges,
  readLogins,
  definitions,
];

/** Loading a dump drops the comments in stored programs. The first group is quoted text. */
const COMMENTS_AND_SPACES = /('(?:\\.|[^'\\])*'|"(?:\\.|[^"\\])*"|`[^`]*`)|\/\*.*?\*\/|(?:#|--(?=\s))[^\n]*|\s+/gs;

const fromHex = (hex = ''): string => Buffer.from(hex, 'hex').toString();

function definitionsIn(printed: string): ReadonlyMap<string, string> {
  const all = new Map<string, string>();
  for (const [kind, name, text] of rowsIn(printed, 'definition')) {
    const label = `${kind} ${fromHex(name)}`;
    // A procedure and a function can have the same name.
    const texts = [all.get(label) ?? '', fromHex(text).replace(COMMENTS_AND_SPACES, '$1')];
    all.set(label, texts.sort().join(''));
  }
  return all;
}

export const audit = (flavor: Flavor): Audit => ({
  measure: (source) =>
    measureWith(flavor, source, `case $version in *MariaDB*)\n${measureScript};;\n*)\n${snapshot}${measureLocked}esac`),
  definitionsIn,
  catalog: {
    running: inServer(flavor, CATALOG),
    replayed: onFiles(flavor, 'read', tables, temporaryAccount, ...CATALOG, "change_accounts ''; stop"),
  },
});

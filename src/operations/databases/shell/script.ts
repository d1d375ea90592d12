import certificate from './certificate.sh?raw' with { type: 'text' };
import credentials from './credentials.sh?raw' with { type: 'text' };
import entries from './entries.sh?raw' with { type: 'text' };
import flush from './flush.sh?raw' with { type: 'text' };
import java from './java.sh?raw' with { type: 'text' };
import locations from './locations.sh?raw' with { type: 'text' };
import watchdog from './watchdog.sh?raw' with { type: 'text' };

/** Shell code that defines `secret`, which reads a credential from the variable NAME or the file in NAME_FILE. */
export const CREDENTIALS: string = credentials;
/** Shell code that defines `first_certificate`. */
export const CERTIFICATE: string = certificate;
/** Shell code for Java servers. It defines the functions `find_java`, `argument`, `jar_version` and `accepts`. */
export const JAVA: string = java;
/** Shell code for backup scripts. It defines the functions `row`, `location` and `skip`. */
export const ROWS: string = locations;
/** Shell code that defines `flush` and `flushing`. */
export const FLUSH: string = flush;
/** Shell code for migrations. It defines `each_entry` and `flush`. */
export const ENTRIES: string = entries + flush;
/** Shell code that ends a backup before it harms its source. It defines `watch_process` and `watch_output`. */
export const WATCHDOG: string = watchdog;

/** How container runtimes report that an image lacks `sh`, or the `env` that a command starts with. */
export const NO_SHELL = /exec: "(sh|env)": executable file not found|executable file `(sh|env)` not found/;

/** Strips comments and indentation to keep a script short, because it is sent in the URL of an exec request. */
export const compact = (script: string): string => script.replace(/^[ \t]*((#|--) .*\n|\n)?/gm, '');

/** Makes any text one word of shell. */
export const singleQuoted = (text: string): string => `'${text.replaceAll("'", `'\\''`)}'`;

/** A line of shell that sets a variable to a text, such as a query. */
export const assign = (name: string, text: string): string => `${name}=${singleQuoted(text)}`;

export const assignAll = (texts: Readonly<Record<string, string>>): string =>
  Object.entries(texts)
    .map(([name, text]) => assign(name, text))
    .join('\n');

/**
 * Wraps a script so that killing it cannot harm the database.
 *
 * The runtime kills only the first process of an exec command, and PID 1 adopts that process's children. PID 1 may be
 * PostgreSQL, which starts crash recovery if any child dies from a signal or exits with a status above 1.
 *
 * So the process tree is `sh`, then a guard subshell, then the script's subshell. If `sh` is killed, PID 1 adopts only
 * the guard. The guard waits for the script, writes nothing, and exits with 0 or 1.
 *
 * Do not put `||` after either subshell, because that would disable `set -e` in the script.
 */
const supervised = (script: string): string => `(trap : HUP INT PIPE TERM; (\n${script}\n); [ $? = 0 ]); [ $? = 0 ]`;

/** Whether a command argument is a script that `shell` built. */
export const isScript = (word: string): boolean => word.startsWith(supervised('').split('\n')[0]!);

/** A command that runs shell scripts in order, with `args` as `$1` and so on. */
export const shell = (scripts: readonly string[], ...args: readonly string[]): readonly string[] => [
  ...['sh', '-c', supervised(compact(scripts.join('\n')))],
  ...(args.length === 0 ? [] : ['sh', ...args]),
];

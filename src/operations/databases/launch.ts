import type { Caveat } from '../base/caveat.ts';
import { commandLine, inlineScript, withoutComments } from '../base/facts/settings.ts';
import type { Container } from '../base/observed.ts';
import type { Database } from './database.ts';

const ENTRYPOINT = /^docker-entrypoint(\.sh)?$/;
const INTERPRETER = /^((ba|da|a|z|k)?sh|python\d?|env|tini|dumb-init|sleep|tail)$|\.(sh|py)$/;
/** What may precede the program in a shell command. */
const PREFIX = /^(?:(?:then|else|do|exec|env|-i|\w+=\S*|(?:gosu|su-exec) \S+)\s+)*/;
/** Shell commands whose effect on paths and settings cannot be read from the script. */
const INDIRECT = /^(source|\.|eval|cd|ln|mount|sed|envsubst)$|\.(sh|py)$/;
/**
 * Matches a variable that could expand to any options, as in `mongod $FLAGS`. A variable that is an option's value, as
 * in `mongod --port $PORT`, does not match.
 */
const VARIABLE_ARGUMENTS = /(?<!\s-\S+)\s+"?\$|\[@\]|\$@/;

const fileName = (word = ''): string => word.slice(word.lastIndexOf('/') + 1);
const programOf = (command: string): string => fileName(/^["']?([^\s"']*)/.exec(command)?.[1]);

/** The simple commands of a shell script, each starting with its program. */
const commandsOf = (script: string): readonly string[] =>
  withoutComments(script)
    .replace(/\s*\\\n\s*/g, ' ')
    .split(/[\n;&|]/)
    .map((command) => command.trim().replace(PREFIX, ''));

/** The commands of a shell script that start the server or the image's entrypoint. */
export const serverCommands = ({ server }: Database, script: string): readonly string[] =>
  commandsOf(script).filter((command) => server.test(programOf(command)) || ENTRYPOINT.test(programOf(command)));

/** Whether the image's own entrypoint starts the server, with no script before it. */
export function usesEntrypoint({ server }: Database, { command = [], args = [] }: Container): boolean {
  if (command.length > 0 && !ENTRYPOINT.test(fileName(command[0]))) return false;
  const first = fileName([...command.slice(1), ...args][0]);
  return server.test(first) || !INTERPRETER.test(first);
}

/** Whether `command` is the server itself, which bypasses the entrypoint. */
export const runsServerDirectly = ({ server }: Database, { command = [] }: Container): boolean =>
  server.test(fileName(command[0]));

/** The server's command line, without the other commands of an inline script. */
export function serverCommandLine(database: Database, container: Container): string {
  const commands = serverCommands(database, inlineScript(container) ?? '');
  return commands.length > 0 ? commands.join('\n') : commandLine(container);
}

/** A caveat if the container starts through a script whose effect is not plain from the manifest. */
export function scriptCaveat(database: Database, container: Container): Caveat | undefined {
  if (usesEntrypoint(database, container) || runsServerDirectly(database, container)) return undefined;
  const script = inlineScript(container) ?? '';
  const servers = serverCommands(database, script);
  const isPlain =
    servers.length > 0 &&
    commandsOf(script).every((command) =>
      servers.includes(command) ? !VARIABLE_ARGUMENTS.test(command) : !INDIRECT.test(programOf(command)),
    );
  return isPlain ? undefined : { kind: 'Script', name: container.name };
}

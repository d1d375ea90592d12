import type { Caveat } from '../base/caveat.ts';
import { commandLine, inlineScript, withoutComments } from '../base/facts/settings.ts';
import type { Container } from '../base/observed.ts';
import type { Database } from './database.ts';

const ENTRYPOINT = /^docker-entrypoint(\.sh)?$/;
const INTERPRETER = /^((ba|da|a|z|k)?sh|python\d?|env|tini|dumb-init|sleep|tail)$|\.(sh|py)$/;
/** Shell commands whose effect on paths and settings cannot be read from the script. */
const INDIRECT = /(^|[\s;&|(])((source|eval|cd|ln|mount|sed|envsubst) |\. +\S*\/)/;

const fileName = (word = ''): string => word.slice(word.lastIndexOf('/') + 1);

const wordsOf = (script: string): readonly string[] => script.split(/[\s;&|()"']+/).map(fileName);

const startsServer = ({ server }: Database, word: string): boolean => server.test(word) || ENTRYPOINT.test(word);

/** Whether a shell script or command line names the server or its entrypoint. */
export const mentionsServer = (database: Database, text: string): boolean =>
  wordsOf(text).some((word) => startsServer(database, word));

/** Whether the image's own entrypoint starts the server, with no script before it. */
export function usesEntrypoint({ server }: Database, { command = [], args = [] }: Container): boolean {
  if (command.length > 0 && !ENTRYPOINT.test(fileName(command[0]))) return false;
  const first = fileName([...command.slice(1), ...args][0]);
  return server.test(first) || !INTERPRETER.test(first);
}

/** Whether `command` is the server itself, which bypasses the entrypoint. */
export const runsServerDirectly = ({ server }: Database, { command = [] }: Container): boolean =>
  server.test(fileName(command[0]));

/** A caveat if the container starts through a script whose effect is not plain from the manifest. */
export function scriptCaveat(database: Database, container: Container): Caveat | undefined {
  if (usesEntrypoint(database, container) || runsServerDirectly(database, container)) return undefined;
  const line = withoutComments(commandLine(container));
  const callsScript = wordsOf(line).some((word) => /\.(sh|py)$/.test(word) && !startsServer(database, word));
  const isPlain =
    inlineScript(container) !== null && mentionsServer(database, line) && !callsScript && !INDIRECT.test(line);
  return isPlain ? undefined : { kind: 'Script', name: container.name };
}

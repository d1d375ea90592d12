// A workload from the user's own commands (docs/drill.md).
import { isRecord } from '../../base/json.ts';
import { OperationError } from '../../operations/base/context.ts';
import { clientScript, lineExchange, numbersIn, runClient } from './shared.ts';
import type { Workload } from './workload.ts';

type Command = readonly string[];

export interface WorkloadFile {
  readonly write: Command;
  readonly read?: Command;
  readonly prepare?: Command;
  readonly port?: number;
  readonly singleLeader?: boolean;
  readonly dataDirectory?: string;
}

const isCommand = (value: unknown): boolean =>
  Array.isArray(value) && value.length > 0 && value.every((word) => typeof word === 'string');
const COMMAND = ['a list of strings, such as [sh, -c, "…"]', isCommand] as const;

const FIELDS: Readonly<Record<keyof WorkloadFile, readonly [expected: string, isValid: (value: unknown) => boolean]>> =
  {
    write: COMMAND,
    read: COMMAND,
    prepare: COMMAND,
    port: ['a port number', (value) => Number.isInteger(value) && Number(value) > 0 && Number(value) < 65_536],
    singleLeader: ['true or false', (value) => typeof value === 'boolean'],
    dataDirectory: ['an absolute path', (value) => typeof value === 'string' && value.startsWith('/')],
  };

/** Validates the parsed content of a --workload file. Throws OperationError if it is invalid. */
export function readWorkloadFile(value: unknown, source: string): WorkloadFile {
  if (!isRecord(value) || value.write === undefined)
    throw new OperationError(`${source}: a workload must have a "write" command.`);
  for (const [name, given] of Object.entries(value)) {
    if (!Object.hasOwn(FIELDS, name))
      throw new OperationError(
        `${source}: unknown field "${name}"; valid fields are ${Object.keys(FIELDS).join(', ')}.`,
      );
    const [expected, isValid] = FIELDS[name as keyof WorkloadFile];
    if (!isValid(given)) throw new OperationError(`${source}: "${name}" must be ${expected}.`);
  }
  return value as unknown as WorkloadFile;
}

/**
 * Builds a workload from the user's file. Parts that the file omits come from the built-in workload. Throws
 * OperationError if a required part is omitted and there is no built-in workload.
 */
export function customWorkload(file: WorkloadFile, builtIn: Workload | undefined): Workload {
  const { read, prepare, port } = file;
  if (builtIn === undefined && (read === undefined || port === undefined))
    throw new OperationError(
      'this database has no built-in workload, so the workload file must set "read" and "port".',
    );
  return {
    singleLeader: file.singleLeader ?? builtIn?.singleLeader ?? false,
    writesPerSecond: builtIn?.writesPerSecond ?? 20,
    startMs: builtIn?.startMs ?? 5000,
    rules: builtIn?.rules ?? [],
    settings: builtIn?.settings ?? (async () => ({})),
    async prepare(session, member) {
      const found = await builtIn?.prepare(session, member);
      const login = { port: port ?? found?.port ?? 0, env: found?.env ?? {} };
      if (prepare !== undefined) await runClient(session, member, login, '"$@"', ...prepare);
      return login;
    },
    client: (endpoint) => ({
      kind: 'dialog',
      command: clientScript('"$@" 2>&1', endpoint, ...file.write),
      write: lineExchange,
    }),
    read:
      read === undefined && builtIn !== undefined
        ? builtIn.read
        : async (session, member, login) => numbersIn(await runClient(session, member, login, '"$@"', ...(read ?? []))),
  };
}

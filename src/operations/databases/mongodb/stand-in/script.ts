// Runs one of Perdure's mongosh scripts in this process.
import { once } from 'node:events';
import { MessageChannel, Worker } from 'node:worker_threads';
import type { StandInAccess } from '../../stand-in.ts';
import { document } from '../backup/bson.ts';
import { SCRIPTS, type ScriptName, withConnect } from '../scripts.ts';
import { Connection, type ServerError, type Variables } from './connection.ts';
import { type Json, toJson } from './extended-json.ts';
import { logIn } from './scram.ts';
import shell from './shell.js?raw' with { type: 'text' };

const EMITTED = 'perdure:';
const WORKER_HEAP_MB = 256;

type Calls = Readonly<Record<string, (...args: never[]) => Promise<unknown>>>;

/** What shell.js may call. Connections and cursors are known to it by their index. */
function callsFor(access: StandInAccess, env: Variables, printed: string[]): Calls {
  const connections: Connection[] = [];
  const cursors: AsyncGenerator<readonly Buffer[]>[] = [];
  return {
    open: async (address: string) => connections.push(await Connection.open(access, env, address)) - 1,
    logIn: (at: number, database: string, user: string, password: string) =>
      logIn(connections[at]!, database, user, password),
    run: async (at: number, database: string, command: Json) =>
      toJson(document(await connections[at]!.run(database, command))),
    cursor: async (at: number, database: string, command: Json) =>
      cursors.push(connections[at]!.batches(database, command)) - 1,
    async next(at: number, isRaw: boolean) {
      const { done, value } = await cursors[at]!.next();
      if (done) return null;
      return isRaw ? value : value.map((bytes) => toJson({ type: 0x03, bytes }));
    },
    print: async (line: string) => printed.push(`${line.slice(EMITTED.length)}\n`),
  };
}

/** Returns the lines that the script emits. */
export async function runScript(name: ScriptName, env: Variables, access: StandInAccess): Promise<string> {
  const printed: string[] = [];
  const calls = callsFor(access, env, printed);
  const { port1, port2 } = new MessageChannel();
  const answered = new Int32Array(new SharedArrayBuffer(4));
  const worker = new Worker(shell, {
    eval: true,
    env: {},
    execArgv: [],
    resourceLimits: { maxOldGenerationSizeMb: WORKER_HEAP_MB },
    workerData: { script: withConnect(SCRIPTS[name]), env, port: port2, answered },
    transferList: [port2],
  });
  worker.on('message', async (call: { readonly name: string; readonly args: never[] }) => {
    const outcome = await calls[call.name]!(...call.args).then(
      (result) => ({ result }),
      ({ message, code }: ServerError) => ({ error: { message, code } }),
    );
    port1.postMessage(outcome);
    Atomics.store(answered, 0, 1);
    Atomics.notify(answered, 0);
  });
  try {
    const [status] = await once(worker, 'exit', { signal: access.signal });
    if (status !== 0) throw new Error(`the script ${name} ended with status ${status}`);
    return printed.join('');
  } finally {
    port1.close();
    await worker.terminate();
  }
}

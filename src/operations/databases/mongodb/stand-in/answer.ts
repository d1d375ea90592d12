// Does the work of mongosh and mongodump for a container that has no room for them. The container's request names the
// task and has its variables. It never has code, because a container must not be able to run any in this process.
import { inChunks } from '../../records.ts';
import type { StandInAccess } from '../../stand-in.ts';
import { isScriptName } from '../scripts.ts';
import { archiveOf } from './archive.ts';
import { Connection, type Variables } from './connection.ts';
import { logIn } from './scram.ts';
import { runScript } from './script.ts';

const variablesIn = (request: string): Variables =>
  Object.fromEntries(request.split('\0').map((each) => /^([^=]*)=?(.*)$/s.exec(each)!.slice(1)));

async function connect(env: Variables, access: StandInAccess, logsIn: boolean): Promise<Connection> {
  const connection = await Connection.open(access, env, `127.0.0.1:${env.PERDURE_PORT}`);
  if (logsIn) await logIn(connection, 'admin', env.PERDURE_USERNAME ?? '', env.PERDURE_PASSWORD ?? '');
  return connection;
}

/** The counterpart of save.sh. */
async function* dump(env: Variables, access: StandInAccess): AsyncGenerator<Buffer> {
  const header = await runScript('header', env, access);
  const isStandalone = header.includes('perdure-mongodb||');
  yield Buffer.from(header.slice(header.indexOf('\n') + 1));
  yield* archiveOf(await connect(env, access, header.startsWith('login ')), !isStandalone);
  if (isStandalone && (await runScript('header', env, access)) !== header)
    throw new Error('the schema changed during the dump. Back up again after the schema change');
}

async function* oplog(env: Variables, access: StandInAccess): AsyncGenerator<Buffer> {
  const connection = await connect(env, access, env.verb === 'login');
  const filter = JSON.parse(env.PERDURE_REQUEST ?? '');
  for await (const batch of connection.batches('local', { find: 'oplog.rs', filter })) yield* batch;
}

export async function* answer(request: string, given: StandInAccess): AsyncGenerator<Buffer> {
  const env = variablesIn(request);
  const { task = '' } = env;
  const finished = new AbortController();
  const access = { ...given, signal: AbortSignal.any([given.signal, finished.signal]) };
  try {
    if (task === 'dump') yield* inChunks(dump(env, access));
    else if (task === 'oplog') yield* inChunks(oplog(env, access));
    else if (isScriptName(task)) yield Buffer.from(await runScript(task, env, access));
    else throw new Error('the container has too little free memory, and its request is not understood');
  } finally {
    finished.abort();
  }
}

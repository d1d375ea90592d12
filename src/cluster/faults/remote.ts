import { resolve } from 'node:path';
import { connect } from '../connect.ts';
import { DataDirectory } from '../data-directory.ts';
import type { Faults } from './fault.ts';
import { FAULTS_PATH } from './protocol.ts';

/**
 * Returns a fault injection client for the Perdure that runs in `dataDir`. Each method call opens its own connection,
 * so the client need not be closed.
 */
export function connectFaults(dataDir: string): Faults {
  const directory = new DataDirectory(resolve(dataDir));
  const post = async <T>(call: keyof Faults, fields: object = {}): Promise<T> => {
    if (directory.running() === null)
      throw new Error(`no cluster is running in ${directory.path}. Start one with "perdure up".`);
    const client = await connect(directory);
    return client.post<T>(FAULTS_PATH, { call, ...fields }).finally(() => client.close());
  };
  return {
    available: () => post('available'),
    inject: (fault) => post('inject', { fault }),
    heal: (id) => post('heal', { id }),
    healAll: () => post('healAll'),
    active: () => post('active'),
  };
}

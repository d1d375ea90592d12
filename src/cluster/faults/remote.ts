import { resolve } from 'node:path';
import { connect } from '../connect.ts';
import { DataDirectory } from '../data-directory.ts';
import type { Faults } from './fault.ts';
import { FAULTS_PATH } from './protocol.ts';

/** The faults of the Perdure that runs in a data directory. Each call makes its own connection, so there is nothing to close. */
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

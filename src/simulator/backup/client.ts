import type { Client, Target } from '../../client/client.ts';
import type { PodExec } from '../../client/exec.ts';
import { DATA_PROFILES } from '../../operations/databases/profile.ts';
import type { KubeObject } from '../../schema/object.ts';
import { SIMULATED_PROFILE } from './rows.ts';

const isProfiles = ({ resource }: Target): boolean => resource === DATA_PROFILES.resource;

/**
 * Returns the client that operations such as backup use in a simulated cluster. The client supports exec, and serves
 * the DataProfile "simulated" even if the DataProfile CRD is not installed.
 */
export function operationsClient(client: Client, containers: PodExec): Client & PodExec {
  return {
    get: (...args) => client.get(...args),
    createSub: (...args) => client.createSub(...args),
    update: (...args) => client.update(...args),
    patch: (...args) => client.patch(...args),
    delete: (...args) => client.delete(...args),
    watch: (...args) => client.watch(...args),
    exec: (...args) => containers.exec(...args),
    async list<T extends KubeObject>(...[target, options]: Parameters<Client['list']>) {
      if (!isProfiles(target)) return client.list<T>(target, options);
      const found = await client.list<T>(target, options).catch(() => ({ resourceVersion: '0', items: [] }));
      return { ...found, items: [...found.items, SIMULATED_PROFILE as T] };
    },
    async create<T extends KubeObject>(...[target, object, options]: Parameters<Client['create']>) {
      const isOwn = isProfiles(target) && (object as KubeObject).metadata.name === SIMULATED_PROFILE.metadata.name;
      return isOwn ? (object as T) : client.create<T>(target, object, options);
    },
  };
}

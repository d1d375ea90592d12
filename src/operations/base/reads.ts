// Reads that return their kind's type, and handlers for the API errors that a read expects.
import type { Client, ListOptions } from '../../client/client.ts';
import { PODS, SERVICES, STATEFUL_SETS } from '../../client/resources.ts';
import { isStatus, StatusError } from '../../schema/status.ts';
import type { Pod, Service, StatefulSet } from './observed.ts';

/** Whether an error is a 404. This checks the status code, because the 404 for an unknown kind has no `reason`. */
export const isMissing = (error: unknown): boolean => error instanceof StatusError && error.code === 404;

export const nullIfMissing = (error: unknown): null => {
  if (isMissing(error)) return null;
  throw error;
};

export function unlessForbidden(error: unknown): null {
  if (isStatus(error, 'Forbidden')) return null;
  throw error;
}

interface Kinds {
  readonly Pod: Pod;
  readonly Service: Service;
  readonly StatefulSet: StatefulSet;
}

const RESOURCES = { Pod: PODS, Service: SERVICES, StatefulSet: STATEFUL_SETS };

export const readOne = <K extends keyof Kinds>(
  client: Client,
  kind: K,
  namespace: string,
  name: string,
): Promise<Kinds[K]> => client.get({ ...RESOURCES[kind], namespace }, name) as Promise<Kinds[K]>;

export const readAll = async <K extends keyof Kinds>(
  client: Client,
  kind: K,
  namespace: string,
  options?: ListOptions,
): Promise<readonly Kinds[K][]> =>
  (await client.list({ ...RESOURCES[kind], namespace }, options)).items as unknown as readonly Kinds[K][];

import type { JsonRecord } from '../../base/json.ts';
import { badRequest } from '../../schema/status.ts';
import type { Fault, Faults } from './fault.ts';

/**
 * The non-resource URL at which the API server accepts calls of the `Faults` interface. Users other than administrators
 * need a ClusterRole that lets them post to this URL.
 */
export const FAULTS_PATH = '/perdure/faults';

/** Handles a POST to FAULTS_PATH. The body's `call` field names the `Faults` method to run. */
export async function callFaults(faults: Faults, { call, fault, id }: JsonRecord): Promise<unknown> {
  if (call === 'inject') return faults.inject(fault as Fault);
  if (call === 'heal') return faults.heal(String(id));
  if (call === 'available' || call === 'active' || call === 'healAll') return faults[call]();
  throw badRequest(`unknown call ${JSON.stringify(call)}. Use available, inject, heal, healAll or active.`);
}

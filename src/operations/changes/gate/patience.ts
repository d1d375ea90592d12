import { pause } from '../../base/context.ts';
import { allMembers } from '../../policy/sets.ts';
import type { Run } from '../change.ts';
import { whyNotBack } from './judge.ts';
import { look, type View } from './view.ts';

const RETRIES = 4;
const RETRY_MS = 1000;

const isHealthy = ({ snapshot }: View): boolean =>
  allMembers(snapshot).every((member) => whyNotBack(member, snapshot) === null);

/**
 * If a member is unhealthy, checks the database's health again, up to RETRIES times. Returns the latest view. Replicas
 * under load often lag for a moment, and that must not make a day-two change fail.
 */
export async function rereadIfUnhealthy(run: Run, first: View): Promise<View> {
  let view = first;
  for (let retries = 0; retries < RETRIES && !isHealthy(view); retries++) {
    await pause(run.context, RETRY_MS);
    view = await look(run);
  }
  return view;
}

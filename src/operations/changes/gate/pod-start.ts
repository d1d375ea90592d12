import { parseTime } from '../../../base/time.ts';
import { OperationError } from '../../base/context.ts';
import { conditionOf, containersOf, isReady, startFailureOf } from '../../base/facts/pod-facts.ts';
import type { Run } from '../change.ts';
import { waitUntil } from '../wait.ts';
import { podNamed } from './hold.ts';
import { UNSCHEDULABLE_MS } from './stuck.ts';
import { look, memberIn } from './view.ts';

const MAX_CRASHES = 4;

/** The member's new pod fits on no node, so it has not touched its volumes. */
export class Unschedulable extends OperationError {}

/** Null if the member's pod is in this state. @throws OperationError if it will not get there */
export async function whyPodIsNot(run: Run, name: string, state: 'running' | 'Ready'): Promise<string | null> {
  const advice = `See: perdure why pod/${name} -n ${run.options.namespace}`;
  const pod = await podNamed(run, name);
  if (pod === null) memberIn(await look(run, { query: false }), name);
  if (pod === null || pod.metadata.deletionTimestamp) return `${name} has not been recreated yet`;
  if (state === 'Ready' ? isReady(pod) : pod.status.phase === 'Running') return null;
  if (containersOf(pod).some(({ status }) => !status?.ready && (status?.restartCount ?? 0) >= MAX_CRASHES))
    throw new OperationError(`${name} keeps crashing. ${advice}`);
  const { status, message } = conditionOf(pod, 'PodScheduled') ?? {};
  const failure = startFailureOf(pod);
  if (status !== 'False') return failure ? `${name} is in ${failure}. ${advice}` : `${name} is starting`;
  const patienceMs = Math.min(UNSCHEDULABLE_MS, (run.options.timeoutMs ?? Number.POSITIVE_INFINITY) / 2);
  if (run.context.clock.now() - parseTime(pod.metadata.creationTimestamp) < patienceMs)
    return `${name} has no node yet: ${message}`;
  throw new Unschedulable(`${name} cannot be scheduled: ${message}`);
}

export const untilPodIs = (run: Run, name: string, state: 'running' | 'Ready'): Promise<void> =>
  waitUntil(run, `${name} is ${state}`, () => whyPodIsNot(run, name, state));

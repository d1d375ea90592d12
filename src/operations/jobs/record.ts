// The ConfigMap through which a Job reports to terminals and to its own later pods. The Job has the same name.
import type { Target } from '../../client/client.ts';
import { CONFIG_MAPS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import type { Completion, Context, Progress } from '../base/context.ts';
import { nullIfMissing } from '../base/reads.ts';
import type { ChangePlan } from '../changes/change.ts';

export interface JobPlace {
  readonly namespace: string;
  readonly name: string;
}

export interface JobState {
  /** The object that grants the Job its permissions. Deleting it deletes the Job's credentials and package too. */
  readonly grant: { readonly target: Target; readonly name: string };
  readonly workload: JobPlace;
  /** The plan of a change, as the user confirmed it. */
  readonly plan?: ChangePlan | undefined;
  /** The latest steps and warnings. `skipped` counts the earlier ones. */
  readonly log: readonly Progress[];
  readonly skipped: number;
  /** Every harm, with its place among all entries of the log. */
  readonly harms?: readonly { readonly index: number; readonly progress: Progress }[];
  readonly detail?: Progress | undefined;
  readonly completion?: Completion;
  readonly outcome?: { readonly at: string; readonly result?: object; readonly error?: string };
}

export interface JobRecord {
  readonly object: KubeObject;
  /** How many pods have begun the work. Only the latest may write. */
  readonly attempt: number;
  readonly state: JobState;
}

export const recordData = (attempt: number, state: JobState) => ({
  attempt: String(attempt),
  state: JSON.stringify(state),
});

export async function readRecord({ client }: Context, { namespace, name }: JobPlace): Promise<JobRecord | null> {
  const object = await client.get<KubeObject>({ ...CONFIG_MAPS, namespace }, name).catch(nullIfMissing);
  if (object === null) return null;
  const { attempt, state } = object.data as ReturnType<typeof recordData>;
  return { object, attempt: Number(attempt), state: JSON.parse(state) };
}

export const cancelCommand = ({ namespace, name }: JobPlace): string => `kubectl delete job ${name} -n ${namespace}`;

export const revoke = ({ client }: Context, { grant }: JobState): Promise<unknown> =>
  client.delete(grant.target, grant.name, { propagationPolicy: 'Background' }).catch(nullIfMissing);

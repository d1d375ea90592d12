// Decides which database server a workload runs, if its image does not tell. `backup` and `protect` both act on this.
import type { Context } from '../base/context.ts';
import type { SetDataFacts } from '../base/member-facts.ts';
import type { Recognition, StatefulSet } from '../base/observed.ts';
import type { DataProfile } from '../databases/profile.ts';
import { hasAnswer } from '../members/init-login.ts';
import { annotationAdvice, withProfile } from '../members/recognize.ts';
import { queryWorkload, recognizeWorkload } from './advice.ts';
import { type Workload, workloadOf } from './database.ts';
import { referenceTo } from './workload.ts';

interface Login {
  readonly data: SetDataFacts | undefined;
}

interface Server<T> {
  readonly recognized: Recognition | undefined;
  /** Set if the workload is that server alone, and it answers. Its `set` has the profile's annotation. */
  readonly found?: Workload & T;
  readonly whyNot?: string;
}

/** For a workload without a profile. Changes nothing. */
export async function identifyServer<T extends Login>(
  context: Context,
  set: StatefulSet,
  logIn: (set: StatefulSet, profile: DataProfile) => Promise<T>,
): Promise<Server<T>> {
  const recognized = await recognizeWorkload(context, set);
  if (recognized === undefined || recognized.others.length > 0) return { recognized };
  const workload = await workloadOf(context, withProfile(set, recognized.profile));
  const login = await logIn(workload.set, workload.profile!);
  const refusal = login.data?.members[0]?.silent ?? 'no member answered';
  if (hasAnswer(login.data)) return { recognized, found: { ...workload, ...login } };
  return { recognized, whyNot: `the login failed: ${refusal}` };
}

/** The workload as a backup takes it: with the profile of the server that runs in it, if one is identified. */
export async function withServer(context: Context, workload: Workload): Promise<Workload> {
  if (workload.profile !== undefined) return workload;
  const { recognized, found, whyNot } = await identifyServer(context, workload.set, async (set, profile) => ({
    data: await queryWorkload(context, set, profile),
  }));
  if (recognized === undefined) return workload;
  const subject = referenceTo(workload.set);
  if (found !== undefined) {
    context.note(`${subject} runs ${recognized.database}, so profile ${recognized.profile} backs it up`);
    return { set: found.set, profile: found.profile, history: found.history };
  }
  const advice = `${annotationAdvice(recognized)}${whyNot === undefined ? '' : `, but ${whyNot}`}`;
  context.warn('next-step', `${subject} has no profile, so its volumes are copied; ${advice}`);
  return workload;
}

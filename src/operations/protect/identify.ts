// Finds the profile and the login of a workload, where its image and its container do not give them.

import { controllerOf } from '../../client/meta.ts';
import type { Context } from '../base/context.ts';
import type { StatefulSet } from '../base/observed.ts';
import { type DataProfile, PROFILE_ANNOTATION } from '../databases/profile.ts';
import { findInitLogin, hasAnswer, type LoginSecret } from '../members/init-login.ts';
import { withProfile } from '../members/recognize.ts';
import { recognizeWorkload } from '../workload/advice.ts';
import { workloadOf } from '../workload/database.ts';
import { backsUp } from '../workload/schedules.ts';
import { isDeployment, resourceOf } from '../workload/workload.ts';
import type { Order, ProtectOptions } from './options.ts';
import type { ProtectFacts } from './plan.ts';

export type Query = (set: StatefulSet, profile: DataProfile, secret?: LoginSecret) => Promise<ProtectFacts['data']>;
type Identity = Pick<ProtectFacts, 'set' | 'profile' | 'data' | 'login' | 'recognized' | 'whyNotAnnotated'>;
type Known = Pick<ProtectFacts, 'set' | 'profile' | 'schedules'>;

export async function annotate(
  { client }: Context,
  options: ProtectOptions,
  profile: string | null,
  dryRun = false,
): Promise<void> {
  const { namespace, name } = options;
  const patch = { metadata: { annotations: { [PROFILE_ANNOTATION]: profile } } };
  await client.patch({ ...resourceOf(options), namespace }, name, 'merge', patch, undefined, {
    fieldManager: 'perdure-protect',
    dryRun,
  });
}

/** Why the annotation is left to the user, although the database is known. */
function whyLeftToUser(options: Order, { set, schedules }: Known): string | undefined {
  if (options.annotate === false) return 'it belongs in your own manifest';
  if (controllerOf(set)) return 'another operator controls the workload';
  // The schedule of an application may include this workload.
  const schedule = schedules.find(
    (each) => backsUp(each, set) || each.spec.target?.helmRelease || each.spec.target?.selector,
  );
  const name = options.saved?.name ?? schedule?.metadata.name;
  return name && `it could change what BackupSchedule ${name} saves`;
}

async function logIn(context: Context, set: StatefulSet, profile: DataProfile, query: Query): Promise<Identity> {
  context.report({ kind: 'step', step: 'login', description: `log in with profile ${profile.name}` });
  const data = await query(set, profile);
  // A Deployment has no DataPolicy that could name the Secret.
  if (isDeployment(set)) return { set, profile, data };
  const found = await findInitLogin(context.client, set, data, (secret) => query(set, profile, secret));
  return { set, profile, data: found?.data ?? data, login: found?.secret };
}

/** Changes nothing. If the workload is to be annotated, the returned `set` has the annotation. */
export async function identify(context: Context, options: Order, known: Known, query: Query): Promise<Identity> {
  const { set, profile } = known;
  if (profile !== undefined) return logIn(context, set, profile, query);
  const recognized = await recognizeWorkload(context, set);
  const unknown = { set, profile, data: undefined, recognized };
  if (recognized === undefined || recognized.others.length > 0) return unknown;
  const whyNotAnnotated =
    whyLeftToUser(options, known) ??
    (await annotate(context, options, recognized.profile, true).then(
      () => undefined,
      ({ message }: Error) => message,
    ));
  if (whyNotAnnotated !== undefined) return { ...unknown, whyNotAnnotated };
  const annotated = await workloadOf(context, withProfile(set, recognized.profile));
  const found = await logIn(context, annotated.set, annotated.profile!, query);
  const why = found.data?.members[0]?.silent ?? 'no member answered';
  return hasAnswer(found.data) ? { ...found, recognized } : { ...unknown, whyNotAnnotated: `the login failed: ${why}` };
}

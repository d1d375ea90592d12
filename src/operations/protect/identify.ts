// Finds the profile and the login of a workload, where its image and its container do not give them.

import { controllerOf } from '../../client/meta.ts';
import type { Context } from '../base/context.ts';
import type { StatefulSet } from '../base/observed.ts';
import { type DataProfile, PROFILE_ANNOTATION } from '../databases/profile.ts';
import { findInitLogin, type LoginSecret } from '../members/init-login.ts';
import { identifyServer } from '../workload/identify.ts';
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
  // A profile has rules for copies of the volumes. The schedule of an application may include this workload.
  const schedule = schedules.find(
    (each) =>
      each.spec.backup?.volumes === 'only' &&
      (backsUp(each, set) || each.spec.target?.helmRelease || each.spec.target?.selector),
  );
  const name = options.saved?.spec.backup.volumes === 'only' ? options.saved.name : schedule?.metadata.name;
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
  const { recognized, found, whyNot } = await identifyServer(context, set, (annotated, own) =>
    logIn(context, annotated, own, query),
  );
  const unknown = { set, profile, data: undefined, recognized };
  if (found === undefined) return { ...unknown, whyNotAnnotated: whyNot };
  const whyNotAnnotated =
    whyLeftToUser(options, known) ??
    (await annotate(context, options, recognized!.profile, true).then(
      () => undefined,
      ({ message }: Error) => message,
    ));
  return whyNotAnnotated === undefined ? { ...found, recognized } : { ...unknown, whyNotAnnotated };
}

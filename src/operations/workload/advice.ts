// A backup never changes its login by what it finds in a pod, because a restore takes the login from the saved
// DataPolicy. It names the setting instead.
import { type Context, OperationError } from '../base/context.ts';
import type { SetDataFacts } from '../base/member-facts.ts';
import type { Recognition, StatefulSet } from '../base/observed.ts';
import { signatureOf } from '../databases/signatures.ts';
import { type DataProfile, queryDatabase } from '../members/index.ts';
import { findInitLogin, initSecretsOf, type LoginSecret, loginAdvice } from '../members/init-login.ts';
import { recognize } from '../members/recognize.ts';
import { databaseAccess } from './cluster-access.ts';
import type { Workload } from './database.ts';
import { podsIn } from './pods/claims.ts';
import { isDeployment, runningPods } from './workload.ts';

export const recognizeWorkload = async (context: Context, set: StatefulSet): Promise<Recognition | undefined> =>
  recognize(context, set, runningPods(set, await podsIn(context, set.metadata.namespace ?? '')));

export async function queryWorkload(
  context: Context,
  set: StatefulSet,
  profile: DataProfile,
  secret?: LoginSecret,
): Promise<SetDataFacts> {
  const used = secret === undefined ? profile : { ...profile, connection: { ...profile.connection, secret } };
  return queryDatabase(await databaseAccess(context, set, used), () => context.clock.now());
}

/** Rethrows the error of a backup. If it is a rejected login, adds the password that works. */
export async function adviseLogin(context: Context, { set, profile }: Workload, error: Error): Promise<never> {
  const isRejection = signatureOf(profile?.name)?.login?.rejection.test(error.message);
  if (!profile || !isRejection || isDeployment(set) || initSecretsOf(set).length === 0) throw error;
  const query = (secret?: LoginSecret) => queryWorkload(context, set, profile, secret);
  const found = await findInitLogin(context.client, set, await query(), query);
  if (found === undefined) throw error;
  throw new OperationError(
    `${error.message}\n${loginAdvice(found.secret)}. If it has no DataPolicy, "perdure protect" creates that one`,
    { cause: error },
  );
}

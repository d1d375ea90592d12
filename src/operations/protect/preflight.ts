// What must hold before `protect` creates anything.

import { SECRETS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import { parseKeys } from '../backup/age/keys.ts';
import { whyNoStore } from '../backup/claim-store/store-job.ts';
import type { BackupSchedule } from '../base/backup-schedule.ts';
import { type Context, OperationError } from '../base/context.ts';
import type { StatefulSet } from '../base/observed.ts';
import { isMissing, unlessForbidden } from '../base/reads.ts';
import type { Reason } from '../base/reason.ts';
import { accessBinding } from '../operator/install/access.ts';
import { readInstallation } from '../operator/install/installation.ts';
import { type OperatorStatus, statusOf } from '../operator/install/status.ts';
import { readCa } from '../schedules/store-entries.ts';
import { podsIn } from '../workload/pods/claims.ts';
import type { KeyPlan, ProtectOptions } from './options.ts';
import { readExisting } from './read.ts';
import { gap } from './reasons.ts';

/** Why no operator would act on objects in this namespace. Null if an operator serves the namespace. */
function whyUnserved(status: OperatorStatus, namespace: string): string | null {
  if (status.installedBy === 'built-in') return null;
  if (status.installedBy === 'none') return 'the operator is not installed. Run "perdure operator install"';
  // Ignore problems of individual operator replicas, because one working replica is enough. Also ignore reasons that
  // end in "Unknown": a user who is limited to one namespace may just lack permission to make those checks.
  const problem = status.problems.find(({ reason }) => !/^Operator(RollingOut|PodStuck)$|Unknown$/.test(reason));
  if (problem !== undefined) return `the operator does not work: ${problem.message}. Run "perdure operator status"`;
  if (status.excludedNamespaces?.includes(namespace))
    return `the operator does not serve namespace ${namespace}. Remove it from the operator's value excludedNamespaces`;
  const served = status.namespaces;
  return status.addsNamespaces || served === undefined || served.includes(namespace)
    ? null
    : `the operator does not serve namespace ${namespace}. Add it to the operator's value namespaces`;
}

interface OperatorCheck {
  readonly gaps: readonly Reason[];
  /** The RoleBinding that lets the operator into the namespace, unless another binding does. */
  readonly access: readonly KubeObject[];
}

async function accessFor(
  context: Context,
  { addsNamespaces, namespaces, namespace: home }: OperatorStatus,
  { namespace, name }: ProtectOptions,
): Promise<readonly KubeObject[]> {
  if (!addsNamespaces || home === undefined) return [];
  const own = accessBinding(home, namespace, name);
  const isServedByAnother = namespaces?.includes(namespace) && (await readExisting(context, own)) === null;
  return isServedByAnother ? [] : [own];
}

/**
 * Checks that an operator serves the namespace, or can be let into it. In a dry run, a missing operator is reported as
 * a gap instead of an error.
 * @throws OperationError if no operator can serve the namespace
 */
export async function checkOperator(context: Context, options: ProtectOptions): Promise<OperatorCheck> {
  const status = await readInstallation(context.client)
    .then((installation) => statusOf(context, installation))
    .catch(unlessForbidden);
  if (status === null)
    return { gaps: [gap.NotChecked({ what: "the operator's status, which you may not read" })], access: [] };
  const why = whyUnserved(status, options.namespace);
  if (why === null) return { gaps: [], access: await accessFor(context, status, options) };
  if (!options.dryRun) throw new OperationError(why);
  return { gaps: [gap.NoOperator({ why })], access: [] };
}

function checkKey(secret: KubeObject, { encryptionKey, test }: BackupSchedule['spec']): void {
  const entry = encryptionKey?.key ?? 'key';
  const source = `Secret ${secret.metadata.name}`;
  if (!secret.data?.[entry]) throw new OperationError(`${source} has no entry "${entry}"`);
  const { identities } = parseKeys(Buffer.from(secret.data[entry], 'base64').toString(), source);
  if (test !== undefined && identities.length === 0)
    throw new OperationError(`${source} has only public keys, and the restore test needs the secret key`);
}

async function checkSecrets(
  { client }: Context,
  { metadata, spec }: BackupSchedule,
  toCreate?: string,
): Promise<readonly Reason[]> {
  const { namespace = '' } = metadata;
  const unchecked: Reason[] = [];
  for (const name of new Set([spec.credentialsSecret, spec.encryptionKey?.secret])) {
    if (name === undefined || name === toCreate) continue;
    const secret = await client.get<KubeObject>({ ...SECRETS, namespace }, name).catch((error: unknown) => {
      if (isMissing(error)) throw new OperationError(`Secret ${name} not found in namespace ${namespace}`);
      return unlessForbidden(error);
    });
    if (secret === null) unchecked.push(gap.NotChecked({ what: `Secret ${name}, which you may not read` }));
    else if (name === spec.encryptionKey?.secret) checkKey(secret, spec);
  }
  return unchecked;
}

/**
 * Checks the Secrets, the store claim and the CA that a schedule's Jobs will use. Returns the checks that could not
 * be made.
 * @throws OperationError if a check fails
 */
export async function checkJobs(
  context: Context,
  set: StatefulSet,
  schedule: BackupSchedule,
  key?: KeyPlan,
): Promise<readonly Reason[]> {
  const { storeClaim, storeCA } = schedule.spec;
  const unchecked = await checkSecrets(context, schedule, key?.createsSecret ? key.secret : undefined);
  const why = storeClaim && whyNoStore(storeClaim, await podsIn(context, set.metadata.namespace ?? ''), [set]);
  if (why) throw new OperationError(why);
  const ca = storeCA && (await readCa(context, set.metadata.namespace ?? '', storeCA).catch(unlessForbidden));
  return ca === null ? [...unchecked, gap.NotChecked({ what: "the store's CA, which you may not read" })] : unchecked;
}

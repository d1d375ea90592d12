// What a Job takes from objects in the cluster: a schedule's access to its store, and a workload's way onto the nodes.

import { DEPLOYMENTS, SECRETS, SERVICE_ACCOUNTS, STATEFUL_SETS } from '../../client/resources.ts';
import type { KubeObject, ResourceId } from '../../schema/object.ts';
import { CLOUD_VARIABLES } from '../backup/stores/clouds.ts';
import { caVariableOf, FILE_VARIABLES, pick, type Variables } from '../backup/stores/job-settings.ts';
import type { StoreAccess } from '../backup/stores/job-variables.ts';
import { BACKUP_SCHEDULES, type BackupSchedule, type ScheduleSpec } from '../base/backup-schedule.ts';
import { type Context, OperationError } from '../base/context.ts';
import { nullIfMissing, unlessForbidden } from '../base/reads.ts';
import { listed } from '../base/text.ts';
import { readCa, readEntries } from '../schedules/store-entries.ts';
import type { JobPlace } from './record.ts';

/**
 * The Job may have far more permissions than the schedule's author. So it takes no image from there, and no variable
 * that runs a program or names a file, such as NODE_OPTIONS or RESTIC_PASSWORD_COMMAND.
 */
const STORE_VARIABLE =
  /^(AWS_DEFAULT_REGION|AZURE_(ACCOUNT_\w+|ENDPOINT_SUFFIX)|GOOGLE_PROJECT_ID|(B2|OS|ST)_\w+|RESTIC_(PASSWORD|COMPRESSION|PACK_SIZE|KEY_HINT|(REST|AWS)_\w+)|PERDURE_AWS_SESSION_SECONDS)$/;

const isForStore = (name: string): boolean =>
  STORE_VARIABLE.test(name) ||
  Object.values(CLOUD_VARIABLES).some(({ settings, credentials }) => [...settings, ...credentials].includes(name));

export interface ScheduleAccess extends StoreAccess {
  readonly spec: ScheduleSpec;
  readonly account: KubeObject;
  readonly labels: Variables;
}

/** @throws OperationError if the schedule, or an object that it names, is missing */
export async function scheduleAccess(context: Context, { namespace, name }: JobPlace): Promise<ScheduleAccess> {
  const { client } = context;
  const schedule = await client.get<BackupSchedule>({ ...BACKUP_SCHEDULES, namespace }, name).catch(nullIfMissing);
  if (schedule === null) throw new OperationError(`BackupSchedule ${name} not found in namespace ${namespace}`);
  return { ...(await accessOf(context, schedule)), spec: schedule.spec };
}

/** How the Jobs of a BackupSchedule or Standby reach their store. @throws OperationError if an object is missing */
export async function accessOf(
  context: Context,
  { kind, metadata, spec }: KubeObject & { readonly spec: Omit<ScheduleSpec, 'backup'> },
): Promise<Omit<ScheduleAccess, 'spec'>> {
  const { client } = context;
  const { namespace = '', name } = metadata;
  const { store, storeCA, credentialsSecret, credentialFiles = [], serviceAccountName } = spec;
  const entries = credentialsSecret === undefined ? {} : await readEntries(context, namespace, credentialsSecret);
  const all = { ...entries, ...spec.storeSettings };
  const files = credentialFiles.filter((each) => FILE_VARIABLES.has(each));
  const others = Object.keys(all).filter((each) => !isForStore(each) && !files.includes(each));
  if (others.length > 0) context.warn('fallback', `the Job does not get ${listed(others)} of ${kind} ${name}`);
  return {
    labels: pick(spec.podLabels ?? {}, ['azure.workload.identity/use']),
    account: await client.get<KubeObject>({ ...SERVICE_ACCOUNTS, namespace }, serviceAccountName),
    variables: { PERDURE_MOVER_SERVICE_ACCOUNT: serviceAccountName, ...pick(all, Object.keys(all).filter(isForStore)) },
    files: {
      ...pick(entries, files),
      ...(storeCA && { [caVariableOf(store)]: await readCa(context, namespace, storeCA) }),
    },
  };
}

const readable = (
  { client }: Context,
  resource: ResourceId,
  { namespace, name }: JobPlace,
): Promise<KubeObject | null> =>
  client
    .get<KubeObject>({ ...resource, namespace }, name)
    .catch(nullIfMissing)
    .catch(unlessForbidden);

type Pulling = { readonly imagePullSecrets?: unknown } | KubeObject | null | undefined;

const pullSecretsOf = (holder: Pulling): readonly string[] =>
  ((holder?.imagePullSecrets ?? []) as readonly { name: string }[]).map(({ name }) => name);

/** The tolerations and the names of the pull Secrets that a workload's pods have. It may not exist yet. */
export async function placementOf(context: Context, workload: JobPlace, schedule: ScheduleAccess | undefined) {
  const found =
    workload.name === ''
      ? null
      : ((await readable(context, STATEFUL_SETS, workload)) ?? (await readable(context, DEPLOYMENTS, workload)));
  const pod = found?.spec.template.spec;
  const account = await readable(context, SERVICE_ACCOUNTS, {
    ...workload,
    name: pod?.serviceAccountName ?? 'default',
  });
  const tolerations: readonly { readonly key?: string }[] = pod?.tolerations ?? [];
  return {
    // The Job must leave a node that is in trouble, even if the members stay.
    tolerations: tolerations.filter(({ key }) => !key?.startsWith('node.kubernetes.io/')),
    pullSecrets: [
      ...new Set([
        ...[pod, account, schedule?.account].flatMap(pullSecretsOf),
        ...(schedule?.spec.imagePullSecrets ?? []),
      ]),
    ],
  };
}

/** Copies of pull Secrets for a Job in another namespace, with names that begin with `to.name`. */
export async function pullSecretCopies(
  context: Context,
  namespace: string,
  names: readonly string[],
  to: JobPlace,
): Promise<readonly KubeObject[]> {
  const secrets = await Promise.all(names.map((name) => readable(context, SECRETS, { namespace, name })));
  return secrets.flatMap((secret, index) =>
    secret === null
      ? []
      : {
          apiVersion: 'v1',
          kind: 'Secret',
          metadata: { ...to, name: `${to.name}-pull-${index}` },
          type: secret.type,
          data: secret.data,
        },
  );
}

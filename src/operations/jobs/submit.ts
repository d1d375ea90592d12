import { nameSuffix } from '../../base/random.ts';
import { NAMESPACES, SERVICE_ACCOUNTS } from '../../client/resources.ts';
import { targetOf } from '../../client/target-of.ts';
import type { KubeObject } from '../../schema/object.ts';
import { isStatus } from '../../schema/status.ts';
import { isRestic } from '../backup/stores/job-settings.ts';
import { type Context, OperationError } from '../base/context.ts';
import { IMAGES } from '../base/images.ts';
import { nullIfMissing } from '../base/reads.ts';
import { AGENT_IMAGE } from '../movers/mover.ts';
import { packageObjects } from '../operator/install/package-objects.ts';
import { binding, role, serviceAccount } from '../operator/install/rbac.ts';
import { nameOf } from '../workload/objects.ts';
import { firstAdmitted } from '../workload/pods/admit.ts';
import { administratorsAccount, JOBS_NAMESPACE } from './account.ts';
import { placementOf, pullSecretCopies, type ScheduleAccess, scheduleAccess } from './borrowed.ts';
import { remove } from './follow.ts';
import { jobOf, jobPods } from './objects.ts';
import { type JobPlace, type JobState, recordData } from './record.ts';
import { type JobRequest, storeOf } from './request.ts';
import { rulesIn } from './rights.ts';

const CLOUD_ANNOTATION = /^(eks\.amazonaws\.com|azure\.workload\.identity|iam\.gke\.io)\//;

/** Returns the ServiceAccount in the Job's namespace that has a schedule's identity. It outlives the Job. */
async function provideAccount({ client }: Context, namespace: string, { account }: ScheduleAccess): Promise<string> {
  const { namespace: home = '', name = '' } = account.metadata;
  if (home === namespace) return name;
  if (namespace !== JOBS_NAMESPACE)
    throw new OperationError(`a Job in namespace ${namespace} cannot use a schedule of namespace ${home}`);
  const annotations = Object.fromEntries(
    Object.entries(account.metadata.annotations ?? {}).filter(([key]) => CLOUD_ANNOTATION.test(key)),
  );
  const metadata = { ...administratorsAccount(home, name), annotations };
  const accounts = { ...SERVICE_ACCOUNTS, namespace };
  const live = await client.get<KubeObject>(accounts, metadata.name).catch(nullIfMissing);
  if (live === null) await client.create(accounts, { apiVersion: 'v1', kind: 'ServiceAccount', metadata });
  else await client.update(accounts, { ...live, metadata: { ...live.metadata, annotations } });
  return metadata.name;
}

/** An image that the user chose for the Job is expected to have restic, unless they name one for that too. */
const resticImageFor = (request: JobRequest, chosen: string | undefined): string | undefined =>
  isRestic(storeOf(request) ?? '') ? (chosen ?? (request.options.moverImage ? undefined : IMAGES.restic)) : undefined;

/** The first object owns the rest. */
async function grantsFor(
  context: Context,
  namespace: string,
  account: string,
  runsAs: string,
): Promise<readonly KubeObject[]> {
  const subject = serviceAccount(namespace, runsAs);
  if (namespace === JOBS_NAMESPACE)
    return [{ ...binding(role('cluster-admin', []), subject), metadata: { name: account } }];
  const own = role(account, await rulesIn(context, namespace), namespace);
  return [own, binding(own, subject)];
}

/** What a Job needs from the user's host. */
export interface JobInputs {
  /** A tar archive of Perdure's package. */
  readonly archive: Buffer;
  readonly variables: Readonly<Record<string, string>>;
  /** The contents of files below `JOB_FILES`, by name. */
  readonly files: Readonly<Record<string, string>>;
  /** The contents of the store's files, by the variable that must name each. */
  readonly storeFiles?: Readonly<Record<string, string>>;
  readonly resticImage?: string | undefined;
}

export async function submit(
  context: Context,
  place: JobPlace,
  request: JobRequest,
  known: Pick<JobState, 'workload' | 'plan'>,
  { archive, files, ...inputs }: JobInputs,
): Promise<void> {
  const { client, random } = context;
  const { namespace, name } = place;
  const account = `${name}-${nameSuffix(random, 5)}`;
  const create = (object: KubeObject, owner?: KubeObject): Promise<KubeObject> => {
    const ownerReferences = owner && [
      { apiVersion: owner.apiVersion, kind: owner.kind, name: owner.metadata.name, uid: owner.metadata.uid },
    ];
    return client.create<KubeObject>(targetOf(object)!, {
      ...object,
      metadata: { ...object.metadata, ownerReferences },
    });
  };
  const { credentialsFrom } = request.options;
  const schedule =
    credentialsFrom === undefined
      ? undefined
      : await scheduleAccess(context, { namespace: request.namespace, name: credentialsFrom });
  const [variables, storeFiles = {}] = schedule
    ? [schedule.variables, schedule.files]
    : [inputs.variables, inputs.storeFiles];
  const metadata = { namespace, name: account };
  const { tolerations, pullSecrets } = await placementOf(context, known.workload, schedule);
  const { namespace: home } = known.workload;
  const copies = home === namespace ? undefined : await pullSecretCopies(context, home, pullSecrets, metadata);
  if (namespace === JOBS_NAMESPACE)
    await client
      .create(NAMESPACES, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } })
      .catch((error: unknown) => isStatus(error, 'AlreadyExists') || Promise.reject(error));
  const runsAs = schedule ? await provideAccount(context, namespace, schedule) : account;
  const [grant, ...bindings] = await grantsFor(context, namespace, account, runsAs);
  // The name after the end of the archive gives each Job its own ConfigMaps, which are deleted with its grant.
  const { reference, objects } = packageObjects(namespace, Buffer.concat([archive, Buffer.from(`\0${account}`)]));
  const state = { ...known, grant: { target: targetOf(grant!)!, name: account }, log: [], skipped: 0 };
  const record = await create({ apiVersion: 'v1', kind: 'ConfigMap', metadata: place, data: recordData(0, state) });
  const stringData = { ...variables, ...storeFiles, ...files, request: JSON.stringify(request) };
  const image = request.options.moverImage ?? AGENT_IMAGE;
  const pods = jobPods({
    ...place,
    account,
    image,
    packageReference: reference,
    runsAs,
    tolerations,
    variables: Object.keys(variables).filter((key) => !(key in storeFiles)),
    fileVariables: Object.keys(storeFiles),
    pullSecrets: copies?.map(nameOf) ?? pullSecrets,
    labels: schedule?.labels,
    resticImage: resticImageFor(request, inputs.resticImage),
  });
  const prepare = async (): Promise<KubeObject> => {
    const owner = await create(grant!);
    for (const object of [
      ...bindings,
      ...(schedule ? [] : [{ apiVersion: 'v1', kind: 'ServiceAccount', metadata }]),
      ...(copies ?? []),
      { apiVersion: 'v1', kind: 'Secret', metadata, stringData },
      ...objects.filter(({ kind }) => kind === 'ConfigMap'),
    ])
      await create(object, owner);
    context.signal.throwIfAborted();
    return firstAdmitted(context, namespace, pods);
  };
  await prepare()
    .then((pod) => create({ ...jobOf(pod), metadata: place }, record))
    .catch(async (error: unknown) => {
      await remove(context, place, { object: record, state, attempt: 0 }).catch(() => {});
      throw error;
    });
}

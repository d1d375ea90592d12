import { nameSuffix } from '../../base/random.ts';
import { NAMESPACES, SUBJECT_ACCESS_REVIEWS } from '../../client/resources.ts';
import { targetOf } from '../../client/target-of.ts';
import type { KubeObject } from '../../schema/object.ts';
import { isStatus } from '../../schema/status.ts';
import type { Context } from '../base/context.ts';
import { AGENT_IMAGE } from '../movers/mover.ts';
import { packageObjects } from '../operator/install/package-objects.ts';
import { binding, role, serviceAccount } from '../operator/install/rbac.ts';
import { deniedAmong } from '../workload/permissions.ts';
import { firstAdmitted } from '../workload/pods/admit.ts';
import { remove } from './follow.ts';
import { jobOf, jobPods } from './objects.ts';
import { type JobPlace, type JobState, recordData } from './record.ts';
import type { JobRequest } from './request.ts';

/** A cluster administrator's Job runs here. Beside the workload, anyone who may create pods could use its permissions. */
export const JOBS_NAMESPACE = 'perdure-jobs';
const EVERYTHING = { verb: '*', group: '*', version: '*', resource: '*' };

export const mayDoEverything = async (context: Context, namespace?: string): Promise<boolean> =>
  (await deniedAmong(context, [{ ...EVERYTHING, ...(namespace && { namespace }) }])) === undefined;

/** The user's own permissions in a namespace. */
async function rulesIn(context: Context, namespace: string): Promise<readonly object[]> {
  if (await mayDoEverything(context, namespace)) return [{ apiGroups: ['*'], resources: ['*'], verbs: ['*'] }];
  const review = { apiVersion: 'authorization.k8s.io/v1', kind: 'SelfSubjectRulesReview', spec: { namespace } };
  const reviews = { ...SUBJECT_ACCESS_REVIEWS, resource: 'selfsubjectrulesreviews' };
  return (await context.client.create<KubeObject>(reviews, review)).status.resourceRules;
}

/** The first object owns the rest. */
async function grantsFor(context: Context, namespace: string, account: string): Promise<readonly KubeObject[]> {
  const subject = serviceAccount(namespace, account);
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
}

export async function submit(
  context: Context,
  place: JobPlace,
  request: JobRequest,
  known: Pick<JobState, 'workload' | 'plan'>,
  { archive, variables, files }: JobInputs,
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
  if (namespace === JOBS_NAMESPACE)
    await client
      .create(NAMESPACES, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } })
      .catch((error: unknown) => isStatus(error, 'AlreadyExists') || Promise.reject(error));
  const [grant, ...bindings] = await grantsFor(context, namespace, account);
  // The name after the end of the archive gives each Job its own ConfigMaps, which are deleted with its grant.
  const { reference, objects } = packageObjects(namespace, Buffer.concat([archive, Buffer.from(`\0${account}`)]));
  const state = { ...known, grant: { target: targetOf(grant!)!, name: account }, log: [], skipped: 0 };
  const record = await create({ apiVersion: 'v1', kind: 'ConfigMap', metadata: place, data: recordData(0, state) });
  const metadata = { namespace, name: account };
  const stringData = { ...variables, ...files, request: JSON.stringify(request) };
  const image = request.options.moverImage ?? AGENT_IMAGE;
  const pods = jobPods({ ...place, account, image, packageReference: reference, variables: Object.keys(variables) });
  const prepare = async (): Promise<KubeObject> => {
    const owner = await create(grant!);
    for (const object of [
      ...bindings,
      { apiVersion: 'v1', kind: 'ServiceAccount', metadata },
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

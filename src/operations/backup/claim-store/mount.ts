import { nameSuffix } from '../../../base/random.ts';
import { DEPLOYMENTS, JOBS, PODS, STATEFUL_SETS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { type Context, OperationError } from '../../base/context.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { deleteObject } from '../../custody/effects.ts';
import { justCreated } from '../../custody/permits.ts';
import { quotasIn } from '../../custody/quota.ts';
import { VOLUME_SET_LABEL } from '../../custody/volume-sets/set.ts';
import { type MoverOptions, PENDING_MS } from '../../movers/mover.ts';
import { firstAdmitted, onceQuotaAllows } from '../../workload/pods/admit.ts';
import { claimIn, podsIn } from '../../workload/pods/claims.ts';
import { type Found, labelOfUsers } from '../../workload/pods/selinux.ts';
import { leavingRoom } from '../../workload/pods/sizes.ts';
import { addressOf, runs, until, untilPod } from '../../workload/pods/wait.ts';
import type { Place } from '../../workload/transfer/member.ts';
import { type ClaimPlace, claimAddress } from './address.ts';
import { LEASE_SECONDS, STORE_CONTAINER, storeJob, whyNoStore } from './store-job.ts';

export interface StoreOptions extends MoverOptions {
  /** The claim's namespace, unless the address has one. */
  readonly namespace: string;
  /** Set this to take backups. The claim is then made writable for the store's user, unless a workload uses it. */
  readonly writes?: boolean | undefined;
}

const RENEW_MS = 20_000;
const START_MS = 60 * 60_000;
/** How long a quota may go on counting a pod that has ended. */
const QUOTA_MS = 10_000;

async function workloadsOf({ client }: Context, namespace: string): Promise<readonly StatefulSet[]> {
  const lists = await Promise.all([STATEFUL_SETS, DEPLOYMENTS].map((each) => client.list({ ...each, namespace })));
  return lists.flatMap(({ items }) => items) as unknown as readonly StatefulSet[];
}

/** Another SELinux level would lock the claim's users out. That of a pod that is just ending cannot be read. */
async function labelFor(context: Context, { namespace, claim }: ClaimPlace): Promise<Found> {
  let label: Found = 'unknown';
  const isKnown = async (): Promise<boolean> => {
    ({ label } = await labelOfUsers(context, namespace, [claim]));
    return label !== 'unknown';
  };
  await until(context, `the SELinux level of the pods that use claim ${claim} can be read`, isKnown, PENDING_MS);
  return label;
}

async function createJob(context: Context, place: ClaimPlace, options: StoreOptions): Promise<KubeObject> {
  const { client, random } = context;
  const { namespace } = place;
  const { writes = false, moverImage: image } = options;
  const claim = await claimIn(context, namespace, place.claim);
  if (claim === null)
    throw new OperationError(`namespace ${namespace} has no such claim. For another, use pvc:${place.claim}@NAMESPACE`);
  const pods = await podsIn(context, namespace);
  const checkIsStore = async (): Promise<void> => {
    if (claim.metadata.labels?.[VOLUME_SET_LABEL] !== undefined)
      throw new OperationError(`claim ${place.claim} is a kept volume, so it cannot be the store. Name a new claim`);
    const why = whyNoStore(place.claim, pods, await workloadsOf(context, namespace));
    if (why) throw new OperationError(why);
  };
  if (writes) await checkIsStore();
  const label = await labelFor(context, place);
  const job = storeJob({ name: `perdure-store-${nameSuffix(random)}`, claim, pods, label, image, writes });
  // A Job reports a rejected pod only in events.
  const { metadata, spec } = job.spec.template;
  const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { ...metadata, ...job.metadata }, spec };
  // This pod starts first. With the default limits of a LimitRange, it would take the room of a database being restored.
  const accepted = await onceQuotaAllows(context, namespace, { patienceMs: QUOTA_MS }, async () =>
    firstAdmitted(context, namespace, leavingRoom(pod, await quotasIn(context, namespace))),
  );
  // A platform that assigns the user also assigns an fsGroup, so even a reader could change a workload's files.
  if (!writes && accepted.spec.securityContext.runAsUser === undefined) await checkIsStore();
  const { name: _, ...marks } = accepted.metadata;
  const template = { metadata: marks, spec: accepted.spec };
  return client.create<KubeObject>({ ...JOBS, namespace }, { ...job, spec: { ...job.spec, template } });
}

async function startedPod(
  context: Context,
  { metadata }: KubeObject,
  { pendingTimeoutMs: patienceMs = PENDING_MS, startTimeoutMs = START_MS }: StoreOptions,
): Promise<string> {
  const { namespace = '' } = metadata;
  let name = '';
  await until(context, `Job ${metadata.name} has a pod`, async () => {
    const { items } = await context.client.list({ ...PODS, namespace }, { labelSelector: `job-name=${metadata.name}` });
    name = items[0]?.metadata.name ?? '';
    return name !== '';
  });
  await untilPod(context, {
    namespace,
    name,
    isHelper: true,
    patienceMs,
    withinMs: Math.max(startTimeoutMs, patienceMs),
    holds: runs(STORE_CONTAINER),
  });
  return name;
}

export interface StorePod {
  readonly place: Place;
  address(): Promise<string>;
  close(): Promise<void>;
}

/** Starts a pod that mounts the claim until it is closed, or this process dies. */
export async function mountStore(context: Context, place: ClaimPlace, options: StoreOptions): Promise<StorePod> {
  const { client, clock } = context;
  const { namespace } = place;
  const [address, jobs, began] = [claimAddress(place), { ...JOBS, namespace }, clock.monotonic()];
  const job = await createJob(context, place, options);
  const renew = (): void => {
    const activeDeadlineSeconds = LEASE_SECONDS + Math.ceil((clock.monotonic() - began) / 1000);
    client
      .patch(jobs, job.metadata.name ?? '', 'merge', { spec: { activeDeadlineSeconds } })
      .catch(({ message }: Error) =>
        context.warn('fallback', `the pod that mounts ${address} may end early: ${message}`),
      );
    timer = clock.setTimer(RENEW_MS, renew);
  };
  let timer = clock.setTimer(RENEW_MS, renew);
  const close = async (): Promise<void> => {
    timer.cancel();
    // If this fails, the Job's deadline removes it.
    await deleteObject(context, jobs, job, justCreated(job, { holdsData: false })).catch(() => {});
  };
  const pod = await startedPod(context, job, options).catch(async (error: unknown) => {
    await close();
    throw error;
  });
  return {
    place: { namespace, pod, container: STORE_CONTAINER },
    address: () => addressOf(context, namespace, pod),
    close,
  };
}

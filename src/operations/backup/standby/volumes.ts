// A standby's claims, and the loader pod that has them mounted. That pod stays between runs, so that no volume is attached
// every minute, and the member's resources are reserved for a promotion.

import { sha256Hex } from '../../../base/hash.ts';
import { compareQuantity } from '../../../base/quantity.ts';
import { CONFIG_MAPS, PERSISTENT_VOLUME_CLAIMS, PODS, SECRETS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { isDone, isTerminating } from '../../base/facts/pod-facts.ts';
import type { PersistentVolumeClaim, Pod } from '../../base/observed.ts';
import { nullIfMissing } from '../../base/reads.ts';
import { STANDBY_LABEL } from '../../base/standby.ts';
import { create, deleteIfMarked, isMarked, marked, removeHelper } from '../../custody/created.ts';
import { deleteObject } from '../../custody/effects.ts';
import { createdBy } from '../../custody/permits.ts';
import { requestOf } from '../../custody/swap/bindings.ts';
import { parkedName } from '../../custody/volume-sets/set.ts';
import { noteShell } from '../../members/lent-shell/with-shell.ts';
import { addressOf, liveVersionOf, nameOf } from '../../workload/objects.ts';
import { claimIn } from '../../workload/pods/claims.ts';
import { until } from '../../workload/pods/wait.ts';
import { templateNames } from '../../workload/volumes.ts';
import { firstMember } from '../../workload/workload.ts';
import { withStandIns } from '../restore/beside.ts';
import { startLoader } from '../restore/load.ts';
import { LOADER, loaderPod, loaderPodName, loaderState } from '../restore/loader.ts';
import type { DatabaseRun } from '../restore/run.ts';
import { belongingTo, type Copy } from './record.ts';
import type { Session } from './session.ts';

export type Volumes = Pick<Copy, 'id' | 'claims'>;
export type Planned = Omit<DatabaseRun, 'journal'>;

/** On the loader pod: a digest of its manifest. */
const MANIFEST_ANNOTATION = 'perdure.dev/manifest';
const UNMOUNT_MS = 3000;

export const memberClaimName = ({ target }: Planned, template: string): string =>
  `${template}-${firstMember(target.set)}`;

export function newVolumes(planned: Planned, id: string): Volumes {
  const named = templateNames(planned.target.set).map((each) => [each, parkedName(memberClaimName(planned, each), id)]);
  return { id, claims: Object.fromEntries(named) };
}

export async function hasVolumes({ context, namespace }: Session, { claims }: Volumes): Promise<boolean> {
  const found = await Promise.all(Object.values(claims).map((name) => claimIn(context, namespace, name)));
  return found.every((each) => each?.status?.phase === 'Bound' && !each.metadata.deletionTimestamp);
}

const claimOf = (planned: Planned, template: string): PersistentVolumeClaim =>
  planned.target.storage.newClaims.find((each) => nameOf(each) === memberClaimName(planned, template))!;

/**
 * The database's Secrets and ConfigMaps get their own names only at a promotion, so that it has their latest values. Until
 * then, the loader has copies of those that the cluster lacks.
 */
async function missingConfiguration({ context, namespace }: Session, { target }: Planned): Promise<KubeObject[]> {
  const missing: KubeObject[] = [];
  for (const each of target.objects)
    if (['Secret', 'ConfigMap', 'ServiceAccount'].includes(each.kind ?? ''))
      if ((await liveVersionOf(context, namespace, each)) === null) missing.push(each);
  return missing;
}

const isAccount = ({ kind }: KubeObject): boolean => kind === 'ServiceAccount';

function runOn(
  session: Session,
  planned: Planned,
  { id, claims }: Volumes,
  missing: readonly KubeObject[],
): DatabaseRun {
  const { target } = planned;
  const standIns = new Map([
    ...Object.entries(claims).map(
      ([template, name]) => [`PersistentVolumeClaim/${memberClaimName(planned, template)}`, name] as const,
    ),
    ...missing
      .filter((each) => !isAccount(each))
      .map((each) => [`${each.kind}/${nameOf(each)}`, parkedName(nameOf(each), id)] as const),
  ]);
  const storage = { ...target.storage, newClaims: [], laterMember: parkedName(nameOf(target.set), id) };
  const digest = sha256Hex(JSON.stringify(withStandIns(loaderPod({ ...target, storage }).spec, standIns)));
  const { labels, ownerReferences } = belongingTo(session.standby);
  const adaptPod = async ({ metadata, spec, ...pod }: KubeObject): Promise<KubeObject> => ({
    ...pod,
    metadata: {
      ...metadata,
      labels: { ...metadata.labels, ...labels },
      annotations: { ...metadata.annotations, [MANIFEST_ANNOTATION]: digest },
      ownerReferences,
    },
    spec: withStandIns(spec, standIns),
  });
  return { ...planned, context: session.context, journal: session.journal, target: { ...target, storage }, adaptPod };
}

export async function createClaims(session: Session, planned: Planned, { claims }: Volumes): Promise<void> {
  const { namespace, standby } = session;
  for (const [template, name] of Object.entries(claims))
    await create(session, { ...PERSISTENT_VOLUME_CLAIMS, namespace }, {
      ...claimOf(planned, template),
      metadata: { name, ...belongingTo(standby) },
    } as KubeObject);
}

/** Lets the claims grow with those of the source. If their class cannot, the replay reports a full volume. */
export async function expandClaims({ context, namespace }: Session, planned: Planned, { claims }: Volumes) {
  for (const [template, name] of Object.entries(claims)) {
    const live = await claimIn(context, namespace, name);
    const storage = requestOf(claimOf(planned, template));
    if (live === null || compareQuantity(storage, requestOf(live)) <= 0) continue;
    await context.client
      .patch({ ...PERSISTENT_VOLUME_CLAIMS, namespace }, name, 'merge', {
        spec: { resources: { requests: { storage } } },
      })
      .catch(({ message }: Error) => context.warn('next-step', `claim ${name} cannot grow to ${storage}: ${message}`));
  }
}

/** Returns a run whose loader pod is running on these volumes. With `isNew`, no earlier pod is used. */
export async function mount(session: Session, planned: Planned, volumes: Volumes, isNew = false): Promise<DatabaseRun> {
  const { context, namespace, standby } = session;
  const missing = await missingConfiguration(session, planned);
  const run = runOn(session, planned, volumes, missing);
  const name = loaderPodName(run.target);
  const wanted = await run.adaptPod!(loaderPod(run.target));
  const live = await context.client.get<Pod>({ ...PODS, namespace }, name).catch(nullIfMissing);
  const isSame =
    live?.metadata.annotations?.[MANIFEST_ANNOTATION] === wanted.metadata.annotations?.[MANIFEST_ANNOTATION];
  if (!isNew && live !== null && isSame && !live.metadata.deletionTimestamp && loaderState(live) === 'running') {
    const hasLentShell = (live.spec.containers[0]?.command?.length ?? 0) > wanted.spec.containers[0].command.length;
    noteShell(context.client, { namespace, pod: name, container: LOADER }, hasLentShell);
    return run;
  }
  await removeHelper(run, namespace, name);
  for (const each of missing) {
    const standIn = { ...each, metadata: { name: parkedName(nameOf(each), volumes.id), ...belongingTo(standby) } };
    const object = isAccount(each) ? each : marked(run, standIn);
    const options = { fieldManager: 'perdure-standby', force: true };
    await context.client.patch(addressOf(each, namespace), nameOf(object), 'apply', object, undefined, options);
  }
  await startLoader(run);
  return run;
}

export const unmount = (run: DatabaseRun): Promise<void> =>
  removeHelper(run, run.target.namespace, loaderPodName(run.target));

/** Does not wait for the pod to end. Its claims cannot be deleted before that, and no server runs in it. */
export const beginUnmount = ({ context, journal, target }: DatabaseRun): Promise<boolean> =>
  deleteIfMarked(
    context,
    { target: { ...PODS, namespace: target.namespace }, name: loaderPodName(target) },
    journal.state.token,
  );

/**
 * Removes the pods that `beginUnmount` has deleted, as soon as their node reports that they have ended. The node itself
 * would first clean up after them, and their claims would stay for that long.
 */
export async function finishUnmount({ context, namespace, standby, record }: Session): Promise<void> {
  const pods = { ...PODS, namespace };
  const labelSelector = `${STANDBY_LABEL}=${nameOf(standby)}`;
  const areGone = async (): Promise<boolean> => {
    const { items } = await context.client.list<Pod>(pods, { labelSelector });
    const ending = items.filter((pod) => isTerminating(pod) && isMarked(pod, record.token));
    for (const pod of ending.filter(isDone))
      await deleteObject(context, pods, pod, createdBy(record.token, pod), { gracePeriodSeconds: 0 });
    return ending.every(isDone);
  };
  // The deletion of the claims waits longer, and says what holds them.
  await until(context, "the standby's pod has ended", areGone, UNMOUNT_MS).catch(() => context.signal.throwIfAborted());
}

/** Deletes the pods and objects of the standby, except for those of `kept`. No client has written to such a claim. */
export async function removeAllBut(
  session: Session,
  kept: Volumes | undefined,
  { keepsPod = true } = {},
): Promise<void> {
  const { context, namespace, standby, record } = session;
  const labelSelector = `${STANDBY_LABEL}=${nameOf(standby)}`;
  const isKept = (name: string): boolean =>
    kept !== undefined && (name.includes(`-${kept.id}`) || Object.values(kept.claims).includes(name));
  for (const resource of [PODS, PERSISTENT_VOLUME_CLAIMS, SECRETS, CONFIG_MAPS]) {
    const target = { ...resource, namespace };
    for (const name of (await context.client.list<KubeObject>(target, { labelSelector })).items.map(nameOf))
      if (!isKept(name) || (resource === PODS && !keepsPod))
        await deleteIfMarked(context, { target, name }, record.token);
  }
}

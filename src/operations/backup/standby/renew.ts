// A cluster that has led before still has the Secrets, NetworkPolicies and schedules of that time. A restore overwrites
// none of them.

import { sha256Hex } from '../../../base/hash.ts';
import { deepEqual } from '../../../base/json.ts';
import type { Target } from '../../../client/client.ts';
import { SECRETS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { isStatus } from '../../../schema/status.ts';
import { BACKUP_SCHEDULES, type BackupSchedule, type ScheduleSpec } from '../../base/backup-schedule.ts';
import type { Context } from '../../base/context.ts';
import { nullIfMissing } from '../../base/reads.ts';
import { HELD_AT_ANNOTATION } from '../../base/standby.ts';
import { listed } from '../../base/text.ts';
import { memberClaimsOf } from '../../custody/hold.ts';
import { refuseUnlessAccepted } from '../../custody/risks.ts';
import { parkedName } from '../../custody/volume-sets/set.ts';
import { addressOf, liveVersionOf, mayBeWrittenAfter, nameOf } from '../../workload/objects.ts';
import { isOwnerMark } from '../../workload/owners.ts';
import { isWorkload } from '../../workload/workload.ts';
import { selectsAll } from '../own-policies.ts';
import { isPolicy, limits, policiesIn } from '../restore/access/network.ts';
import { savedSchedules } from '../saved-schedules.ts';
import { hasValues, isSecret } from '../secret-outlines.ts';
import type { Session } from './session.ts';
import type { Planned } from './volumes.ts';

const MANAGER = 'perdure-renew';
const FORMER_SPEC_ANNOTATION = 'perdure.dev/former-spec';

/** A controller would put its own version back, and so lock the clients out. */
const isManaged = ({ metadata: { ownerReferences = [], labels, annotations } }: KubeObject): boolean =>
  ownerReferences.length > 0 || Object.keys({ ...labels, ...annotations }).some(isOwnerMark);

/** A promotion that has lost its claim may have renewed it already, which is no change by the user. */
function isEditedAfter(live: KubeObject, time: string): boolean {
  const { managedFields = [] } = live.metadata;
  const ofOthers = managedFields.filter(({ manager }) => manager !== MANAGER);
  const isOnlyOurs = managedFields.length > 0 && ofOthers.length === 0;
  return !isOnlyOurs && mayBeWrittenAfter({ ...live, metadata: { managedFields: ofOthers } }, time);
}

function renewed(live: KubeObject, stored: KubeObject): KubeObject {
  if (isSecret(live)) return { ...live, data: { ...live.data, ...stored.data } };
  if (deepEqual(live.spec, stored.spec)) return live;
  const annotations = { ...live.metadata.annotations, [FORMER_SPEC_ANNOTATION]: JSON.stringify(live.spec) };
  return { ...live, metadata: { ...live.metadata, annotations }, spec: stored.spec };
}

/** The times and the retention follow the leader. The way to the store and the classes belong to this cluster. */
function withRulesOf(
  own: ScheduleSpec,
  { timeZone, backup, log, test, retention, objectives }: ScheduleSpec,
): ScheduleSpec {
  const rules = {
    timeZone,
    backup: { ...own.backup, schedule: backup.schedule },
    log,
    test: test && { ...own.test, schedule: test.schedule },
    retention,
    objectives,
  };
  return JSON.parse(JSON.stringify({ ...own, ...rules }));
}

interface Renewal {
  readonly resource: Target;
  readonly live: KubeObject;
  readonly wanted: KubeObject;
}

async function renewalsFor(
  context: Context,
  namespace: string,
  { target, stored }: Planned,
  heldAt: string,
): Promise<readonly Renewal[]> {
  const secrets = stored.manifests.filter((each) => isSecret(each) && hasValues(each));
  const policies = target.objects.filter(isPolicy);
  const renewals: Renewal[] = [];
  for (const wanted of [...secrets, ...policies]) {
    const live = await liveVersionOf(context, namespace, wanted);
    if (live !== null && !isEditedAfter(live, heldAt))
      renewals.push({ resource: addressOf(wanted, namespace), live, wanted });
  }
  // An edit of a held schedule does not count: both prune one store, and only the leader's rules have been in effect.
  const resource = { ...BACKUP_SCHEDULES, namespace };
  for (const { name, spec } of stored.manifests.filter(isWorkload).flatMap(savedSchedules)) {
    const live = await context.client.get<BackupSchedule>(resource, name).catch(nullIfMissing);
    if (live !== null) renewals.push({ resource, live, wanted: { ...live, spec: withRulesOf(live.spec, spec) } });
  }
  return renewals;
}

/** The old volumes may need a Secret's former values, such as a key. Returns the name of the copy. */
async function keepCopy({ client }: Context, namespace: string, { metadata, data }: KubeObject): Promise<string> {
  const name = parkedName(
    metadata.name ?? '',
    `${sha256Hex(`${metadata.uid}/${metadata.resourceVersion}`).slice(0, 5)}-old`,
  );
  await client
    .create({ ...SECRETS, namespace }, { apiVersion: 'v1', kind: 'Secret', metadata: { name }, data })
    .catch((error: unknown) => isStatus(error, 'AlreadyExists') || Promise.reject(error));
  return name;
}

/** Undefined if the database has never led here. */
async function heldSince(context: Context, namespace: string, { target }: Planned): Promise<string | undefined> {
  const { placeholders } = await memberClaimsOf(context, namespace, target.set);
  return placeholders.flatMap(({ metadata }) => metadata.annotations?.[HELD_AT_ANNOTATION] ?? [])[0];
}

/** @throws OperationError if a NetworkPolicy from the time when the database led here admits clients that are now locked out */
export async function checkNoRevokedPolicy({ context, namespace }: Session, planned: Planned): Promise<void> {
  const { set } = planned.target;
  const ofLeader = planned.stored.manifests.filter(isPolicy);
  if (!ofLeader.some((each) => limits(each, set, 'Ingress'))) return;
  const heldAt = await heldSince(context, namespace, planned);
  if (heldAt === undefined) return;
  // A backup has the rules of a whole namespace under another name.
  const admitsClients = (policy: KubeObject): boolean =>
    !selectsAll(policy) && limits(policy, set, 'Ingress') && policy.spec.ingress?.length > 0;
  const revoked = (await policiesIn(context, namespace))
    .filter((each) => admitsClients(each) && !isManaged(each) && !isEditedAfter(each, heldAt))
    .map(nameOf)
    .filter((name) => !ofLeader.some((each) => nameOf(each) === name));
  if (revoked.length > 0)
    refuseUnlessAccepted(
      context,
      'open-network',
      `NetworkPolicy ${listed(revoked)} no longer exists where the database leads, but would admit clients here. Delete it`,
    );
}

/**
 * Gives the stored versions to those that have not changed since the database was held here. It would otherwise get back
 * a password that was rotated in the other cluster, admit clients that were locked out, or delete backups that are to be
 * kept. Returns whether any has changed.
 */
export async function renewAccess({ context, namespace }: Session, planned: Planned): Promise<boolean> {
  const heldAt = await heldSince(context, namespace, planned);
  if (heldAt === undefined) return false;
  let hasChanged = false;
  for (const { resource, live, wanted } of await renewalsFor(context, namespace, planned, heldAt)) {
    if (isManaged(live)) continue;
    const next = renewed(live, wanted);
    if (deepEqual(next, live)) continue;
    const kept = isSecret(live) ? `. Its former values are in ${await keepCopy(context, namespace, live)}` : '';
    await context.client.update(resource, next, undefined, { fieldManager: MANAGER });
    context.note(`${wanted.kind} ${nameOf(wanted)} is now as it was in the other cluster${kept}`);
    hasChanged = true;
  }
  return hasChanged;
}

// Reviews the creation of a StatefulSet or Deployment against the DataPolicies of its namespace.

import type { StatefulSet } from '../../../api/generated/types/apps.ts';
import type { Pod } from '../../../api/generated/types/core.ts';
import type { Clock } from '../../../base/clock.ts';
import type { Client } from '../../../client/client.ts';
import { PERSISTENT_VOLUME_CLAIMS, PODS, STATEFUL_SETS } from '../../../client/resources.ts';
import type { KubeObject, ResourceId } from '../../../schema/object.ts';
import { isStatus } from '../../../schema/status.ts';
import type { DataLocation, DataPolicy, PolicyStatus } from '../../base/data-policy.ts';
import { DATA_POLICIES, protectedLocations, setsOf } from '../../base/data-policy.ts';
import { setNameOf } from '../../base/facts/owner.ts';
import { claimNames } from '../../base/facts/pod-facts.ts';
import { nullIfMissing } from '../../base/reads.ts';
import type { Reason } from '../../base/reason.ts';
import { overrideCommand } from '../decision.ts';
import { overrideIn } from '../override.ts';
import { about, progress } from '../reasons.ts';
import { Refusal } from '../refusal.ts';
import { withEvents } from '../status.ts';
import { storeStatus } from '../store.ts';
import type { Predecessor } from './decide.ts';
import { isNamesake, mayReplace, whyReplaces } from './decide.ts';
import { mayFollow } from './following.ts';
import { stillHolds, withBeside } from './locations.ts';
import { leadsTo, servesClientsOf, servicesIn } from './reach.ts';

const MAX_TRIES = 5;

interface Creation {
  readonly object: KubeObject;
  readonly user: string;
  readonly dryRun: boolean;
}

interface Objection {
  readonly policy: DataPolicy;
  readonly location: DataLocation;
  readonly why: Reason;
}

/** A member outlives its StatefulSet while it shuts down, and for good after `--cascade=orphan`. */
async function hasMemberOnClaim(
  client: Client,
  namespace: string,
  { statefulSet, claim }: DataLocation,
): Promise<boolean> {
  const { items } = await client.list<Pod>({ ...PODS, namespace });
  return items.some((pod) => setNameOf(pod.metadata.name ?? '') === statefulSet && claimNames(pod).includes(claim));
}

async function predecessorAt(
  client: Client,
  workload: KubeObject,
  policy: DataPolicy,
  location: DataLocation,
): Promise<Predecessor> {
  const { metadata, spec } = workload as unknown as StatefulSet;
  const read = (resource: ResourceId, name: string): Promise<KubeObject | null> =>
    client.get<KubeObject>({ ...resource, namespace: metadata.namespace ?? '' }, name).catch(nullIfMissing);
  const set = await read(STATEFUL_SETS, location.statefulSet);
  const isOfDatabase = (service: KubeObject): boolean =>
    [location.statefulSet, location.serviceName].includes(service.metadata.name ?? '') ||
    (set !== null && servesClientsOf(service, set as unknown as StatefulSet));
  const takenServices = (await servicesIn(client, metadata.namespace ?? ''))
    .filter((service) => isOfDatabase(service) && leadsTo(service, spec.template.metadata?.labels))
    .map((service) => service.metadata.name ?? '');
  const template = spec.volumeClaimTemplates?.[0]?.metadata.name;
  const own =
    template && (await read(PERSISTENT_VOLUME_CLAIMS, `${template}-${metadata.name}-${spec.ordinals?.start ?? 0}`));
  return {
    location,
    profile: policy.status?.profile,
    isPresent: set !== null && set.metadata.deletionTimestamp === undefined,
    hasPods: set?.spec.replicas > 0 || (await hasMemberOnClaim(client, metadata.namespace ?? '', location)),
    takenServices,
    mayFollow: takenServices.length > 0 && (await mayFollow(client, workload)),
    findsOwnClaim: Boolean(own),
  };
}

async function objectionsTo(client: Client, workload: KubeObject): Promise<readonly Objection[]> {
  const { namespace = '', name = '' } = workload.metadata;
  const { items = [] } = (await client.list<DataPolicy>({ ...DATA_POLICIES, namespace }).catch(nullIfMissing)) ?? {};
  const isKnown = items
    .flatMap(protectedLocations)
    .some((each) => isNamesake(workload, each) || each.beside.includes(name));
  const objections: Objection[] = [];
  for (const policy of items)
    for (const location of protectedLocations(policy)) {
      const isBeside = location.statefulSet !== name && (isKnown || setsOf(policy).includes(name));
      if (isBeside || !mayReplace(workload, location) || !(await stillHolds(client, namespace, location))) continue;
      const why = whyReplaces(workload, await predecessorAt(client, workload, policy, location));
      if (why !== null) objections.push({ policy, location, why });
    }
  return objections;
}

/** A workload of the same name begins a new history. One of another name may exist beside the database from now on. */
function withAllowed(
  { object, user }: Creation,
  { policy: { status = {} }, location }: Objection,
  now: number,
): PolicyStatus {
  const { name = '' } = object.metadata;
  const replacement = name === location.statefulSet ? [] : withBeside(location, [name]);
  const event = about(name, progress.ReplacementAllowed({ name, claim: location.claim, user }));
  return {
    ...status,
    locations: (status.locations ?? []).flatMap((each) => (each === location ? replacement : each)),
    timeline: withEvents(status, [event], now),
  };
}

/** @throws Refusal if the workload would take the place of a protected database without its data */
export async function admitWorkload(client: Client, clock: Clock, creation: Creation): Promise<void> {
  const { object, dryRun } = creation;
  const { namespace = '', name = '', generateName } = object.metadata;
  // `recreate` and `resize` validate a manifest in this way.
  if (dryRun && generateName) return;
  for (let attempt = 1; ; attempt++) {
    const objections = await objectionsTo(client, object);
    const overridden = objections.find(({ policy }) => overrideIn(policy, clock.now()) === name);
    const objection = overridden ?? objections[0];
    if (objection === undefined) return;
    const { name: policy = '' } = objection.policy.metadata;
    if (overridden === undefined)
      throw new Refusal(
        { kind: 'create', object },
        objection.why,
        overrideCommand({ facts: { namespace, name: policy } }, name),
      );
    if (dryRun) return;
    try {
      return await storeStatus(client, overridden.policy, withAllowed(creation, overridden, clock.now()), true);
    } catch (error) {
      if (!isStatus(error, 'Conflict') || attempt === MAX_TRIES) throw error;
    }
  }
}

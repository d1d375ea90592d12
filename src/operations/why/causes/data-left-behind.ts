// Finds a database's data that no workload uses, as after a chart upgrade that renamed the database.

import type { StatefulSet } from '../../../api/generated/types/apps.ts';
import type { PersistentVolumeClaim } from '../../../api/generated/types/core.ts';
import { parseTime } from '../../../base/time.ts';
import type { KubeObject } from '../../../schema/object.ts';
import type { Cause, Found } from '../../base/cause.ts';
import { cause } from '../../base/cause.ts';
import { kubectl } from '../../base/commands.ts';
import type { DataLocation, DataPolicy } from '../../base/data-policy.ts';
import { protectedLocations } from '../../base/data-policy.ts';
import { usersOf } from '../../base/facts/claim-gates.ts';
import { operationsOnClaim } from '../../base/facts/operations.ts';
import { memberOfClaim } from '../../base/facts/owner.ts';
import { fix } from '../../base/finding.ts';
import { reason } from '../../base/reason.ts';
import type { World } from '../../base/world.ts';
import { DATABASES } from '../../databases/index.ts';
import { whyDataLost } from '../../members/history.ts';
import { containerFor } from '../../members/select.ts';
import { serverIn, whyWithoutData } from '../../policy/succession/next-template.ts';
import { protocolOf, releaseOf, storesData, traitsOf } from '../../policy/succession/traits.ts';

const RULE = {
  text: 'A claim outlives its StatefulSet. A server with another name or data directory ignores it, and starts a new database.',
  source: 'docs/change-chart.md',
};

interface Leftover {
  readonly claim: PersistentVolumeClaim;
  readonly protocol: string;
  readonly release: string;
  /** Present if a DataPolicy has seen the data. */
  readonly location?: DataLocation;
}

const workloadsIn = (namespace: string | undefined, { observed }: World): readonly StatefulSet[] =>
  [...observed.statefulSets, ...observed.deployments].filter(
    ({ metadata }) => metadata.namespace === namespace,
  ) as StatefulSet[];

function isUnused(claim: PersistentVolumeClaim, world: World): boolean {
  const { namespace = '', name = '' } = claim.metadata;
  if (memberOfClaim(namespace, name, world) !== undefined || usersOf(claim, world).length > 0) return false;
  const volumes = workloadsIn(namespace, world).flatMap(({ spec }) => spec.template.spec.volumes ?? []);
  return !volumes.some(({ persistentVolumeClaim }) => persistentVolumeClaim?.claimName === name);
}

/** Whether the StatefulSet of a recorded location has come back, and has started another database on the same claim. */
function isPassedOver(location: DataLocation, { metadata, status = {} }: DataPolicy, world: World): boolean {
  const set = world.statefulSet(metadata.namespace ?? '', location.statefulSet);
  const container = set && serverIn(set, location);
  if (!set || !container || whyDataLost(status) === null) return false;
  return whyWithoutData(set, container, location, status.profile) !== undefined;
}

/** A claim has the labels of its StatefulSet's selector, which in a chart name the release and the database. */
function byLabels(claim: PersistentVolumeClaim): Leftover | undefined {
  const { labels = {}, name = '' } = claim.metadata;
  const database = DATABASES.find(({ images }) => images.test(labels['app.kubernetes.io/name'] ?? labels.app ?? ''));
  const release = releaseOf(claim);
  const isFirst = name.endsWith('-0') && claim.status.phase === 'Bound';
  return database && release && isFirst ? { claim, protocol: protocolOf(database), release } : undefined;
}

function leftoversIn(namespace: string, world: World): readonly Leftover[] {
  const policies: readonly DataPolicy[] = (world.observed.policies ?? []).filter(
    ({ metadata }) => metadata.namespace === namespace,
  );
  const recorded = policies.flatMap((policy) =>
    protectedLocations(policy).flatMap((location): readonly Leftover[] => {
      const claim = world.claim(namespace, location.claim);
      if (claim?.metadata.uid !== location.claimUid) return [];
      const { protocol, release } = location;
      return isUnused(claim, world) || isPassedOver(location, policy, world)
        ? [{ claim, protocol, release, location }]
        : [];
    }),
  );
  const others = world.observed.claims
    .filter((claim) => claim.metadata.namespace === namespace && !recorded.some((each) => each.claim === claim))
    .flatMap((claim) => byLabels(claim) ?? [])
    .filter(({ claim }) => isUnused(claim, world));
  return [...recorded, ...others].filter(({ claim }) => operationsOnClaim(claim, world).length === 0);
}

/** Every workload and claim of a namespace asks for the same list. */
const known = new WeakMap<World, Map<string, readonly Leftover[]>>();

function leftoversNear(
  { metadata: { namespace = '' } }: Pick<KubeObject, 'metadata'>,
  world: World,
): readonly Leftover[] {
  if (world.observed.written || !world.sees('statefulSets') || !world.sees('pods')) return [];
  const byNamespace = known.get(world) ?? new Map<string, readonly Leftover[]>();
  const found = byNamespace.get(namespace) ?? leftoversIn(namespace, world);
  known.set(world, byNamespace.set(namespace, found));
  return found;
}

/** Whether a workload has come after this data, and seems to serve in its place. */
function succeeds(set: StatefulSet, { claim, protocol, release, location }: Leftover): boolean {
  const container = containerFor(set, undefined);
  if (container === undefined || !storesData(set, container)) return false;
  const traits = traitsOf(set, container);
  const isLater = parseTime(set.metadata.creationTimestamp) > parseTime(claim.metadata.creationTimestamp);
  const lacksRelease = location !== undefined && [release, traits.release].includes('');
  return isLater && traits.protocol === protocol && (traits.release === release || lacksRelease);
}

function findingOn({ claim, location }: Leftover, successor?: string): Found {
  const { namespace = '', name = '' } = claim.metadata;
  const params = {
    claim: name,
    ...(location && { set: location.statefulSet, directory: location.directory }),
    ...(successor && { successor }),
  };
  return {
    severity: location === undefined ? 'risk' : 'warning',
    says: reason('DataLeftBehind', params, (p) => {
      const data =
        p.set === undefined
          ? 'the data of an earlier database of its release'
          : `the data that sts/${p.set} had in ${p.directory}`;
      const result =
        p.successor === undefined
          ? 'It may be the only copy'
          : `Unless that data was copied, ${p.successor} runs without it`;
      return `claim ${p.claim} has ${data}, and no workload uses it. ${result}`;
    }),
    rule: RULE,
    ways: [
      fix(
        'to use that data again, apply the former manifests, or roll the release back. perdure migrate can then move it. To see the claim',
        kubectl(namespace, 'describe', 'pvc', name),
      ),
    ],
  };
}

/** The finding about a claim whose data a DataPolicy has seen, or whose release has a later database. */
export function leftBehindOn(claim: PersistentVolumeClaim, world: World): Found | null {
  const leftover = leftoversNear(claim, world).find((each) => each.claim === claim);
  if (leftover === undefined) return null;
  const isSucceeded = workloadsIn(claim.metadata.namespace, world).some((each) => succeeds(each, leftover));
  return leftover.location !== undefined || isSucceeded ? findingOn(leftover) : null;
}

export const dataLeftBehind: readonly Cause[] = [
  ...(['StatefulSet', 'Deployment'] as const).map((kind) =>
    cause({
      id: 'data-left-behind',
      kind,
      applies: (workload, world) =>
        leftoversNear(workload, world)
          .filter((each) => succeeds(workload as StatefulSet, each))
          .map((each) => findingOn(each, workload.metadata.name)),
    }),
  ),
  cause({ id: 'data-left-behind', kind: 'PersistentVolumeClaim', applies: leftBehindOn }),
];

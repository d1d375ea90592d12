// Derives the standbys' StatefulSet from the leader's. Its pods are the leader's without their sidecars, with an init
// container that copies the database, and with labels that none of the chart's Services select.
import type { KubeObject } from '../../../schema/object.ts';
import type { Labels } from '../../../schema/selectors.ts';
import { ZONE_LABEL } from '../../base/facts/node-facts.ts';
import type { Container, PersistentVolumeClaim, StatefulSet } from '../../base/observed.ts';
import { LOGIN_ANNOTATION } from '../../base/set-identity.ts';
import { MAX_STANDBYS, STANDBY_OF_LABEL, standbySetName } from '../../base/standby-set.ts';
import { PROFILE_ANNOTATION } from '../../databases/profile.ts';
import type { StandbyPlace, StandbySetDriver } from '../../databases/standby-set-driver.ts';
import { nameOf } from '../../workload/objects.ts';
import { INSTANCE_LABEL, isOwnerMark } from '../../workload/owners.ts';
import { helperAnnotations } from '../../workload/pods/helper-pod.ts';
import { selectorOf } from '../../workload/pods/labels.ts';

export const POD_NAME_LABEL = 'statefulset.kubernetes.io/pod-name';
const SCRATCH = { name: 'perdure-standby', mountPath: '/perdure-standby' };
/** They describe sidecars that a standby lacks, or name addresses that only the leader may have. */
const LEADER_ANNOTATION = /^(prometheus\.io|k8s\.v1\.cni\.cncf\.io)\//;

export interface Original {
  readonly set: StatefulSet;
  readonly member: string;
  readonly container: string;
  /** The volume that has the data directory, and the leader's claim for it. */
  readonly volume: string;
  readonly claim: PersistentVolumeClaim;
  /** The Services and PodDisruptionBudgets of the namespace. */
  readonly selecting: readonly KubeObject[];
}

export const selectorFor = (leaderSet: string): { readonly matchLabels: Labels } => ({
  matchLabels: { [STANDBY_OF_LABEL]: leaderSet },
});

/** The leader's labels, which admission policies and cost reports may need, without those that select it. */
export function standbyLabels({ set, selecting }: Pick<Original, 'set' | 'selecting'>): Labels {
  const labels = set.spec.template.metadata?.labels ?? {};
  const selectors = [set as KubeObject, ...selecting].map(selectorOf);
  const selected = selectors.flatMap(({ requirements }) => requirements.map(({ key }) => key));
  const isKept = (key: string): boolean => !selected.includes(key) && !isOwnerMark(key) && key !== INSTANCE_LABEL;
  const kept = Object.entries(labels).filter(([key]) => isKept(key));
  return { ...Object.fromEntries(kept), ...selectorFor(nameOf(set)).matchLabels };
}

/**
 * At most one member on a node, and as few as possible in a zone. Unlike anti-affinity, this does not bind the leader,
 * whose pod must always find a node.
 */
function spreadOf({ set, member }: Original): readonly object[] {
  const standbys = Array.from({ length: MAX_STANDBYS }, (_, ordinal) => `${standbySetName(nameOf(set))}-${ordinal}`);
  const labelSelector = { matchExpressions: [{ key: POD_NAME_LABEL, operator: 'In', values: [member, ...standbys] }] };
  // With fewer nodes than `minDomains`, the scheduler compares each node with an empty one.
  const oneEach = { whenUnsatisfiable: 'DoNotSchedule', minDomains: MAX_STANDBYS + 1 };
  return [
    { topologyKey: 'kubernetes.io/hostname', maxSkew: 1, labelSelector, ...oneEach },
    { topologyKey: ZONE_LABEL, maxSkew: 1, labelSelector, whenUnsatisfiable: 'ScheduleAnyway' },
  ];
}

function containersOf(original: Original, driver: StandbySetDriver, place: StandbyPlace) {
  const { containers, initContainers = [] } = original.set.spec.template.spec;
  // A standby replays its copy for as long as that takes, and a hook that prepares a leader would fail on it.
  const {
    livenessProbe: _,
    startupProbe: __,
    lifecycle,
    ...own
  } = containers.find(({ name }) => name === original.container)!;
  const volumeMounts = [...(own.volumeMounts ?? []), SCRATCH];
  const stop = lifecycle?.preStop && { lifecycle: { preStop: lifecycle.preStop } };
  const { server, clone } = driver.containersFor({ ...own, ...stop, volumeMounts } as Container, place);
  const { image, imagePullPolicy, securityContext, resources } = server;
  const copying = { name: 'perdure-clone', image, imagePullPolicy, securityContext, resources, volumeMounts, ...clone };
  const preparing = initContainers.filter(({ restartPolicy }) => restartPolicy !== 'Always');
  return {
    containers: [server],
    initContainers: [...preparing, { ...copying, terminationMessagePolicy: 'FallbackToLogsOnError' }],
  };
}

/** A class of "" binds only to a volume that someone has made by hand, so the standbys then get the default class. */
export function claimSpecFor({ spec }: PersistentVolumeClaim): PersistentVolumeClaim['spec'] {
  const { accessModes, storageClassName, resources, volumeAttributesClassName } = spec;
  return {
    accessModes,
    resources: { requests: resources?.requests },
    ...(storageClassName && { storageClassName }),
    ...(volumeAttributesClassName && { volumeAttributesClassName }),
  } as PersistentVolumeClaim['spec'];
}

interface Wanted {
  readonly replicas: number;
  /** The cluster IP of the Service that leads to the leader. With it, a standby needs no DNS. */
  readonly address: string;
  readonly place: Omit<StandbyPlace, 'scratch'>;
}

export function standbySetFor(original: Original, driver: StandbySetDriver, wanted: Wanted): KubeObject {
  const { set, volume, claim } = original;
  const { replicas, address, place } = wanted;
  const { affinity, volumes = [], hostAliases = [], ...pod } = set.spec.template.spec;
  const { podAntiAffinity: _, ...attracting } = affinity ?? {};
  const name = standbySetName(nameOf(set));
  const selector = selectorFor(nameOf(set));
  const ofSet = Object.entries(set.metadata.annotations ?? {});
  const ofPods = Object.entries(helperAnnotations(set)).filter(([key]) => !LEADER_ANNOTATION.test(key));
  const annotations = Object.fromEntries(ofSet.filter(([key]) => [PROFILE_ANNOTATION, LOGIN_ANNOTATION].includes(key)));
  const spec = {
    ...pod,
    ...containersOf(original, driver, { ...place, scratch: SCRATCH.mountPath }),
    affinity: attracting,
    topologySpreadConstraints: spreadOf(original),
    hostAliases: [...hostAliases, { ip: address, hostnames: [place.host] }],
    volumes: [
      ...volumes.filter((each) => each.name !== volume),
      { name: SCRATCH.name, emptyDir: { medium: 'Memory' } },
    ],
  };
  const template = { metadata: { labels: standbyLabels(original), annotations: Object.fromEntries(ofPods) }, spec };
  return {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { name, labels: standbyLabels(original), annotations },
    spec: {
      replicas,
      selector,
      serviceName: name,
      podManagementPolicy: 'Parallel',
      // The operator restarts them itself (upkeep.ts), because one that has no node must not hold up the others.
      updateStrategy: { type: 'OnDelete' },
      template,
      volumeClaimTemplates: [{ metadata: { name: volume }, spec: claimSpecFor(claim) }],
    },
  };
}

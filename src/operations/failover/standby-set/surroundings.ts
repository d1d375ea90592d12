// The objects around the standbys' StatefulSet: its Services, its disruption budget and its NetworkPolicies.
import { sha256Hex } from '../../../base/hash.ts';
import type { KubeObject } from '../../../schema/object.ts';
import type { Labels } from '../../../schema/selectors.ts';
import { selects } from '../../base/facts/selects.ts';
import { standbyOf, standbySetName } from '../../base/standby-set.ts';
import { nameOf } from '../../workload/objects.ts';
import { POD_NAME_LABEL, selectorFor } from './stateful-set.ts';

export interface Source {
  readonly set: string;
  readonly member: string;
  readonly port: number;
}

export const sourceServiceName = (leaderSet: string): string => `${standbySetName(leaderSet)}-source`;

const objectOf = (apiVersion: string, kind: string, name: string, { set }: Source, spec: object): KubeObject => ({
  apiVersion,
  kind,
  metadata: { name, labels: selectorFor(set).matchLabels },
  spec,
});

/** It does not wait for the leader's probes, because a restarted leader commits nothing until a standby is back. */
export const sourceService = (source: Source): KubeObject =>
  objectOf('v1', 'Service', sourceServiceName(source.set), source, {
    selector: { [POD_NAME_LABEL]: source.member },
    publishNotReadyAddresses: true,
    ports: [{ port: source.port }],
  });

export const governingService = (source: Source): KubeObject =>
  objectOf('v1', 'Service', standbySetName(source.set), source, {
    clusterIP: 'None',
    selector: selectorFor(source.set).matchLabels,
    ports: [{ port: source.port }],
  });

export const budgetFor = (source: Source): KubeObject =>
  objectOf('policy/v1', 'PodDisruptionBudget', standbySetName(source.set), source, {
    selector: selectorFor(source.set),
    maxUnavailable: 1,
    unhealthyPodEvictionPolicy: 'AlwaysAllow',
  });

/**
 * The standbys get the leader's isolation, and may reach the leader through it. A rule for replication isolates the pods
 * that it selects, so it exists only while another policy does that too, and goes with the last of them.
 */
export function networkPoliciesFor(
  source: Source,
  labels: { readonly leader: Labels; readonly standby: Labels },
  all: readonly KubeObject[],
): readonly KubeObject[] {
  const standbys = selectorFor(source.set);
  const leader = { matchLabels: { [POD_NAME_LABEL]: source.member } };
  const ports = [{ port: source.port }];
  const policy = (suffix: string, spec: object): KubeObject =>
    objectOf('networking.k8s.io/v1', 'NetworkPolicy', `${standbySetName(source.set)}-${suffix}`, source, spec);
  const selecting = (pod: Labels): readonly KubeObject[] =>
    all.filter((each) => standbyOf(each) === undefined && selects(each.spec.podSelector, pod));
  const limiting = (policies: readonly KubeObject[], direction: string): readonly KubeObject[] =>
    policies.filter(({ spec }) => spec.policyTypes?.includes(direction));
  const ofLeader = selecting(labels.leader);
  const ofStandbys = selecting(labels.standby);
  const copies = ofLeader
    .filter((each) => !ofStandbys.includes(each))
    .map((each) => policy(sha256Hex(nameOf(each)).slice(0, 8), { ...each.spec, podSelector: standbys }));
  const opening = (suffix: string, isolating: readonly KubeObject[], spec: object): readonly KubeObject[] => {
    const object = policy(suffix, spec);
    const ownerReferences = isolating.map(({ metadata: { name = '', uid = '' } }) => ({
      apiVersion: 'networking.k8s.io/v1',
      kind: 'NetworkPolicy',
      name,
      uid,
    }));
    return isolating.length === 0 ? [] : [{ ...object, metadata: { ...object.metadata, ownerReferences } }];
  };
  return [
    ...copies,
    ...opening('ingress', limiting(ofLeader, 'Ingress'), {
      podSelector: leader,
      policyTypes: ['Ingress'],
      ingress: [{ from: [{ podSelector: standbys }], ports }],
    }),
    ...opening('egress', limiting([...new Set([...ofLeader, ...ofStandbys])], 'Egress'), {
      podSelector: standbys,
      policyTypes: ['Egress'],
      egress: [{ to: [{ podSelector: leader }], ports }],
    }),
  ];
}

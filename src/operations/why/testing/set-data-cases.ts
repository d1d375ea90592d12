import type { SetDataFacts } from '../../base/member-facts.ts';
import {
  ago,
  changed,
  claim,
  event,
  healthy,
  NEW,
  node,
  OLD,
  pod,
  revision,
  service,
  set,
  volume,
  zoned,
} from '../../base/testing/objects.ts';
import { at, type Case } from './cases.ts';

const web = at('sts/web');

/** What the members report: role, term and log position. */
const reported = (...members: readonly (readonly ['leader' | 'follower', number, number])[]): SetDataFacts => ({
  set: 'web',
  namespace: 'shop',
  profile: 'postgresql',
  unit: 'bytes',
  votes: false,
  members: members.map(([role, term, received], ordinal) => ({
    ...{ name: `web-${ordinal}`, role, term, received, applied: received, at: 0 },
    ...{ version: null, format: null, voters: null },
  })),
});

const DAY = 86_400;

/** The StatefulSet, with `spec.replicas` last written this many seconds ago. */
const scaled = (seconds: number): ReturnType<typeof set> =>
  set({
    metadata: {
      managedFields: [
        {
          manager: 'kubectl',
          operation: 'Update',
          subresource: 'scale',
          time: ago(seconds),
          fieldsV1: { 'f:spec': { 'f:replicas': {} } },
        },
      ],
    },
  });

/** DNS names, placement and data of a StatefulSet. */
export const SET_DATA_CASES: readonly Case[] = [
  {
    name: 'the governing service does not exist',
    subject: web,
    world: { ...healthy(), services: [] },
    path: ['governing-service'],
    state: 'warned',
    reason: 'GoverningServiceNotFound',
    says: 'Service web does not exist, so member names such as web-0.web.shop.svc do not resolve',
    ways: [['"clusterIP":"None"', 'keeps data']],
  },
  {
    name: 'the governing service is not headless',
    subject: web,
    world: changed(healthy(), { services: [service({ spec: { clusterIP: '10.96.0.7' } })] }),
    path: ['governing-service'],
    state: 'fine',
    reason: 'GoverningServiceNotHeadless',
    says: 'Service web is not headless (clusterIP 10.96.0.7). CoreDNS resolves member names such as web-0.web.shop.svc anyway, but other DNS servers need not',
  },
  {
    name: 'a leader whose newest data no follower has',
    subject: web,
    world: { ...healthy(), reports: [reported(['leader', 1, 5000], ['follower', 1, 4000], ['follower', 1, 4000])] },
    path: ['may-not-stop'],
    state: 'warned',
    reason: 'MemberNotSafeToStop',
    says: 'web-0 cannot be stopped safely now: it holds the only copy of the last 1000 bytes',
  },
  {
    name: 'a former leader that does not know of the new one',
    subject: web,
    world: { ...healthy(), reports: [reported(['leader', 1, 5000], ['leader', 2, 6000], ['follower', 2, 6000])] },
    path: ['several-leaders'],
    state: 'blocked',
    reason: 'MultipleLeaders',
    says: 'split brain: web-0 and web-1 each report being the leader (web-0 in an older term), so writes to one do not reach the others',
  },
  {
    name: 'a rollout that a DataPolicy holds',
    subject: web,
    world: {
      ...changed(healthy(), {
        statefulSets: [set({ spec: { updateStrategy: { rollingUpdate: { partition: 1_000_000 } } } })],
      }),
      policies: [
        {
          ...{ apiVersion: 'perdure.dev/v1alpha1', kind: 'DataPolicy', metadata: { name: 'web', namespace: 'shop' } },
          status: {
            phase: 'Held',
            reason: 'MemberNotReady',
            override: 'kubectl annotate it',
            message: 'cannot update web-2: web-1 is not Ready. To override once: kubectl annotate it',
          },
        },
      ],
    },
    path: ['held-by-policy'],
    state: 'blocked',
    reason: 'MemberNotReady',
    says: 'held by its DataPolicy: cannot update web-2: web-1 is not Ready',
    never: '"partition":0',
    ways: [['kubectl annotate it', 'risk: it skips this check, so writes may stop or be lost']],
  },
  {
    name: 'two sets with one selector',
    subject: web,
    world: changed(healthy(), { statefulSets: [set({ metadata: { name: 'cache', uid: 'other' } })] }),
    path: ['overlapping-selectors'],
    state: 'warned',
    reason: 'OverlappingSelectors',
    says: 'the selector overlaps with that of cache, so Services and budgets treat their pods as one group',
  },
  {
    name: 'all replicas on one node',
    subject: web,
    world: changed(healthy(), { pods: [0, 1, 2].map((ordinal) => pod(ordinal, { spec: { nodeName: 'n1' } })) }),
    path: ['replicas-together'],
    state: 'fine',
    reason: 'MajorityOnOneNode',
    says: 'all 3 pods are on node n1, so a node failure takes down every member',
    ways: [
      [
        'topologySpreadConstraints',
        'risk: a member whose volume is tied to its node or zone cannot move, and may stay Pending',
      ],
    ],
  },
  {
    name: 'the majority in one zone',
    subject: web,
    world: changed(healthy(), {
      nodes: [node('n1', { metadata: { labels: { 'topology.kubernetes.io/zone': 'z0' } } })],
    }),
    path: ['replicas-together'],
    state: 'fine',
    reason: 'MajorityInOneZone',
    says: '2 of 3 pods are in zone z0, so a zone outage takes down the majority',
    never: 'DoNotSchedule',
  },
  {
    name: 'three replicas that are spread evenly over the only two nodes',
    subject: web,
    world: { ...changed(healthy(), { pods: [pod(2, { spec: { nodeName: 'n1' } })] }), nodes: [node('n0'), node('n1')] },
    path: ['replicas-together'],
    state: 'fine',
    reason: 'MajorityOnOneNode',
    says: '2 of 3 pods are on node n1, so a node failure takes down the majority',
    never: 'DoNotSchedule',
  },
  {
    name: 'after a scale-down and a scale-up members start on their old data',
    subject: web,
    world: changed(healthy(), {
      statefulSets: [scaled(300)],
      pods: [pod(2, { metadata: { creationTimestamp: ago(299) } })],
    }),
    path: ['reused-claim'],
    state: 'fine',
    reason: 'MemberClaimsReused',
    says: 'a scale-up started web-2 (4m59s old) on data-web-2 (10d old) with the data from before the scale-down',
    ways: [['delete pvc data-web-2 --wait=false', 'loses data of pvc data-web-2']],
  },
  {
    name: 'a member replaced long after the last scale-up was not added by it',
    subject: web,
    world: changed(healthy(), {
      statefulSets: [scaled(3000)],
      pods: [pod(2, { metadata: { creationTimestamp: ago(100) } })],
    }),
    path: [],
    state: 'fine',
    says: '',
    never: 'data-web',
  },
  {
    name: 'members replaced by a rollback right after a scale-up were not added by it',
    subject: web,
    world: changed(healthy(), {
      statefulSets: [scaled(300)],
      pods: [pod(2, { metadata: { creationTimestamp: ago(298) } })],
      revisions: [revision(OLD, 3, 10 * DAY), revision(NEW, 2, 5 * DAY)],
    }),
    path: [],
    state: 'fine',
    says: '',
    never: 'data-web',
  },
  {
    name: 'a claim was deleted and recreated, and its volume retained',
    subject: web,
    world: changed(healthy(), {
      claims: [claim(1, { metadata: { uid: 'second', creationTimestamp: ago(400) }, spec: { volumeName: 'pv-9' } })],
      volumes: [volume(1, { status: { phase: 'Released' } })],
    }),
    path: ['recreated-claim'],
    state: 'warned',
    reason: 'MemberClaimRecreated',
    says: 'claim data-web-1 of web-1 was deleted and recreated empty 6m40s ago',
    ways: [['patch pv pv-1', 'loses data of the new pvc data-web-1']],
  },
  {
    name: 'a database that leads in another cluster',
    subject: web,
    world: {
      ...healthy(),
      pods: [],
      statefulSets: [
        set({
          spec: { replicas: 0 },
          status: { replicas: 0, readyReplicas: 0, availableReplicas: 0, currentReplicas: 0, updatedReplicas: 0 },
        }),
      ],
      claims: [claim(0, { spec: { storageClassName: 'standby.perdure.dev' } })],
    },
    path: ['database-held'],
    state: 'fine',
    reason: 'DatabaseLeadsElsewhere',
    says: 'it is held, and takes no writes, because its database leads in another cluster',
    never: 'scale-down',
  },
  {
    name: 'claims left by a scale-down',
    subject: web,
    world: changed(healthy(), { claims: [claim(3), claim(4, { status: { capacity: { storage: '20Gi' } } })] }),
    path: ['orphaned-claims'],
    state: 'fine',
    reason: 'OrphanedClaims',
    says: '2 claims are left over from a scale-down: data-web-3 (10Gi, 10d old) and data-web-4 (20Gi, 10d old)',
    ways: [['delete pvc data-web-3 data-web-4', 'loses data of these 2 claims']],
  },
  {
    name: 'a reused claim, detected from events alone',
    subject: web,
    world: changed(healthy(), {
      pods: [pod(2, { metadata: { creationTimestamp: ago(100) } })],
      events: [
        event('StatefulSet', 'web', 'SuccessfulDelete', 'Delete Pod web-2 in StatefulSet web successful', {
          lastTimestamp: ago(110),
        }),
      ],
    }),
    path: ['reused-claim'],
    state: 'fine',
    reason: 'MemberClaimsReused',
    says: 'a scale-up started web-2 (100s old) on data-web-2 (10d old) with the data from before the scale-down',
  },
  {
    name: 'a rollout that reached the member explains that its pod is younger than its claim',
    subject: web,
    world: changed(healthy(), {
      pods: [0, 1, 2].map((ordinal) => pod(ordinal, { metadata: { creationTimestamp: ago(50 + 10 * ordinal) } })),
      events: [2, 1, 0].map((ordinal) =>
        event('StatefulSet', 'web', 'SuccessfulDelete', `Delete Pod web-${ordinal} in StatefulSet web successful`, {
          metadata: { name: `e${ordinal}` },
          lastTimestamp: ago(60 + 10 * ordinal),
        }),
      ),
    }),
    path: [],
    state: 'fine',
    says: '',
    never: 'data-web',
  },
  {
    name: 'a pod deleted manually after a rollout was not scaled away',
    subject: web,
    world: changed(healthy(), {
      pods: [pod(2, { metadata: { creationTimestamp: ago(100) } })],
      events: [
        event('StatefulSet', 'web', 'SuccessfulDelete', 'Delete Pod web-2 in StatefulSet web successful', {
          lastTimestamp: ago(900),
        }),
        event('StatefulSet', 'web', 'SuccessfulCreate', 'Create Pod web-2 in StatefulSet web successful', {
          lastTimestamp: ago(100),
          count: 3,
        }),
      ],
    }),
    path: [],
    state: 'fine',
    says: '',
    never: 'data-web',
  },
  {
    name: 'the claim of the highest member was recreated, detected from events',
    subject: web,
    world: changed(healthy(), {
      claims: [claim(2, { metadata: { creationTimestamp: ago(90) } })],
      volumes: [zoned(2, 'z2', { metadata: { creationTimestamp: ago(88) } })],
      events: [
        event(
          'StatefulSet',
          'web',
          'SuccessfulCreate',
          'Create Claim data-web-2 Pod web-2 in StatefulSet web success',
          {
            count: 2,
          },
        ),
      ],
    }),
    path: ['recreated-claim'],
    state: 'warned',
    reason: 'MemberClaimRecreated',
    says: 'claim data-web-2 of web-2 was deleted and recreated empty 90s ago',
  },
];

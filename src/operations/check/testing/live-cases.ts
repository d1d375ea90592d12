import type { KubeObject } from '../../../schema/object.ts';
import type { MemberFacts, SetDataFacts } from '../../base/member-facts.ts';
import type { Observed } from '../../base/observed.ts';
import {
  ago,
  changed,
  claim,
  healthy,
  node,
  pod,
  set,
  status,
  unready,
  volume,
  zoned,
} from '../../base/testing/objects.ts';
import type { CheckCase } from './cases.ts';

interface LiveCase extends Pick<CheckCase, 'check' | 'severity' | 'says'> {
  readonly world: Observed;
  readonly answers?: readonly SetDataFacts[];
}

const running = (part: object): object => ({ status: { containerStatuses: [status({ ready: true, ...part })] } });
const HOUR = 3600;
export const copy = (part: object): readonly KubeObject[] => [
  {
    apiVersion: 'batch/v1',
    kind: 'CronJob',
    metadata: { name: 'copy', namespace: 'shop', creationTimestamp: ago(240 * HOUR) },
    spec: { jobTemplate: { spec: { template: { spec: { containers: [{ args: ['pg_dump', '-h', 'web'] }] } } } } },
    ...part,
  },
];

const FOLLOWS = {
  role: 'follower',
  term: 1,
  received: 90,
  applied: 90,
  version: '17',
  format: null,
  voters: null,
  at: 0,
} as const;
const LEADS = { role: 'leader' } as const;
export function answering(votes: boolean, ...said: readonly Partial<MemberFacts>[]) {
  const members = said.map((part, ordinal) => ({ ...FOLLOWS, name: `web-${ordinal}`, ...part }));
  return {
    world: healthy(),
    answers: [{ set: 'web', namespace: 'shop', profile: 'any', unit: 'bytes', votes, members }],
  };
}

/** What only a cluster tells. */
export const LIVE_CASES: readonly LiveCase[] = [
  {
    check: 'no-leader',
    severity: 'warning',
    says: 'every member says that it follows: unless their leader is elsewhere, nothing can be written',
    ...answering(false, {}, {}, {}),
  },
  {
    check: 'member-lags',
    severity: 'risk',
    says: 'web-2 lacks the last 50 bytes',
    ...answering(false, LEADS, {}, { received: 40 }),
  },
  {
    check: 'member-silent',
    severity: 'note',
    says: 'nothing is known of the data of web-1: refused',
    ...answering(false, LEADS, { role: null, silent: 'refused' }, {}),
  },
  {
    check: 'voters-left',
    severity: 'risk',
    says: 'the database counts 5 voters, and there are 3 members: unless the others run elsewhere, strike them off',
    ...answering(true, LEADS, { voters: 5 }, {}),
  },
  {
    check: 'claims-differ',
    severity: 'risk',
    says: 'data-web-1 has 1Ti, data-web-0 10Gi and data-web-2 10Gi: the same data fills the smaller first',
    world: changed(healthy(), { claims: [claim(1, { spec: { resources: { requests: { storage: '1Ti' } } } })] }),
  },
  {
    check: 'class-gone',
    severity: 'risk',
    says: 'class old, which made its volumes, no longer exists: a member that is added or loses its claim stays Pending',
    world: changed(healthy(), {
      statefulSets: [
        set({ spec: { volumeClaimTemplates: [{ metadata: { name: 'data' }, spec: { storageClassName: 'old' } }] } }),
      ],
      volumes: [
        volume(0, {
          metadata: { annotations: { 'pv.kubernetes.io/provisioned-by': 'disks' } },
          spec: { storageClassName: 'old' },
        }),
      ],
    }),
  },
  {
    check: 'no-node-to-return-to',
    severity: 'risk',
    says: 'web-1 runs on n1, which is cordoned, and no other node can take it with its volume: after an update or eviction it stays Pending',
    world: changed(healthy(), {
      volumes: [zoned(1, 'far')],
      nodes: [
        node('n1', { metadata: { labels: { 'topology.kubernetes.io/zone': 'far' } }, spec: { unschedulable: true } }),
      ],
    }),
  },
  {
    check: 'images-differ',
    severity: 'warning',
    says: 'web-1 runs another program than the other members, under the same name postgres:17',
    world: changed(healthy(), { pods: [pod(1, running({ imageID: 'sha256:2' }))] }),
  },
  {
    check: 'restarts-often',
    severity: 'risk',
    says: 'db of web-1 was restarted 4 times, last 60m ago: it ended for want of memory',
    world: changed(healthy(), {
      pods: [
        pod(
          1,
          running({
            restartCount: 4,
            lastState: { terminated: { reason: 'OOMKilled', exitCode: 137, finishedAt: ago(HOUR) } },
          }),
        ),
      ],
    }),
  },
  {
    check: 'cluster-one-zone',
    severity: 'note',
    says: 'all 3 nodes that take pods are in zone a: its loss is the loss of all members',
    world: {
      ...healthy(),
      nodes: ['n0', 'n1', 'n2'].map((name) =>
        node(name, { metadata: { labels: { 'topology.kubernetes.io/zone': 'a' } } }),
      ),
    },
  },
  {
    check: 'volume-on-node',
    severity: 'note',
    says: 'the data of web-1 can be used on one node only: a node that is lost takes its copy with it',
    world: changed(healthy(), {
      volumes: [
        volume(1, {
          spec: {
            nodeAffinity: {
              required: {
                nodeSelectorTerms: [
                  { matchExpressions: [{ key: 'kubernetes.io/hostname', operator: 'In', values: ['n1'] }] },
                ],
              },
            },
          },
        }),
      ],
    }),
  },
  {
    check: 'reclaim-delete',
    severity: 'risk',
    says: 'whoever deletes a claim of it (or the namespace) deletes the data: pv-0, pv-1 and pv-2 have the reclaim policy Delete',
    world: healthy(),
  },
  {
    check: 'backup-late',
    severity: 'warning',
    says: 'CronJob copy, which makes its backups, last succeeded 3d ago',
    world: { ...healthy(), beside: copy({ status: { lastSuccessfulTime: ago(72 * HOUR) } }) },
  },
  {
    check: 'backup-late',
    severity: 'warning',
    says: 'CronJob copy, which makes its backups, has not succeeded once in 10d',
    world: { ...healthy(), beside: copy({}) },
  },
  {
    check: 'blocked-at-ordinal',
    severity: 'warning',
    says: 'it waits at ordinal 2: web-2 has not been Ready for 4m',
    world: changed(healthy(), { pods: [pod(2, unready(240))] }),
  },
];

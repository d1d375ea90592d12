import type { KubeObject } from '../../../schema/object.ts';
import type { SetDataFacts } from '../../base/member-facts.ts';
import type { Observed } from '../../base/observed.ts';
import {
  ago,
  changed,
  claim,
  container,
  healthy,
  node,
  pod,
  set,
  status,
  unready,
  volume,
  zoned,
} from '../../base/testing/objects.ts';
import { reporting } from '../../base/testing/reports.ts';
import type { CheckCase } from './cases.ts';

interface LiveCase extends Pick<CheckCase, 'check' | 'severity' | 'reason' | 'params'> {
  readonly world: Observed;
  readonly reports?: readonly SetDataFacts[];
}

const running = (part: object): object => ({ status: { containerStatuses: [status({ ready: true, ...part })] } });
const HOUR = 3600;
const restored = (world: ReturnType<typeof healthy>): ReturnType<typeof healthy> => ({
  ...world,
  statefulSets: world.statefulSets.map((set) => ({
    ...set,
    metadata: { ...set.metadata, annotations: { 'perdure.dev/unprotected': set.metadata.uid ?? '' } },
  })),
});

export const backupJob = (part: object): readonly KubeObject[] => [
  {
    apiVersion: 'batch/v1',
    kind: 'CronJob',
    metadata: { name: 'copy', namespace: 'shop', creationTimestamp: ago(240 * HOUR) },
    spec: { jobTemplate: { spec: { template: { spec: { containers: [{ args: ['pg_dump', '-h', 'web'] }] } } } } },
    ...part,
  },
];

const LEADER = { role: 'leader' } as const;

/** Findings that need a running cluster. */
export const LIVE_CASES: readonly LiveCase[] = [
  {
    check: 'no-memory-request',
    severity: 'note',
    params: { caveat: { kind: 'Admission', name: 'web-0' } },
    world: changed(healthy(), {
      statefulSets: [set({ spec: { template: { spec: { containers: [{ ...container(), resources: {} }] } } } })],
    }),
  },
  {
    check: 'data-not-kept',
    severity: 'warning',
    reason: 'DataNotOnVolume',
    params: { path: '/srv/db' },
    ...reporting(false, { ...LEADER, directory: '/srv/db' }, {}, {}),
  },
  {
    check: 'no-leader',
    severity: 'warning',
    reason: 'NoLeader',
    ...reporting(false, {}, {}, {}),
  },
  {
    check: 'member-lags',
    severity: 'warning',
    reason: 'MemberBehind',
    params: { members: [{ name: 'web-2', lag: 50 }] },
    ...reporting(false, LEADER, {}, { received: 40 }),
  },
  {
    check: 'member-unhealthy',
    severity: 'warning',
    reason: 'MembersUnhealthy',
    params: { members: [{ name: 'web-1' }] },
    ...reporting(false, LEADER, { healthy: { value: false } }, {}),
  },
  {
    check: 'member-silent',
    severity: 'warning',
    reason: 'MemberStateUnknown',
    params: { members: ['web-1'], error: 'refused' },
    ...reporting(false, LEADER, { role: null, silent: 'refused' }, {}),
  },
  {
    check: 'voters-left',
    severity: 'risk',
    reason: 'StaleVoters',
    params: { voters: 5, members: 3 },
    ...reporting(true, LEADER, { voters: 5 }, {}),
  },
  {
    check: 'version-unknown',
    severity: 'risk',
    reason: 'MajorVersionUnknown',
    world: reporting(false).world,
    reports: reporting(false, LEADER, { version: '12.22' }, {}).reports.map((each) => ({
      ...each,
      profile: 'postgresql',
    })),
  },
  {
    check: 'claims-differ',
    severity: 'risk',
    reason: 'ClaimSizesDiffer',
    params: { largest: { name: 'data-web-1', size: '1Ti' } },
    world: changed(healthy(), { claims: [claim(1, { spec: { resources: { requests: { storage: '1Ti' } } } })] }),
  },
  {
    check: 'class-gone',
    severity: 'risk',
    reason: 'StorageClassDeleted',
    params: { storageClass: 'old' },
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
    reason: 'NoNodeForReplacement',
    params: { pod: 'web-1', node: 'n1' },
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
    reason: 'ImageDigestsDiffer',
    params: { pods: ['web-1'] },
    world: changed(healthy(), { pods: [pod(1, running({ imageID: 'sha256:2' }))] }),
  },
  {
    check: 'restarts-often',
    severity: 'risk',
    reason: 'FrequentRestarts',
    params: { restarts: 4, exitReason: 'OOMKilled' },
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
    reason: 'ClusterHasOneZone',
    params: { zone: 'a' },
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
    reason: 'LocalVolume',
    params: { pods: ['web-1'] },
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
    reason: 'VolumesReclaimDelete',
    params: { volumes: ['pv-0', 'pv-1', 'pv-2'] },
    world: healthy(),
  },
  {
    check: 'backup-late',
    severity: 'warning',
    reason: 'BackupOverdue',
    params: { sinceMs: 72 * HOUR * 1000 },
    world: { ...healthy(), beside: backupJob({ status: { lastSuccessfulTime: ago(72 * HOUR) } }) },
  },
  {
    check: 'backup-late',
    severity: 'warning',
    reason: 'BackupNeverSucceeded',
    world: { ...healthy(), beside: backupJob({}) },
  },
  {
    check: 'restored-unprotected',
    severity: 'warning',
    reason: 'RestoredUnprotected',
    world: { ...restored(healthy()), beside: [] },
  },
  {
    check: 'blocked-at-ordinal',
    severity: 'warning',
    world: changed(healthy(), { pods: [pod(2, unready(240))] }),
  },
];

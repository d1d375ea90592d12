// Ways to stop a schedule's backups without a run that fails. They work on the local cluster and on the bed.
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { expect } from 'vitest';
import { parseAllDocuments } from 'yaml';
import type { Kube } from '../kubectl.ts';
import { root } from '../paths.ts';
import { postgres } from './postgres.ts';

const example = (name: string) =>
  parseAllDocuments(readFileSync(join(root, 'examples/backups', name), 'utf8')).map((each) => each.toJS());
const patch = (kube: Kube, change: object) =>
  kube.ok(['patch', 'backupschedule', 'db', '--type=merge', '-p', JSON.stringify(change)]);

/** Polls slowly, because many of these wait side by side for minutes. The test's timeout ends it. */
export async function statusOnce(kube: Kube, holds) {
  for (; ; await setTimeout(5000)) {
    const { status } = await kube.json(['get', 'backupschedule', 'db']);
    if (status?.tasks && holds(status)) return status;
  }
}

/** Starts PostgreSQL with a schedule that ships its log every minute, and returns after a run of that. */
export async function shipEveryMinute(kube: Kube): Promise<void> {
  const [schedule, ...others] = example('schedule.yaml');
  const { namespace } = kube;
  const reading = example('cluster-access.yaml').find(({ kind }) => kind === 'ClusterRoleBinding');
  const role = example('cluster-access.yaml').find(
    ({ kind, metadata }) => kind === 'ClusterRole' && metadata.name === reading.roleRef.name,
  );
  const metadata = { name: namespace };
  const subjects = [{ kind: 'ServiceAccount', name: 'backups', namespace }];
  const [service, set] = postgres('db');
  Object.assign(set.spec.template.spec.containers[0].readinessProbe, { periodSeconds: 10, timeoutSeconds: 10 });
  await kube.apply(
    service,
    set,
    ...others,
    { ...role, metadata },
    { ...reading, metadata, subjects, roleRef: { ...reading.roleRef, ...metadata } },
    { apiVersion: 'v1', kind: 'Secret', metadata: { name: 'store' } },
  );
  await kube.ok(['rollout', 'status', 'sts/db']);
  const spec = {
    ...schedule.spec,
    credentialsSecret: 'store',
    log: { schedule: '* * * * *' },
    test: undefined,
    objectives: undefined,
  };
  await kube.apply({ ...schedule, metadata: { name: 'db' }, spec });
  await statusOnce(
    kube,
    ({ tasks, conditions }) => tasks.log?.succeeded && !tasks.log.active && conditions[0].status === 'True',
  );
}

const deadWebhook = ({ namespace }: Kube) => ({
  apiVersion: 'admissionregistration.k8s.io/v1',
  kind: 'ValidatingWebhookConfiguration',
  metadata: { name: namespace },
  webhooks: [
    {
      name: 'jobs.example.com',
      admissionReviewVersions: ['v1'],
      sideEffects: 'None',
      clientConfig: { service: { namespace, name: 'gone' } },
      namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': namespace } },
      rules: [{ apiGroups: ['batch'], apiVersions: ['v1'], operations: ['CREATE'], resources: ['jobs'] }],
    },
  ],
});

/** A read from a named pipe never returns, like one from an NFS server that is gone. */
async function hangStore(kube: Kube) {
  const entry = '/backups/db-20200101t000000z';
  const command = ['sh', '-c', `mkdir -m 777 ${entry} && mkfifo -m 666 ${entry}/backup.yaml`];
  const containers = [
    { name: 'main', image: 'debian:12', command, volumeMounts: [{ name: 'store', mountPath: '/backups' }] },
  ];
  const volumes = [{ name: 'store', persistentVolumeClaim: { claimName: 'backups' } }];
  await kube.apply({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'hang' },
    spec: { restartPolicy: 'Never', containers, volumes },
  });
  await kube.ok(['wait', 'pod/hang', '--for=jsonpath={.status.phase}=Succeeded', '--timeout=2m']);
}

/** Each with what `why` must say. */
export const WAYS: Record<string, [stop: (kube: Kube) => Promise<unknown>, cause: RegExp]> = {
  suspended: [(kube) => patch(kube, { spec: { suspend: true } }), /suspended/],
  quota: [(kube) => kube.ok(['create', 'quota', 'pods', '--hard=pods=1']), /exceeded quota/],
  'no-room': [(kube) => patch(kube, { spec: { resources: { requests: { cpu: '10000' } } } }), /Insufficient cpu/],
  'no-secret': [(kube) => kube.ok(['delete', 'secret', 'store']), /secret .*store.* not found/],
  'no-account': [(kube) => kube.ok(['delete', 'serviceaccount', 'backups']), /serviceaccount .*backups.* not found/],
  'no-key': [(kube) => patch(kube, { spec: { encryptionKey: { secret: 'age' } } }), /secret .*age.* not found/],
  'dead-webhook': [(kube) => kube.apply(deadWebhook(kube)), /jobs\.example\.com/],
  'hung-store': [hangStore, /, has not ended|no progress/],
  'half-deleted': [
    async (kube) => {
      await patch(kube, { metadata: { finalizers: ['example.com/hold'] } });
      await kube.ok(['delete', 'backupschedule', 'db', '--wait=false']);
    },
    /being deleted/,
  ],
};

/** What `why` says of the database's backups. `start` starts a command. */
export async function whyLate({ namespace }: Kube, start): Promise<string | undefined> {
  const { stdout } = await start(['why', 'sts/db', '-n', namespace, '-o', 'json']).done;
  return JSON.parse(stdout).findings.find(({ cause }) => cause === 'backup-late')?.says;
}

export async function expectNoticed(kube: Kube, [stop, cause], start): Promise<void> {
  await stop(kube);
  const stoppedAt = Date.now();
  const isFalse = ({ type, status }) => ['Current', 'Succeeding'].includes(type) && status === 'False';
  const { conditions, tasks } = await statusOnce(kube, (status) => status.conditions.some(isFalse));
  const { type, reason, lastTransitionTime } = conditions.find(isFalse);
  const minuteOf = (ms: number) => Math.floor(ms / 60_000);
  // A run that had begun may still have succeeded.
  const times =
    minuteOf(Date.parse(lastTransitionTime)) - minuteOf(Math.max(stoppedAt, Date.parse(tasks.log.lastSuccessTime)));
  const says = await whyLate(kube, start);
  console.log(JSON.stringify({ way: kube.namespace, type, reason, times, says }));
  expect(times).toBeLessThanOrEqual(2);
  expect(says).toMatch(cause);
  expect(await kube.ok(['get', 'events', `--field-selector=reason=${reason}`, '-o', 'name'])).toContain('db');
  if (stop === hangStore) await statusOnce(kube, (status) => /replaced.*no progress/.test(status.tasks.log.error));
}

import { expect, it } from 'vitest';
import { readObjects } from '../../client/manifests/index.ts';
import { observedInManifests } from './manifests.ts';
import { survey } from './survey.ts';

const labels = { app: 'db' };
const database = ({ env = [], claimLabels = {} } = {}) => ({
  ...{ apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { name: 'db' } },
  spec: {
    selector: { matchLabels: labels },
    volumeClaimTemplates: [{ metadata: { name: 'data', labels: claimLabels }, spec: {} }],
    template: {
      metadata: { labels },
      spec: {
        containers: [{ name: 'db', image: 'postgres:17.2', env, volumeMounts: [{ name: 'conf', mountPath: '/conf' }] }],
        volumes: [{ name: 'conf', configMap: { name: 'conf' } }],
      },
    },
  },
});
const config = (text) => ({ apiVersion: 'v1', kind: 'ConfigMap', metadata: { name: 'conf' }, data: { file: text } });
const velero = (template, rest = {}) => ({
  ...{ apiVersion: 'velero.io/v1', kind: 'Schedule', metadata: { name: 'daily', namespace: 'velero' } },
  spec: { template, ...rest },
});

async function isCalledUnprotected(objects) {
  const manifests = await readObjects(objects.map((each) => JSON.stringify(each)).join('\n---\n'), 'test');
  return survey(observedInManifests(manifests, 'shop'), 0).findings.some(({ check }) => check === 'no-backup');
}

it.each([
  ['WAL-G in a variable', database({ env: [{ name: 'WALG_FILE_PREFIX', value: '/archive' }] })],
  ['pgBackRest in postgresql.conf', database(), config("archive_command = 'pgbackrest archive-push %p'")],
  ['Barman in the YAML of Patroni', database(), config('  archive_command: barman-wal-archive host db %p')],
  ['Velero for all namespaces', database(), velero({})],
  [
    'Velero for its labels',
    database(),
    velero({ includedNamespaces: ['sh*'], labelSelector: { matchLabels: labels } }),
  ],
])('accepts %s as a backup', async (_, ...objects) => {
  expect(await isCalledUnprotected(objects)).toBe(false);
});

it.each([
  ['a comment', database(), config("# archive_command = 'wal-g wal-push %p'")],
  [
    'a setting of Perdure',
    { ...database(), metadata: { name: 'db', annotations: { 'perdure.dev/snapshot-repository': 's3' } } },
  ],
  ['a paused schedule', database(), velero({}, { paused: true })],
  ['another namespace', database(), velero({ includedNamespaces: ['shop2'] })],
  ['an excluded namespace', database(), velero({ excludedNamespaces: ['shop'] })],
  ['other labels', database(), velero({ orLabelSelectors: [{ matchLabels: { app: 'web' } }] })],
  ['a schedule without claims', database(), velero({ includedResources: ['configmaps'] })],
  ['a schedule without volumes', database(), velero({ snapshotVolumes: false })],
  ['an excluded claim', database({ claimLabels: { 'velero.io/exclude-from-backup': 'true' } }), velero({})],
])('is not misled by %s', async (_, ...objects) => {
  expect(await isCalledUnprotected(objects)).toBe(true);
});

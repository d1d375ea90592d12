import { expect, it } from 'vitest';
import { redirectServices } from './aliases.ts';

function workloadOf(app: string) {
  const template = { metadata: { labels: { app } }, spec: { containers: [{ name: 'db', image: 'postgres' }] } };
  return { kind: 'StatefulSet', metadata: { name: app }, spec: { selector: { matchLabels: { app } }, template } };
}

it('keeps a former Service from being pruned by Argo CD, and from keeping its application out of sync', async () => {
  const service = {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'old' },
    spec: { selector: { app: 'old' }, ports: [{ port: 5432 }] },
  };
  const migration = { own: [{ workload: workloadOf('new') }], replaces: [{ workload: workloadOf('old') }] };
  const written = [];
  const client = { get: async () => service, update: async (_, object) => written.push(object.metadata.annotations) };
  await redirectServices(
    { client, warn() {} },
    { namespace: 'shop', objects: [], migration },
    { objects: [service], workload: workloadOf('old') },
  );
  expect(written).toMatchObject([
    {
      'argocd.argoproj.io/sync-options': 'Prune=false,Delete=false',
      'argocd.argoproj.io/compare-options': 'IgnoreExtraneous',
    },
  ]);
});

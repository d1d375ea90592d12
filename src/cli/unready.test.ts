import { expect, it } from 'vitest';
import type { Client } from '../client/client.ts';
import type { KubeObject } from '../schema/object.ts';
import { explainUnready } from './unready.ts';

it('prints commands for this cluster, whatever kubectl’s current context is', async () => {
  const pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: 'db', namespace: 'shop', uid: 'pod', creationTimestamp: '2026-01-01T00:00:00Z' },
    spec: { containers: [{ name: 'c', image: 'none' }], nodeName: 'n' },
    status: {
      phase: 'Pending',
      containerStatuses: [
        { name: 'c', image: 'none', state: { waiting: { reason: 'ImagePullBackOff', message: 'there is none' } } },
      ],
    },
  } as unknown as KubeObject;
  const node = {
    metadata: { name: 'n', uid: 'node' },
    spec: {},
    status: { conditions: [{ type: 'Ready', status: 'True' }] },
  };
  const client = {
    list: async ({ resource }: { resource: string }) => ({
      items: resource === 'pods' ? [pod] : resource === 'nodes' ? [node] : [],
      resourceVersion: '1',
    }),
  } as unknown as Client;
  const dataDir = " --data-dir '/my data'";
  const reach = { kubectl: "kubectl --kubeconfig '/my data/kubeconfig'", reach: dataDir, dataDir };
  const text = await explainUnready(client, [{ object: pod, lack: { text: 'Pending' } }], { timeout: '8s' }, reach);
  const commands = text.split('\n').filter((line) => line.includes('$ kubectl'));
  expect(commands.length).toBeGreaterThan(0);
  for (const command of commands) expect(command).toContain(`$ ${reach.kubectl} -n shop `);
});

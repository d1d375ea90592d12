import { expect, it } from 'vitest';
import { StatusError } from '../../schema/status.ts';
import { ago, container, NOW, pod } from '../base/testing/objects.ts';
import { readReferences } from './read-references.ts';

it('tells a missing Secret from a forbidden one, and dates only writes of data', async () => {
  const managedFields = [
    { time: ago(60), fieldsV1: { 'f:data': {} } },
    { time: ago(5), fieldsV1: { 'f:metadata': {} } },
  ];
  const get = async (_: unknown, name: string) => {
    if (name === 'gone') throw new StatusError(404, 'NotFound', name);
    if (name === 'hidden') throw new StatusError(403, 'Forbidden', name);
    return { metadata: { creationTimestamp: ago(600), managedFields }, data: { p: '' } };
  };
  const envFrom = ['login', 'gone', 'hidden'].map((name) => ({ secretRef: { name } }));
  const { referenced, unseen } = await readReferences({ get } as never, [
    pod(0, { spec: { containers: [container({ envFrom })] } }),
  ]);
  expect(referenced).toMatchObject([
    { name: 'login', keys: ['p'], writtenAt: NOW - 60_000 },
    { name: 'gone', keys: null },
  ]);
  expect(unseen.referenced).toContain('Secret hidden');
});

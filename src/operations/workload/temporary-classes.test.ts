import { expect, it } from 'vitest';
import { contextOf } from '../base/context.ts';
import { newTwinOf, temporaryClassFor } from './temporary-classes.ts';

const annotations = { 'storageclass.kubernetes.io/is-default-class': 'true' };
const SAFE = {
  metadata: { name: 'safe', annotations },
  provisioner: 'p',
  parameters: { encrypted: 'true' },
  reclaimPolicy: 'Retain',
};
const PLAIN = { metadata: { name: 'plain' }, provisioner: 'p', reclaimPolicy: 'Delete' };
const classFor = (name, items, allowed = false) =>
  temporaryClassFor(
    contextOf({ client: { list: async () => ({ items }), create: async () => ({ status: { allowed } }) } }),
    name,
  );

it.for(['safe', undefined])('moves a claim of the class %s to a twin that deletes its volume', async (name) => {
  expect(await classFor(name, [SAFE, PLAIN, newTwinOf(SAFE)])).toEqual({ name: 'safe-perdure-temporary' });
});

it('takes no class with other parameters', async () => {
  expect(await classFor('safe', [SAFE, PLAIN])).toHaveProperty('whyRetained');
});

it('keeps a class whose volumes go anyway', async () => {
  expect(await classFor('plain', [SAFE, PLAIN])).toEqual({ name: 'plain' });
  expect(await classFor('safe', [SAFE], true)).toEqual({ name: 'safe' });
});

import { expect, it } from 'vitest';
import { forbidden } from '../../../schema/status.ts';
import { CORDON, whyCordoned } from './cordons.ts';

const nodes = async () => ({
  items: ['cordoned', 'open'].map((name) => ({
    metadata: { name, labels: { name } },
    spec: { unschedulable: name === 'cordoned' },
  })),
});
const denied = () => Promise.reject(forbidden({ group: '', resource: 'nodes' }, '', 'no access'));
const volumeOn = (...values) => ({
  spec: {
    nodeAffinity: {
      required: { nodeSelectorTerms: [{ matchExpressions: [{ key: 'name', operator: 'In', values }] }] },
    },
  },
});

async function check(list, volume, tolerations = []) {
  const warnings = [];
  const context = { client: { list }, warn: (_kind, message) => warnings.push(message) };
  return { why: await whyCordoned(context, { metadata: { name: 'db-0' }, spec: { tolerations } }, [volume]), warnings };
}

it('refuses only if no node of the volume accepts the pod', async () => {
  const accepted = { why: null, warnings: [] };
  expect((await check(nodes, volumeOn('cordoned'))).why).toContain('db-0 could not start again');
  expect(await check(nodes, volumeOn('cordoned', 'open'))).toEqual(accepted);
  expect(await check(nodes, volumeOn('cordoned'), [{ ...CORDON, operator: 'Exists' }])).toEqual(accepted);
});

it('warns if the nodes or a volume cannot be read', async () => {
  const unknown = { why: null, warnings: [expect.stringContaining('it is not known')] };
  expect(await check(denied, volumeOn('open'))).toEqual(unknown);
  expect(await check(nodes, null)).toEqual(unknown);
});

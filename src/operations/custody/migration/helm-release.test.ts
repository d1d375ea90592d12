import { expect, it } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { whyNotKeepable, withKeptService } from './helm-release.ts';

const object = (kind: string, name: string, more = '') =>
  `---\n# Source: chart/templates/all.yaml\nkind:   ${kind}\nmetadata:\n  name: ${name}\n${more}`;

it.each(['', '  annotations:\n', '  annotations: {a: b}\n'])('marks only the one Service, with %j', (annotations) => {
  const before = object('StatefulSet', 'db');
  const after = object('Service', 'other');
  const kept = withKeptService(before + object('Service', 'db', annotations) + after, 'db');
  expect([kept.startsWith(before), kept.endsWith(after)]).toEqual([true, true]);
  expect(parseAllDocuments(kept)[1].toJS().metadata.annotations).toEqual({
    ...(annotations.includes('a: b') && { a: 'b' }),
    'helm.sh/resource-policy': 'keep',
  });
  expect(withKeptService(kept, 'db')).toBe(kept);
});

it.each([
  [{ writable: 'shop', configMaps: [] }, {}, undefined],
  [{ writable: 'other', configMaps: [] }, {}, 'you may not list secrets in namespace shop'],
  [{ writable: 'shop', configMaps: [] }, { 'helm.toolkit.fluxcd.io/namespace': 'flux' }, 'in namespace flux'],
  [{ writable: 'shop', configMaps: [{}] }, {}, 'it is in a ConfigMap'],
])('foresees a record that it cannot change: %j, %j', async ({ writable, configMaps }, labels, cause) => {
  const client = {
    create: async (_, { spec }) => ({ status: { allowed: spec.resourceAttributes.namespace === writable } }),
    list: async () => ({ items: configMaps }),
  };
  const service = { metadata: { name: 'db', labels, annotations: { 'meta.helm.sh/release-name': 'app' } } };
  expect(await whyNotKeepable({ client }, 'shop', service)).toEqual(cause && expect.stringContaining(cause));
});

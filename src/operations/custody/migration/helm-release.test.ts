import { expect, it } from 'vitest';
import { parseAllDocuments } from 'yaml';
import { withKeptService } from './helm-release.ts';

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

import { expect, it } from 'vitest';
import { outlineIn, outlineOf, storedForm, withOutlines } from './secret-outlines.ts';

const applied = { 'kubectl.kubernetes.io/last-applied-configuration': '{"stringData":{"password":"hunter2"}}' };
const secret = { kind: 'Secret', metadata: { name: 'db', annotations: applied }, data: { password: btoa('hunter2') } };
const set = { kind: 'StatefulSet', metadata: { name: 'db' } };

it('stores no value without encryption, and nothing that kubectl would apply as a Secret', () => {
  const stored = storedForm([secret, set], false);
  expect(JSON.stringify(stored)).not.toMatch(new RegExp(`hunter2|${btoa('hunter2')}`));
  expect(stored.map(({ kind }) => kind)).toEqual(['StatefulSet']);
  const [outline, workload] = withOutlines(stored);
  expect([outlineIn(outline), workload]).toEqual([{ keys: ['password'], wasAsked: true }, set]);
});

it('encrypts values only if they were asked for', () => {
  expect(withOutlines(storedForm([secret, set], true))).toEqual([secret, set]);
  expect(withOutlines(storedForm([outlineOf(secret, false), set], true))[0].data).toBeUndefined();
});

it('prefers a Secret that the user has added to the manifests', () => {
  expect(withOutlines([...storedForm([secret, set], false), secret])).toEqual([set, secret]);
});

it('stores no hash of a Secret without encryption', () => {
  const template = { metadata: { annotations: { 'checksum/secret': 'f00d', 'checksum/config': 'cafe' } } };
  const annotations = { 'kubectl.kubernetes.io/last-applied-configuration': JSON.stringify(template) };
  const hashed = { ...set, metadata: { annotations }, spec: { template } };
  const stored = JSON.stringify(storedForm([hashed], false));
  expect([stored.includes('f00d'), stored.includes('cafe')]).toEqual([false, true]);
  expect(storedForm([hashed], true)).toEqual([hashed]);
});

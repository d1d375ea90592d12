import { expect, test } from 'vitest';
import { CheckerBench } from './testing.ts';
import { V10 } from './v10-chosen-node.ts';

const CLAIM = 'core/persistentvolumeclaims/default/data-web-0';
const on = (node: string | undefined): object => ({
  annotations: node === undefined ? {} : { 'volume.kubernetes.io/selected-node': node },
});

function after(node: string | undefined, spec: object = {}): readonly string[] {
  const b = new CheckerBench(V10);
  b.put(CLAIM, { metadata: on('n1'), spec });
  b.put(CLAIM, { metadata: on(node), spec });
  return b.violations;
}

test('a claim keeps its node, or is given back without a volume', () => {
  expect([...after('n1'), ...after(undefined)]).toEqual([]);
});

test('a claim that is sent to another node, or loses the one its volume was made for, fires', () => {
  expect(after('n2')[0]).toContain('changed its selected node from n1 to n2');
  expect(after(undefined, { volumeName: 'v' })[0]).toContain('lost its selected node');
});

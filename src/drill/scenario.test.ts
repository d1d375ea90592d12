import { describe, expect, it } from 'vitest';
import { OperationError } from '../operations/base/context.ts';
import { ScenarioError } from '../simulator/what-if/grammar.ts';
import { DEFAULT_SCENARIO, type FaultStep, roundsOfDocument, roundsOfWords } from './scenario.ts';
import { faultOf, type Placement } from './targets.ts';

const shapeOf = (words: string) => roundsOfWords(words)?.map(({ steps }) => steps.map((step) => step.do).join(' '));

describe('rounds', () => {
  it.each([
    [DEFAULT_SCENARIO, ['kill', 'pause', 'partition', 'power-off', 'power-off', 'disk-full']],
    ['lose-zone a then wait 1m then restore-zone a then restart', ['power-off wait heal', 'restart']],
    ['lose-node leader then wait 1m then kill leader', ['power-off wait', 'kill']],
    [
      'kill leader then partition node-1 then pause follower then restore-node node-1',
      ['kill', 'partition pause heal'],
    ],
    ['pause follower then kill leader then heal then wait 5s', ['pause kill heal', 'wait']],
    ['drain node-1 then drain node-2 then uncordon node-1 then uncordon node-2', ['drain drain heal heal']],
    ['start', []],
  ])('%s', (words, rounds) => expect(shapeOf(words)).toEqual(rounds));

  it('reads the same steps from a file', () => {
    const steps = [{ partition: { pod: 'leader', direction: 'inbound', for: '5s' } }, 'power-cut'];
    expect(roundsOfDocument({ steps }, 'file')).toEqual(
      roundsOfWords('partition pod=leader direction=inbound for=5s then power-cut'),
    );
  });

  it.each([
    'restore-node node-1',
    'lose-node node-1 then uncordon node-1',
    'partition node=node-1 zone=a',
    'lose-packets leader percent=100',
    'kill',
    'kill leader then lag db-1',
  ])('rejects "%s"', (words) => expect(() => roundsOfWords(words)).toThrow(ScenarioError));
});

describe('targets', () => {
  const members = [1, 2, 3].map((n) => ({ name: `db-${n - 1}`, node: `node-${n}`, leads: n === 2 }));
  const nodes = ['a', 'b', 'c', 'b'].map((zone, index) => ({ name: `node-${index + 1}`, zone }));
  const placement: Placement = { namespace: 'shop', nodes, members, pods: members };
  const targetOf = (words: string, where = placement) =>
    faultOf(roundsOfWords(words)?.[0]?.steps[0] as FaultStep, where).target;

  it.each([
    ['kill leader', { pods: ['shop/db-1'] }],
    ['kill follower', { pods: ['shop/db-2'] }],
    ['kill all', { pods: ['shop/db-0', 'shop/db-1', 'shop/db-2'] }],
    ['partition leader', { nodes: ['node-2'] }],
    ['lose-node db-0', { nodes: ['node-1'] }],
    ['lose-zone leader', { nodes: ['node-2', 'node-4'] }],
    ['partition zone=c', { nodes: ['node-3'] }],
    ['power-cut', { nodes: ['node-1', 'node-2', 'node-3', 'node-4'] }],
  ])('%s', (words, target) => expect(targetOf(words)).toEqual(target));

  it('rejects what does not exist', () => {
    expect(() => targetOf('lose-zone d')).toThrow(OperationError);
    expect(() => targetOf('kill follower', { ...placement, members: members.slice(1, 2) })).toThrow(OperationError);
  });
});

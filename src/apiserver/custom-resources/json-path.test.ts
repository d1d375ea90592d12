import { expect, it } from 'vitest';
import { jsonPath } from './json-path.ts';

const thing = {
  apiVersion: 'v1',
  kind: 'Thing',
  metadata: { name: 'a', labels: { 'strimzi.io/cluster': 'c', '9': 'n' } },
  status: {
    conditions: [
      { type: 'Ready', status: 'True', n: 1, by: { name: 'x' } },
      { type: 'Synced', status: 'False', n: 10 },
    ],
  },
};

// As kubectl prints them.
it.for([
  ['.metadata.labels.strimzi\\.io/cluster', 'c'],
  ['.metadata.labels.9', 'n'],
  ['.status.conditions[-1:].type', 'Synced'],
  ['.status.conditions[].type', 'Ready'],
  ['.status.conditions[:1].type', 'Ready'],
  ['.status.conditions[1].type', 'Synced'],
  ['.status.conditions[*].type', 'Ready Synced'],
  ['.status.conditions[?(@.type=="Ready")].status', 'True'],
  [".status.conditions[?(@.type != 'Ready')].status", 'False'],
  ['.status.conditions[?(@.n>2)].type', 'Synced'],
  ['.status.conditions[?(@.by.name=="x")].type', 'Ready'],
  ['.status.conditions[?(@.by)].type', 'Ready'],
  ['.status..by.name', 'x'],
  ['.status.conditions[0].by.*', 'x'],
  ['.status.none', ''],
])('reads %s', ([path, printed]) => {
  expect(jsonPath(path)(thing).join(' ')).toBe(printed);
});

it('finds nothing at a path that it cannot parse', () => {
  expect(jsonPath('.status[')(thing)).toEqual([]);
});

import { expect, it } from 'vitest';
import { otherVersionIn } from './stand-in.ts';

const onHost = { reason: 'ProgramOfMachine', involvedObject: { name: 'db-0', fieldPath: 'spec.containers{db}' } };

it.for([
  ['postgres:17', [onHost], 'OtherVersion'],
  ['postgres:15', [onHost], undefined],
  ['spilo:3.2', [], undefined],
])('judges PostgreSQL 15.18 in place of %s', ([image, events, reason]) => {
  const pod = { metadata: { name: 'db-0' }, spec: { containers: [{ name: 'db', image }] } };
  expect(otherVersionIn([pod], [{ name: 'db-0', version: '15.18' }], events)?.reason).toBe(reason);
});

import { expect, it } from 'vitest';
import { derive } from './replication.ts';

it('keeps the members whose roles a restart would swap back', () => {
  const container = { command: ['sh', '-c', '[ $POD = r-0 ] || X="--replicaof r-0.r 6379"; exec redis-server $X'] };
  const objections = (...roles) => {
    const all = roles.map((role, n) => ({ peer: { name: `r-${n}`, pod: {}, container }, answers: [`role:${role}\n`] }));
    return all.map((own) => derive(own, all).mayStop?.why.reason);
  };
  expect(objections('master', 'slave', 'slave')).toEqual([undefined, undefined, undefined]);
  expect(objections('slave', 'master', 'slave')).toEqual(['RoleNotConfigured', 'RoleNotConfigured', undefined]);
});

import { expect, it } from 'vitest';
import { resumeBackups } from './schedules.ts';

const schedule = (name: string, spec = {}) => ({ metadata: { name }, spec });
async function after(items, { wereLost = true, kind = 'StatefulSet' } = {}) {
  const [started, warnings] = [[], []];
  const client = { list: async () => ({ items: await items }), patch: async (_, name) => started.push(name) };
  const context = { client, clock: { now: () => 0 }, warn: (_, text) => warnings.push(text) };
  await resumeBackups(context, [{ namespace: 'shop', set: { kind, metadata: { name: 'db' } } }], { wereLost });
  return { started, warnings: warnings.join() };
}

it('starts the schedules of the restored workload, and no others', async () => {
  const all = [schedule('db'), schedule('other'), schedule('web', { target: { deployment: 'db' } })];
  expect(await after(all)).toEqual({ started: ['db'], warnings: '' });
  expect(await after(all, { kind: 'Deployment' })).toEqual({ started: ['web'], warnings: '' });
});

it('says if no backup will follow, unless none was expected', async () => {
  expect((await after([schedule('other')])).warnings).toContain('perdure protect sts/db -n shop');
  expect((await after([schedule('db', { suspend: true })])).warnings).toContain('suspended');
  expect((await after(Promise.reject(new Error('forbidden')))).warnings).toContain('forbidden');
  expect((await after([], { wereLost: false })).warnings).toBe('');
});

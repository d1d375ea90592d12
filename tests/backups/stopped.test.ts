import { afterAll, beforeAll, describe, it } from 'vitest';
import { hasPostgres } from '../rig/backups/postgres.ts';
import { canRun, Site } from '../rig/backups/site.ts';
import { expectNoticed, shipEveryMinute, WAYS } from '../rig/backups/stopped.ts';

describe.skipIf(!canRun || !hasPostgres)('backups that stop without a failed run', { timeout: 15 * 60_000 }, () => {
  const site = new Site();
  beforeAll(() => site.start());
  afterAll(() => site.remove());

  it.concurrent.each(Object.keys(WAYS))('are noticed within two scheduled times: %s', async (name) => {
    const kube = await site.deploy(name, []);
    await shipEveryMinute(kube);
    await expectNoticed(kube, WAYS[name], (args) => site.spawn(...args));
  });
});

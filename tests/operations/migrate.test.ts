// What `perdure migrate` plans and proves, on the simulated cluster of the sequence search.
import { expect, it } from 'vitest';
import { STATEFUL_SETS } from '../../src/client/resources.ts';
import { migrate } from '../../src/operations/index.ts';
import { NAMESPACE as namespace } from '../sequences/database.ts';
import { render } from '../sequences/migration/charts.ts';
import { MigrationScene } from '../sequences/migration/scene.ts';
import { Process } from '../sequences/process.ts';
import { Scene } from '../sequences/scene.ts';

async function withRelease(differences, play) {
  const setup = { migrates: true, engine: 'postgresql', renames: true, ...differences };
  const scene = await Scene.start(1, setup, undefined, {}, new MigrationScene());
  const dryRun = async () => {
    const options = { namespace, name: 'db', store: false, manifests: render('second', setup), dryRun: true };
    const process = new Process(scene, { command: 'migrate' });
    const { result } = await process.run((context) => migrate(options, context));
    return (result?.risks ?? process.output).join('\n');
  };
  await scene.world.clock.settle(scene.install().then(() => play({ scene, dryRun }))).finally(() => scene.stop());
}

it.for([
  [3, /all members stop together/],
  [4, /would fill more than 95% of the 4Gi.*Give claim data-store-0 more storage/],
])('judges in a dry run whether %d GiB fit a claim of 4 GiB', ([gib, expected]) =>
  withRelease({ dataKib: gib * 2 ** 20 }, async ({ dryRun }) => expect(await dryRun()).toMatch(expected)));

it('names in a dry run the claim of a replica that is down', () =>
  withRelease({ hasReaders: true }, async ({ scene, dryRun }) => {
    expect(await dryRun()).not.toContain('only-copy');
    await scene.world.client.patch({ ...STATEFUL_SETS, namespace }, 'db-read', 'merge', {
      spec: { template: { spec: { nodeSelector: { pool: 'none' } } } },
    });
    await scene.pass(30_000);
    expect(await dryRun()).toMatch(/no member on data-db-read-0 is seen to follow.*only-copy/);
  }));

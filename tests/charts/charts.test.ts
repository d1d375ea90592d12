// The day-two commands on public Helm charts, under write load. See README.md.
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { NAMESPACES } from '../../src/client/resources.ts';
import { type Cluster, imagesFile, startCluster } from '../rig/cluster.ts';
import { connect } from '../rig/database.ts';
import { layoutFlag } from '../rig/harsh.ts';
import { retry } from '../rig/waiting.ts';
import { OPERATIONS, type Operation } from './operations.ts';
import { CHARTS, Release } from './release.ts';
import { SUBJECTS } from './subjects.ts';

/** Returns a line for the report. */
async function attempt(release: Release, operation: Operation): Promise<string> {
  const { writer } = release;
  await writer.call('takePause');
  let allowed: string[];
  const restarted = await release.restartedBy(async () => {
    allowed = await operation.run(release);
  });
  await writer.advances();
  const { seconds } = await writer.call('takePause');
  expect(
    restarted.filter((name) => !allowed.includes(name)),
    'needless restarts',
  ).toEqual([]);

  const password = await release.password();
  const byHelm = await release.restartedBy(() => release.helm('upgrade'));
  if (!operation.changesPods?.(release.subject)) expect(byHelm, 'restarts by helm upgrade').toEqual([]);
  expect(await release.password(), 'the password after helm upgrade').toBe(password);
  await writer.advances();
  const { acknowledged } = await writer.totals();
  expect(await retry('the data is read', writer.lost), 'lost writes').toEqual([]);
  return `write pause ${seconds.toFixed(1)} s, ${restarted.length} restarted, none of ${acknowledged} writes lost`;
}

if (!CHARTS) console.warn('Skipped: set PERDURE_CHARTS to a directory of charts. See tests/charts/README.md.');

describe.skipIf(!CHARTS)('chart', () => {
  let cluster: Cluster;
  beforeAll(async () => {
    const entries = Object.values(SUBJECTS).flatMap((subject) => subject.entries?.() ?? []);
    // The volumes are directories. Some hosts cannot grow a mounted loop volume, so `grow` would restart the members.
    cluster = await startCluster({ images: imagesFile('charts', entries), hasRealDisks: false, flags: [layoutFlag()] });
  });
  afterAll(() => cluster?.remove());

  for (const [name, subject] of Object.entries(SUBJECTS))
    describe.concurrent(name, () => {
      let release: Release;
      beforeAll(async () => {
        release = new Release(cluster, await connect(cluster), `${name}-${process.pid}`, subject);
        await release.install();
      });
      afterAll(() => release?.api.delete(NAMESPACES, release.kube.namespace));

      for (const [title, operation] of Object.entries(OPERATIONS))
        if (subject.operations?.includes(title) ?? operation.appliesTo?.(subject) ?? true)
          it(title, { concurrent: false }, async () =>
            console.log(`${name} ${title}: ${await attempt(release, operation)}`),
          );
    });
});

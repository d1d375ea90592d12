// What happens to a source while it has a standby. Each event ends with a standby that has every write.
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect } from 'vitest';
import { keyFileWith } from '../rig/backups/keys.ts';
import { canRun } from '../rig/backups/site.ts';
import { ENGINES, Pair, type SideName, startSides } from '../rig/backups/two-clusters.ts';
import { EmulatedCloud, hasEmulator } from '../rig/clouds/cloud.ts';
import { canBuild, importImage } from '../rig/images/database-images.ts';
import { steps } from '../rig/steps.ts';
import { until } from '../rig/waiting.ts';

const IMAGES = ['postgres:13', 'postgres:18'];

describe.skipIf(!canRun || !hasEmulator('s3') || !IMAGES.every(canBuild))('a standby', () => {
  const cloud = new EmulatedCloud('s3');
  let clusters: Awaited<ReturnType<typeof startSides>>;
  let pair: Pair;
  const step = steps(() => pair.describe());
  const onSource = (...args: string[]) => pair.run('prod', ...args, '-n', 'shop');

  const reasons = async (): Promise<string[]> => {
    const { items } = await pair.kube('dr').json(['get', 'events', '--field-selector=involvedObject.kind=Standby']);
    return items.map(({ reason }) => reason);
  };

  /** Runs an event after which the standby has to be loaded again. */
  async function reseeds(event: () => Promise<unknown>): Promise<void> {
    const [before] = await pair.volumes('dr');
    await pair.kube('dr').ok(['delete', 'events', '--field-selector=involvedObject.kind=Standby']);
    await event();
    await until('it has seen the change', async () => (await reasons()).includes('SourceChanged'), 400_000);
    await until('it is called current', async () => (await pair.current('dr')).status === 'True', 480_000);
    const { data } = await pair.kube('dr').json(['get', 'configmap', 'perdure-standby-db']);
    const [claim] = Object.values<string>(JSON.parse(data.record).copy.claims);
    expect((await pair.kube('dr').json(['get', 'pvc', claim])).spec.volumeName).not.toBe(before);
    await pair.untilCaughtUp('dr');
    await until('the old volume is gone', async () => !(await pair.volumes('dr')).includes(before));
    expect(await pair.volumes('dr')).toHaveLength(1);
  }

  async function cutOver(from: SideName, to: SideName): Promise<void> {
    const [began, lostBefore] = [Date.now(), await pair.lostIn(from)];
    await pair.run(from, ...pair.switchover(to));
    await pair.untilWritten(to);
    expect({ sides: pair.since(began).sides, lost: await pair.lostIn(to) }).toEqual({
      sides: [from, to],
      lost: lostBefore,
    });
  }

  const untilArmed = (side: SideName) =>
    until(`it can fail over in ${side}`, async () => {
      const { items } = await pair.kube(side).json(['get', 'datapolicies']);
      return items.some(({ status }) =>
        status.conditions.some(({ type, status }) => type === 'CanFailOver' && status === 'True'),
      );
    });

  beforeAll(async () => {
    clusters = await startSides();
    for (const { perdure } of [clusters.prod, clusters.dr])
      for (const image of IMAGES) await importImage(perdure, image);
    await cloud.start();
    pair = new Pair('shop', ENGINES.postgresql, cloud, clusters.sides);
    await pair.install(ENGINES.postgresql.objects(IMAGES[0]));
    pair.startWriting();
    await pair.protect();
    await pair.addStandby('dr');
  }, 900_000);
  afterAll(async () => {
    await pair?.remove();
    await clusters?.remove();
    cloud.stop();
  });

  step('is not current without a new key, and follows with it', async () => {
    const before = await pair.volumes('dr');
    const [old, next] = [readFileSync(pair.keyFile, 'utf8'), readFileSync(keyFileWith(1), 'utf8')];
    const setKey = (side: SideName, key: string) =>
      pair.kube(side).ok(['patch', 'secret', 'perdure-backup-db-key', '-p', JSON.stringify({ stringData: { key } })]);
    await setKey('prod', next);
    await until('it is not current', async () => (await pair.current('dr')).status === 'False', 400_000);
    writeFileSync(pair.keyFile, `${old}\n${next}`);
    for (const side of ['prod', 'dr'] as const) await setKey(side, `${old}\n${next}`);
    await pair.untilCaughtUp('dr');
    expect(await pair.volumes('dr')).toEqual(before);
  });

  step('is loaded again after a restore in place', () =>
    reseeds(() => onSource('restore', `${pair.store}/db`, '--key-file', pair.keyFile, '--in-place')),
  );

  step('is loaded again after a major upgrade', () =>
    reseeds(() => onSource('upgrade', 'sts/db', '--image', IMAGES[1], '--no-backup', '--yes')),
  );

  step('is loaded again after a migration, under its new name', async () => {
    const [, service, set] = JSON.parse(
      JSON.stringify(ENGINES.postgresql.objects(IMAGES[1])).replace(/("app":|"serviceName":)"db"/g, '$1"pg"'),
    );
    for (const { metadata } of [service, set]) metadata.name = 'pg';
    const manifests = join(pair.home, 'new.json');
    writeFileSync(manifests, JSON.stringify({ apiVersion: 'v1', kind: 'List', items: [service, set] }));
    await reseeds(async () => {
      await onSource('migrate', 'sts/db', '-f', manifests, '--yes');
      pair.workload = 'pg';
    });
  });

  step('follows a failover', async () => {
    const before = await pair.volumes('dr');
    await onSource('protect', `sts/${pair.workload}`, '--failover', '--yes');
    await untilArmed('prod');
    // A new follower lacks the log from before its copy, so a switchover before the next log run would leave a gap.
    await pair.untilCaughtUp('dr');
    await onSource('switchover', `sts/${pair.workload}`);
    await pair.untilCaughtUp('dr');
    expect(await pair.volumes('dr')).toEqual(before);
  });

  step('takes failover with it in a cut-over', async () => {
    await untilArmed('prod');
    await cutOver('prod', 'dr');
    await untilArmed('dr');
  });

  step('brings a rotated password back', async () => {
    await pair.run('dr', 'rotate', `sts/${pair.workload}`, '-n', 'shop', '--yes');
    await untilArmed('dr');
    const password = async (side: SideName) => (await pair.kube(side).json(['get', 'secret', 'db'])).data.password;
    expect(await password('prod')).not.toBe(await password('dr'));
    await cutOver('dr', 'prod');
    expect(await password('prod')).toBe(await password('dr'));
    await untilArmed('prod');
  });
});

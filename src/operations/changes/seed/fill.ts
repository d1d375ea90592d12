// Fills a replica's new volumes from a dump of the leader. The replica is not touched meanwhile.

import { PassThrough, Readable } from 'node:stream';
import { PERSISTENT_VOLUME_CLAIMS } from '../../../client/resources.ts';
import { createMarkers, findMarkers } from '../../backup/proof/markers.ts';
import { failedTo, OperationError } from '../../base/context.ts';
import type { PersistentVolumeClaim } from '../../base/observed.ts';
import { create } from '../../custody/created.ts';
import { bindingOf, parkedClaim } from '../../custody/swap/bindings.ts';
import { volumeOf } from '../../custody/swap/rebind.ts';
import { newSetId } from '../../custody/swap/swap.ts';
import { nameOf } from '../../workload/objects.ts';
import { type Member, rowsOf, type Values } from '../../workload/transfer/member.ts';
import { withProgress } from '../../workload/transfer/progress.ts';
import type { Run } from '../change.ts';
import { claimInService, type Incoming } from '../volumes/swap.ts';
import { type Loading, startLoader } from './loader.ts';
import type { Source } from './source.ts';

/** Pipes the dump into the loader. If one side fails, the other ends too, and the first error is reported. */
async function pipeDump({ context }: Run, { seeder, leader, format }: Source, loader: Member, values: Values) {
  const pipe = new PassThrough().on('error', () => {});
  let failure: Error | undefined;
  const fail = (error: Error): void => {
    failure ??= error;
    pipe.destroy(error);
  };
  const input = withProgress(context, pipe.iterator({ destroyOnReturn: false }));
  await Promise.all([
    leader
      .run(seeder.save, {}, { output: pipe })
      .catch(failedTo(context, `${leader.name} could not be dumped`))
      .then(() => pipe.end(), fail),
    loader
      .run(seeder.load(format), values, { input })
      .catch(failedTo(context, 'the dump could not be loaded'))
      .catch(fail),
  ]);
  if (failure !== undefined) throw failure;
}

/** Returns the new volumes, and the position in the leader's log from which they continue. @throws OperationError */
export async function fillVolumes(
  run: Run,
  source: Source,
  target: Omit<Loading, 'id' | 'paths'>,
  claims: readonly PersistentVolumeClaim[],
): Promise<{ readonly incoming: Incoming; readonly position: string }> {
  const { context, options, journal } = run;
  const { seeder, leader, locations, link, own, survey } = source;
  const id = newSetId(context, 'new');
  for (const claim of claims)
    await create(run, { ...PERSISTENT_VOLUME_CLAIMS, namespace: options.namespace }, parkedClaim(claim, id));
  const loader = await startLoader(run, { ...target, id, paths: locations.map(({ path }) => path) });
  const values = {
    token: journal.state.token,
    locations: locations.map(({ name, path }) => `${name}\t${path}`).join('\n'),
  };
  await pipeDump(run, source, loader, values);
  const rows = rowsOf(await loader.text(seeder.confirmLoad).catch(failedTo(context, 'the loaded data is wrong')));
  const position = rows.find(([kind]) => kind === 'position')?.[1];
  if (position === undefined) throw new OperationError(`the dump of ${leader.name} is incomplete`);
  const input = Readable.from([Buffer.from(seeder.following(position, link, own))]);
  await loader.run(seeder.follow, values, { input }).catch(failedTo(context, 'replication could not be set up'));
  if (locations.every(({ path }, index) => path === survey.data[index]?.path))
    await createMarkers(loader, await findMarkers(leader, survey));
  await loader.stop();
  const bindings = claims.map(async (claim) => {
    const staged = await claimInService(run, nameOf(parkedClaim(claim, id)));
    const volume = await volumeOf(context, staged);
    if (volume === null) throw new OperationError(`claim ${nameOf(staged)} has lost its volume`);
    return bindingOf(claim, volume, staged);
  });
  return { incoming: { id, bindings: await Promise.all(bindings), isSeeded: true }, position };
}

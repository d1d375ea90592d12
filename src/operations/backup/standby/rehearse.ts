// Rehearses a promotion on a copy of the standby's volumes, in a restore test.

import { PassThrough } from 'node:stream';
import { nameSuffix } from '../../../base/random.ts';
import { rfc3339Micro } from '../../../base/time.ts';
import { PERSISTENT_VOLUME_CLAIMS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { type Context, failedTo, OperationError } from '../../base/context.ts';
import { wipe } from '../../custody/effects.ts';
import { createdBy } from '../../custody/permits.ts';
import { nameOf } from '../../workload/objects.ts';
import type { Member } from '../../workload/transfer/member.ts';
import { withProgress } from '../../workload/transfer/progress.ts';
import { withLastMeasured } from '../history/measurement-file.ts';
import { createMarkers } from '../proof/markers.ts';
import { LOG_CONTENTS } from '../restore/checks.ts';
import { Execution } from '../restore/execution.ts';
import { loaderOf } from '../restore/load.ts';
import { MODES } from '../restore/mode.ts';
import { checkSetAside } from '../restore/preflight.ts';
import type { RestoreOptions } from '../restore/request.ts';
import type { RestoreResult } from '../restore/result.ts';
import type { DatabaseRun } from '../restore/run.ts';
import type { RestoreState } from '../restore/state.ts';
import { type Step, stepsOf } from '../restore/steps.ts';
import type { StoredBackup } from '../stored.ts';
import { catchUp } from './catch-up.ts';
import { workloadIn } from './follow.ts';
import { baseOf, plannedRun } from './run.ts';
import { type Site, type StoreSession, withStoreSession } from './session.ts';
import { memberClaimName, mount } from './volumes.ts';

/** The root of a volume may belong to another user, so only what is in it is copied. */
const PACK = 'cd "$1" && find . -mindepth 1 -maxdepth 1 ! -name lost+found | tar -cf - -T -';
const UNPACK = 'cd "$1" && tar -xf -';
const REPLACED_STEPS = ['checksum', 'load-files', 'check-files', 'load-log'];

async function copyDirectory(context: Context, from: Member, to: Member, path: string): Promise<void> {
  const stream = new PassThrough();
  const packing = from.run(['sh', '-c', PACK, 'sh', path], {}, { output: stream }).then(
    () => void stream.end(),
    (error: Error) => void stream.destroy(error),
  );
  await to.run(['sh', '-c', UNPACK, 'sh', path], {}, { input: withProgress(context, stream) }).finally(() => {
    stream.destroy();
    return packing;
  });
}

/** An init container may have put an empty database onto the test's new volume. */
async function empty(test: DatabaseRun, volume: string, path: string): Promise<void> {
  const { context, journal, target } = test;
  const claims = { ...PERSISTENT_VOLUME_CLAIMS, namespace: target.namespace };
  const claim = await context.client.get<KubeObject>(claims, memberClaimName(test, volume));
  await loaderOf(test).run(['mkdir', '-p', path]);
  await wipe(loaderOf(test), path, createdBy(journal.state.token, claim));
}

function copyStep(standby: DatabaseRun): Step {
  const { locations = [] } = standby.stored.backup.status.inventory ?? {};
  // An outer directory comes first, because it is emptied.
  const directories = locations.filter(({ role }) => role !== 'marker').sort((a, b) => a.path.length - b.path.length);
  return {
    name: 'load',
    description: "copy the standby's files",
    async run(run) {
      const loader = loaderOf(run as DatabaseRun);
      for (const { path, volume } of directories) {
        await empty(run as DatabaseRun, volume, path);
        await copyDirectory(run.context, loaderOf(standby), loader, path).catch(
          failedTo(run.context, `${path} could not be copied`),
        );
      }
      await createMarkers(loader, run.stored.backup.status.inventory?.markers ?? []);
    },
  };
}

/** Creates the test, and copies the standby into it. */
async function beginTest(outer: Context, session: StoreSession, base: StoredBackup, options: RestoreOptions) {
  const { copy, planned, obstacle } = await catchUp(session, base, { pauses: true, maySeed: false });
  if (obstacle !== undefined) throw new OperationError(`the standby does not follow its source: ${obstacle.message}`);
  const { testIn, queries = [], storageClass = session.standby.spec.storageClass } = options;
  const namespace = testIn ?? `restore-test-${nameSuffix(outer.random, 8)}`;
  const pieces = await withLastMeasured(planned.pieces, session.keyFile);
  const test = await plannedRun(outer, session, base, pieces, { namespace, mode: MODES.test, storageClass });
  await checkSetAside(outer, test.target, testIn);
  const run = { ...test, queries, ownsNamespace: testIn === undefined, standby: { span: copy.position.span } };
  if (copy.comparison !== undefined)
    run.found.checks.push({ name: LOG_CONTENTS, proves: 'contents', ...copy.comparison });
  const { loading, starting } = stepsOf(run);
  const fill = copyStep(await mount(session, planned, copy));
  const state: RestoreState = {
    mode: 'test',
    phase: 'preparing',
    command: undefined,
    token: nameSuffix(outer.random, 12),
    id: copy.id,
    path: base.address,
    startedAt: rfc3339Micro(outer.clock.now()),
    logPieces: pieces.length,
    recovered: { time: copy.position.holdsUntil },
    created: [],
  };
  const steps = loading.flatMap((step) =>
    REPLACED_STEPS.includes(step.name) ? [] : step.name === fill.name ? fill : step,
  );
  const execution = new Execution({ run, state, loading: steps, starting });
  await advancing(execution, (steps[steps.indexOf(fill) + 1] ?? starting[0])?.name);
  return execution;
}

const advancing = (execution: Execution, before?: string): Promise<void> =>
  execution.advance(before).catch(async (error: unknown) => {
    await execution.abort();
    throw error;
  });

/** The standby is locked only while it is copied. @throws OperationError; CheckFailed if its data is wrong */
export async function rehearse(context: Context, site: Site, options: RestoreOptions): Promise<RestoreResult> {
  const base = await baseOf(site);
  const locking = { workload: nameOf(workloadIn(base)), waits: true };
  const execution = await withStoreSession(context, site, locking, (session) =>
    beginTest(context, session, base, options),
  );
  await advancing(execution);
  const result = await execution.finish();
  // A verbatim log has checksums, so counts are enough to show that none of it is missing.
  const isCounted = base.backup.status.log?.cursors === undefined && result.evidence === 'counted';
  if (!result.verified && !isCounted)
    context.harm(
      'wrong-result',
      'the standby can be promoted, but its data was not compared in full with the source. Run "perdure backup --log --measure" there, and rehearse at once',
    );
  await execution.sweep();
  return { ...result, warnings: context.warnings };
}

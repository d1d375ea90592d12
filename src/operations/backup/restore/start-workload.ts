// Starts a workload whose claims were restored as files.

import { isReady } from '../../../api/shared/pod-state.ts';
import { parseTime } from '../../../base/time.ts';
import { PERSISTENT_VOLUME_CLAIMS } from '../../../client/resources.ts';
import { pause } from '../../base/context.ts';
import type { Pod, StatefulSet } from '../../base/observed.ts';
import { nullIfMissing } from '../../base/reads.ts';
import { counted } from '../../base/text.ts';
import { create } from '../../custody/created.ts';
import { claimIn, podsIn } from '../../workload/pods/claims.ts';
import { until, untilPod } from '../../workload/pods/wait.ts';
import { isDeployment, podsOfDeployment, resourceOf } from '../../workload/workload.ts';
import { isMetadataStore } from '../joint.ts';
import { annotatedHook, runHook } from '../volumes/hooks.ts';
import { CheckFailed } from './check-failed.ts';
import { provideOtherClaims } from './load.ts';
import type { Run } from './run.ts';
import { memberClaims } from './storage.ts';

const READY_MS = 60 * 60_000;
/**
 * How long the pods must stay Ready. A container without a readiness probe is Ready at once, even if it is about to
 * crash.
 */
const STEADY_MS = 3000;
/** The prefix of the pod annotations that give a command to check the restored data. */
const CHECK = 'check.restore.perdure.dev';

/**
 * Creates the members' claims before the StatefulSet controller does. They are then recorded as created by this
 * restore, so a rollback or the cleanup after a restore test deletes them.
 */
async function createEmptyClaims(run: Run): Promise<void> {
  const { namespace, set } = run.target;
  const { replicas = 1, ordinals } = set.spec;
  for (let index = 0; index < replicas; index++)
    for (const claim of memberClaims(set, (ordinals?.start ?? 0) + index, {}))
      if ((await claimIn(run.context, namespace, claim.metadata.name)) === null)
        await create(run, { ...PERSISTENT_VOLUME_CLAIMS, namespace }, claim);
}

export async function createWorkload(run: Run): Promise<void> {
  const { context, target, journal } = run;
  const { namespace, set } = target;
  const sets = { ...resourceOf(set), namespace };
  if ((await context.client.get(sets, set.metadata.name ?? '').catch(nullIfMissing)) === null) {
    await provideOtherClaims(run);
    if (isMetadataStore(run.stored.backup)) await createEmptyClaims(run);
    await create(run, sets, set);
  }
  await journal.save({ phase: 'committed' });
}

function memberNames(set: StatefulSet, pods: readonly Pod[]): readonly string[] {
  const { replicas = 1, ordinals } = set.spec;
  if (!isDeployment(set))
    return Array.from({ length: replicas }, (_, index) => `${set.metadata.name}-${(ordinals?.start ?? 0) + index}`);
  const own = podsOfDeployment(set, pods).filter(({ metadata }) => !metadata.deletionTimestamp);
  return own.slice(0, replicas).map(({ metadata }) => metadata.name ?? '');
}

const ready = (pod: Pod): boolean => isReady(pod);
const restarts = (pods: readonly Pod[]): string =>
  JSON.stringify(
    pods.map(({ metadata, status }) => [
      metadata.uid,
      status.containerStatuses?.map(({ restartCount }) => restartCount),
    ]),
  );

async function readyMembers({ context, target, patienceMs, journal }: Run): Promise<readonly Pod[]> {
  const { namespace, set } = target;
  const { replicas = 1, template } = set.spec;
  let names: readonly string[] = [];
  const members = async (): Promise<readonly Pod[]> =>
    (await podsIn(context, namespace)).filter(({ metadata }) => names.includes(metadata.name ?? ''));
  for (;;) {
    await until(context, `${set.metadata.name} has its pods`, async () => {
      names = memberNames(set, await podsIn(context, namespace));
      return names.length === replicas;
    });
    const owner = isDeployment(set) ? undefined : set.metadata.name;
    for (const name of names)
      await untilPod(context, { namespace, name, owner, withinMs: READY_MS, patienceMs, holds: ready });
    const rtoSeconds = Math.round(context.clock.now() - parseTime(journal.state.startedAt)) / 1000;
    const before = await members();
    if (replicas > 0 && template.spec.containers.some(({ readinessProbe }) => !readinessProbe))
      await pause(context, STEADY_MS);
    const after = await members();
    if (after.length < replicas || !after.every(ready) || restarts(after) !== restarts(before)) continue;
    await journal.save({ rtoSeconds: journal.state.rtoSeconds ?? rtoSeconds });
    return after;
  }
}

export async function checkWorkload(run: Run): Promise<void> {
  const { context, target, verify, found } = run;
  const pods = await readyMembers(run);
  const hasFiles = found.checks.some(({ name, result }) => name === 'files' && result === 'passed');
  const detail = `${counted(pods.length, 'pod')} became Ready${hasFiles ? ' on the restored files' : ''}`;
  // The backup's contents count as proven only if the `files` check passed and the application became Ready.
  const proves = hasFiles ? 'contents' : 'placement';
  found.checks.push({
    name: 'ready',
    proves,
    ...(pods.length > 0 ? { result: 'passed', detail } : { result: 'skipped', detail: 'it is scaled to zero' }),
  });
  for (const pod of verify ? pods : []) {
    const { name = '' } = pod.metadata;
    const hook = annotatedHook(pod, CHECK);
    if (hook === undefined) continue;
    const failure = await runHook(context, target.namespace, name, hook).catch((error: Error) => error);
    context.signal.throwIfAborted();
    const outcome = failure
      ? ({ result: 'failed', detail: `${name}: ${failure.message}` } as const)
      : ({ result: 'passed', detail: `it succeeded in ${name}` } as const);
    found.checks.push({ name: 'command', proves: 'contents', ...outcome });
    if (failure) throw new CheckFailed(found.checks);
  }
}

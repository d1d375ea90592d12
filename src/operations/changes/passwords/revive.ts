// A member that cannot start with the password in the Secret would block the rotation that takes that password back.
// So the Secret changes first, before every member has accepted the change.

import { PODS } from '../../../client/resources.ts';
import { StatusError } from '../../../schema/status.ts';
import { containersOf, isReady } from '../../base/facts/pod-facts.ts';
import type { Pod } from '../../base/observed.ts';
import { deleteObject } from '../../custody/effects.ts';
import { underLock } from '../../custody/permits.ts';
import type { Run } from '../change.ts';
import type { View } from '../gate/view.ts';
import type { Rotation } from './record.ts';
import { answeringServers, viewsOf } from './servers.ts';
import { writeSecret } from './steps.ts';

const isCrashing = (pod: Pod): boolean =>
  !isReady(pod) &&
  containersOf(pod).some(
    ({ status }) => !status?.ready && (status?.lastState?.terminated ?? status?.state?.terminated)?.exitCode,
  );

export const crashingIn = (views: readonly View[]): readonly Pod[] =>
  views.flatMap(({ snapshot }) => snapshot.facts.members.flatMap(({ pod }) => (pod && isCrashing(pod) ? pod : [])));

export async function revive(run: Run, rotation: Rotation): Promise<void> {
  for (const { isWritable, accepts, call } of await answeringServers(run, rotation))
    if (isWritable && accepts === 'old') await call('add');
  await writeSecret(run, rotation);
  // The kubelet reads the Secret again at each restart, so deleting a pod only cuts its backoff short. Do that only if
  // it can lose nothing, and ignore a refusal.
  for (const { metadata, spec, status } of crashingIn(await viewsOf(run, rotation.sets))) {
    const { namespace = '' } = metadata;
    const hasFiles = spec.volumes?.some(({ emptyDir, ephemeral }) => emptyDir ?? ephemeral);
    if (hasFiles || status.containerStatuses?.some(({ state }) => state?.running)) continue;
    await deleteObject(run.context, { ...PODS, namespace }, { metadata }, underLock(run.context)).catch(
      (error: unknown) => error instanceof StatusError || Promise.reject(error),
    );
  }
}

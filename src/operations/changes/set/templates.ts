import { deepEqual } from '../../../base/json.ts';
import type { KubeObject } from '../../../schema/object.ts';
import type { PersistentVolumeClaim } from '../../base/observed.ts';
import { reason } from '../../base/reason.ts';
import { listed } from '../../base/text.ts';
import { noted } from '../../base/warning.ts';
import { nameOf } from '../../workload/objects.ts';
import { NO_WORK, type Run, type Work } from '../change.ts';
import { whyBusy } from '../gate/judge.ts';
import type { View } from '../gate/view.ts';
import { type Storage, withStorage } from '../volumes/plan-moves.ts';
import { followsManifest, rememberingSizes } from './accepted-sizes.ts';
import { admitted, permissionsToReplace, replaceSet, whyNotReplaceable } from './replace.ts';

/** Plans setting the new class or size in the volumeClaimTemplates, so that new members match the existing claims. */
export async function planTemplates(
  run: Run,
  { set, snapshot }: View,
  templates: readonly string[],
  storage: Storage,
): Promise<Work> {
  if (templates.length === 0) return NO_WORK;
  const change = (manifest: KubeObject): KubeObject => {
    const volumeClaimTemplates = manifest.spec.volumeClaimTemplates.map((each: PersistentVolumeClaim) =>
      templates.includes(nameOf(each)) ? withStorage(each, storage) : each,
    );
    const marked = storage.size === undefined ? manifest : rememberingSizes(manifest, templates);
    return { ...marked, spec: { ...manifest.spec, volumeClaimTemplates } };
  };
  if (deepEqual(change(set).spec, set.spec)) return NO_WORK;
  const value = storage.size ?? `class ${storage.storageClass}`;
  const busy = whyBusy(snapshot);
  // Changing a template means recreating the StatefulSet, which is not always possible, for example during a rollout.
  // That rollout may be stuck on a full volume, so expanding the claims must still work. Skip the template update
  // instead of failing.
  const obstacle = whyNotReplaceable(set) ?? (busy?.reason === 'StatefulSetNotObserved' ? undefined : busy?.message);
  if (obstacle !== undefined) {
    run.context.warn(
      'next-step',
      reason(
        'ManifestsDiffer',
        {
          subject: `sts/${nameOf(set)}`,
          fields: ['volumeClaimTemplates'],
          command: run.journal.state.command,
          value,
          obstacle,
        },
        (p) =>
          `the volumeClaimTemplate does not get ${p.value}, because ${p.obstacle}. Manifests with ${p.value} may be rejected until ${p.subject} is recreated. Once that is possible, run: ${p.command}`,
      ),
    );
    return NO_WORK;
  }
  await admitted(run, change(set));
  const description = `recreate sts/${nameOf(set)} with ${value} in the template ${listed(templates)}; its pods keep running`;
  return {
    steps: [{ name: 'recreate', description, run: (within) => replaceSet(within, change) }],
    risks: noted('next-step', [
      storage.size !== undefined && followsManifest(change(set))
        ? `set ${value} in your manifest or Helm values too. The former size, as in helm rollback, is accepted only by perdure up or an operator with growth.manifests=true. Elsewhere, pass --keep-template to keep rollbacks working`
        : `set ${value} in your manifest or Helm values too, or their next apply is rejected`,
    ]),
    needs: await permissionsToReplace(run),
  };
}

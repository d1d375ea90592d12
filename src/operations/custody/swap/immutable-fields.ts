// Older data comes back with its older workload. The user's manifests describe the present one, and are rejected if an
// immutable field differs.

import { deepEqual } from '../../../base/json.ts';
import { compareQuantity } from '../../../base/quantity.ts';
import type { Context } from '../../base/context.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { reason } from '../../base/reason.ts';
import { listed } from '../../base/text.ts';
import { namedClaimsOf } from '../../workload/claims.ts';
import { nameOf, typed } from '../../workload/objects.ts';
import { claimIn } from '../../workload/pods/claims.ts';
import { templateNames } from '../../workload/volumes.ts';
import { isDeployment, referenceTo } from '../../workload/workload.ts';
import type { VolumeSet } from '../volume-sets/set.ts';
import { requestOf } from './bindings.ts';

const IMMUTABLE = ['selector', 'serviceName', 'podManagementPolicy', 'volumeClaimTemplates'] as const;

/** Returns the older workload with the present one's immutable fields, as far as its data cannot depend on them. */
export function withPresentFields(older: StatefulSet, present: StatefulSet): StatefulSet {
  if (isDeployment(older) || isDeployment(present)) return older;
  const { volumeClaimTemplates, podManagementPolicy } = present.spec;
  const hasSameClaims = deepEqual(templateNames(older).toSorted(), templateNames(present).toSorted());
  // Members that become Ready only together could not start one after another.
  const canStart = podManagementPolicy === 'Parallel' || (older.spec.replicas ?? 1) <= 1;
  return {
    ...older,
    spec: {
      ...older.spec,
      ...(hasSameClaims && volumeClaimTemplates && { volumeClaimTemplates }),
      ...(canStart && podManagementPolicy && { podManagementPolicy }),
    },
  };
}

const differs = (subject: string, fields: readonly string[], command: string) =>
  reason(
    'ManifestsDiffer',
    { subject, fields, command },
    (p) =>
      `${p.subject} gets its former ${listed(p.fields)}, so your present manifests may be rejected. To change that again afterwards, use ${p.command}`,
  );

/** Warns of the immutable fields that `withPresentFields` cannot keep, and of an image whose change a DataPolicy may refuse. */
export function warnOfImmutableFields({ warn }: Context, older: StatefulSet, present: StatefulSet): void {
  const [then, now] = [older, present].map(({ spec }) => spec.template.spec.containers.map(({ image }) => image));
  if (!isDeployment(older) && !deepEqual(then, now))
    warn('next-step', differs(referenceTo(older), ['image'], 'perdure upgrade'));
  const { spec } = withPresentFields(older, present);
  const fields = IMMUTABLE.filter((field) => !deepEqual(spec[field], present.spec[field]));
  if (fields.length > 0)
    warn(
      'next-step',
      differs(referenceTo(older), fields, isDeployment(older) ? 'kubectl replace --force' : 'perdure recreate'),
    );
}

/** A claim that the pod template names is among the user's manifests, and comes back with the class and size of its volume. */
export async function warnOfNamedClaims(context: Context, { namespace, workload, bindings }: VolumeSet): Promise<void> {
  const claims = bindings.map(({ claim }) => claim);
  for (const claim of namedClaimsOf(typed(workload), claims)) {
    const live = await claimIn(context, namespace, nameOf(claim));
    if (live === null) continue;
    const subject = `claim ${nameOf(claim)}`;
    if (live.spec.storageClassName !== claim.spec.storageClassName)
      context.warn('next-step', differs(subject, ['class'], 'perdure move'));
    if (compareQuantity(requestOf(live), requestOf(claim)) < 0)
      context.warn('next-step', differs(subject, ['size'], 'perdure resize'));
  }
}

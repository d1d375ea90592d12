import type { KubeObject } from '../../../schema/object.ts';
import { type Context, OperationError } from '../../base/context.ts';
import type { Service, StatefulSet } from '../../base/observed.ts';
import { listed } from '../../base/text.ts';
import { nameOf } from '../../workload/objects.ts';
import { flagFor } from '../risks.ts';
import { servicesIn } from './confirm.ts';

function selectsPodsOf({ spec }: Service, set: StatefulSet): boolean {
  const wanted = Object.entries(spec.selector ?? {});
  return wanted.length > 0 && wanted.every(([key, value]) => set.spec.template.metadata?.labels?.[key] === value);
}

/**
 * `objects` are put back together with `next`.
 * @throws OperationError if another Service would lose its endpoints, and the user has not accepted that
 */
export async function checkServicesFollow(
  context: Context,
  current: StatefulSet,
  next: StatefulSet,
  objects: readonly KubeObject[],
): Promise<void> {
  const { namespace = '' } = current.metadata;
  const names = (await servicesIn(context, namespace))
    .filter((each) => selectsPodsOf(each, current) && !selectsPodsOf(each, next))
    .map(nameOf)
    .filter((name) => !objects.some((each) => each.kind === 'Service' && nameOf(each) === name));
  if (names.length === 0) return;
  const harm = `the pods get their former labels, which Service ${listed(names)} would not select`;
  if (!context.accepted?.includes('broken-connections'))
    throw new OperationError(
      `nothing was changed: ${harm}. To go ahead, and change the selectors afterwards, pass ${flagFor('broken-connections')}`,
    );
  context.warn('accepted', harm);
}

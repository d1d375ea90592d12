// A restore in place and `volumes use` bring back an earlier pod template, whose labels the Services may no longer select.
import { SERVICES } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { type Context, OperationError } from '../../base/context.ts';
import type { StatefulSet } from '../../base/observed.ts';
import { listed } from '../../base/text.ts';
import { flagFor } from '../../custody/risks.ts';
import { unlessForbidden } from '../manifests.ts';
import { nameOf } from './objects.ts';

function selectsPodsOf({ spec }: KubeObject, set: StatefulSet): boolean {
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
  const list = await context.client.list<KubeObject>({ ...SERVICES, namespace }).catch(unlessForbidden);
  const names = (list?.items ?? [])
    .filter((each) => selectsPodsOf(each, current) && !selectsPodsOf(each, next))
    .map(nameOf)
    .filter((name) => !objects.some((each) => each.kind === 'Service' && nameOf(each) === name));
  if (names.length === 0) return;
  const harm = `the pods get their former labels, which Service ${listed(names)} would not select`;
  if (!context.accepted?.includes('broken-connections'))
    throw new OperationError(
      `nothing was changed: ${harm}. To go ahead, and change the selectors afterwards, pass ${flagFor('broken-connections')}`,
    );
  context.warn(harm);
}

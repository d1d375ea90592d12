import type { StatefulSet } from '../../api/generated/types/apps.ts';
import type { Target } from '../../client/client.ts';
import { CONFIG_MAPS, ENDPOINTS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import { labelSelectorMatcher } from '../../schema/selectors.ts';
import type { Context } from '../base/context.ts';
import { backupMethodOf } from '../databases/backup-methods.ts';
import type { DataProfile } from '../databases/profile.ts';
import type { Workload } from './database.ts';

export interface Placed {
  readonly target: Target;
  readonly object: KubeObject;
}

/**
 * Finds the ConfigMaps and Endpoints in which the StatefulSet's members record their leader. The profile's
 * `stateAnnotations` identify these objects. Returns an empty list for a profile without that field.
 */
export async function leaderRecords(
  { client }: Context,
  { namespace, set, profile }: Workload & { readonly namespace: string },
): Promise<readonly Placed[]> {
  if (profile === undefined || backupMethodOf(profile)?.stateAnnotations === undefined) return [];
  const found: Placed[] = [];
  for (const [kind, resource] of Object.entries({ ConfigMap: CONFIG_MAPS, Endpoints: ENDPOINTS })) {
    const target = { ...resource, namespace };
    for (const object of (await client.list<KubeObject>(target)).items)
      if (isStateOf(set, profile, object)) found.push({ target, object: { ...object, apiVersion: 'v1', kind } });
  }
  return found;
}

export const isLeaderRecord = ({ set, profile }: Workload, object: KubeObject): boolean =>
  profile !== undefined && ['ConfigMap', 'Endpoints'].includes(object.kind ?? '') && isStateOf(set, profile, object);

/**
 * Whether the set's members record their leader in this object. Restoring such an object would make the new members
 * wait for or follow the old leader.
 */
export function isStateOf(set: StatefulSet, profile: DataProfile, { metadata }: KubeObject): boolean {
  const { labels = {}, annotations = {} } = metadata;
  return (
    (backupMethodOf(profile)?.stateAnnotations ?? []).some((key) => key in annotations) &&
    Object.keys(labels).length > 0 &&
    labelSelectorMatcher({ matchLabels: labels }).matches(set.spec.template.metadata?.labels)
  );
}

import type { Attributes, Judge } from '../apiserver/admission/plugin.ts';
import { lookup } from '../apiserver/core.ts';
import { orphans } from '../operations/base/propagation.ts';
import { amendSizes } from '../operations/growth/amend.ts';
import type { Guard, GuardedWrite } from '../operations/policy/index.ts';
import type { KubeObject } from '../schema/object.ts';

/**
 * Returns the API server admission hook (`Judge`) that passes pod deletions, evictions, StatefulSet updates and new
 * workloads to the DataPolicy guard. These requests wait while the guard is loading, so that no controller bypasses the
 * guard after a restart.
 */
export function judgeWith(guard: Guard | Promise<Guard | null>): Judge {
  let ready = guard instanceof Promise ? null : guard;
  const withGuard = (use: (loaded: Guard) => Promise<void> | null): Promise<void> | null => {
    if (ready !== null) return use(ready);
    return Promise.resolve(guard).then((loaded) => {
      ready = loaded;
      return (loaded && use(loaded)) ?? undefined;
    });
  };
  return {
    mutate: (attributes) => (isSetUpdate(attributes) ? withGuard((loaded) => amend(attributes, loaded)) : null),
    validate(attributes) {
      const write = guardedWrite(attributes);
      return write === null ? null : withGuard((loaded) => loaded.judge(write));
    },
  };
}

/**
 * Extends an admission hook so that it admits changes to the storage sizes in a StatefulSet's volumeClaimTemplates. The
 * StatefulSet does not need a DataPolicy for this.
 */
export const withResizing = (judge: Judge): Judge => ({
  ...judge,
  mutate(attributes) {
    if (isSetUpdate(attributes)) amend(attributes, { amend: amendSizes });
    return judge.mutate(attributes);
  },
});

const isSetUpdate = ({ kind: { definition }, operation }: Attributes): boolean =>
  operation === 'UPDATE' && definition.group === 'apps' && definition.plural === 'statefulsets';

function amend({ object, old, subresource, fieldManager, warn }: Attributes, guard: Pick<Guard, 'amend'>): null {
  if (object === null || old === null) return null;
  const amendment = guard.amend({ old, next: object as unknown as typeof old, subresource, fieldManager });
  // Copy each section instead of changing it, because it may be shared with the stored object, which is frozen.
  for (const { section, field, value } of amendment?.changes ?? [])
    object[section] = { ...object[section], [field]: value };
  for (const warning of amendment?.warnings ?? []) warn(warning);
  return null;
}

export function guardedWrite(attributes: Attributes): GuardedWrite | null {
  const { kind, operation, subresource, object, old, user, deletion } = attributes;
  const { group, plural } = kind.definition;
  const common = { user: user.name, dryRun: attributes.dryRun, force: deletion?.gracePeriodSeconds === 0 };
  if (group === 'apps' && operation === 'CREATE' && ['statefulsets', 'deployments'].includes(plural))
    return { ...common, kind: 'create', object: { ...object, kind: kind.definition.kind } as unknown as KubeObject };
  if (group === 'apps' && plural === 'statefulsets') {
    if (operation === 'DELETE' && old !== null && !orphans(deletion)) return { ...common, kind: 'remove', object: old };
    if (operation !== 'UPDATE' || subresource === 'status' || old === null || object === null) return null;
    return { ...common, kind: 'update', object: old, next: object as unknown as typeof old };
  }
  if (group !== '' || plural !== 'pods') return null;
  if (operation === 'DELETE' && old !== null) return { ...common, kind: 'delete', object: old };
  if (operation !== 'CREATE' || subresource !== 'eviction') return null;
  const pod = lookup(attributes.core, 'pods', '', attributes.namespace, attributes.name);
  const { dryRun = [], gracePeriodSeconds: grace } = object?.deleteOptions ?? {};
  if (pod === null) return null;
  return { ...common, dryRun: common.dryRun || dryRun.length > 0, force: grace === 0, kind: 'evict', object: pod };
}

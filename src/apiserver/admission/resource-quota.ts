import { addUsage, COMPUTE, isInScope, type Usage, usageOf } from '../../api/shared/quota-usage.ts';
import { canonicalQuantity, compareQuantity, formatQuantity, parseQuantity, subQuantity } from '../../base/quantity.ts';
import type { KubeObject } from '../../schema/object.ts';
import { forbidden } from '../../schema/status.ts';
import type { Entry } from '../../store/store.ts';
import type { Core } from '../core.ts';
import { encoder, finished } from '../resources/encode.ts';
import type { AdmissionPlugin, Attributes, Booking } from './plugin.ts';

const NOTHING: readonly Booking[] = [];
/** The only subresource that counts against quota: in-place pod resize. */
const RESIZE = 'resize';

/**
 * Returns the usage that a write adds to a quota. If the object was already in the quota's scope, only the increase
 * counts. Otherwise the object's full usage counts.
 */
function delta(attributes: Attributes, quota: KubeObject): Usage {
  const { definition } = attributes.kind;
  const nowMs = attributes.core.clock.now();
  const next = usageOf(definition, attributes.object as unknown as KubeObject, nowMs);
  if (attributes.old === null || !isInScope(quota, definition, attributes.old)) return next;
  const out: Usage = {};
  const before = usageOf(definition, attributes.old, nowMs);
  for (const [name, amount] of Object.entries(next)) {
    if (compareQuantity(amount, before[name] ?? '0') <= 0) continue;
    out[name] = formatQuantity(subQuantity(parseQuantity(amount), parseQuantity(before[name] ?? '0')));
  }
  return out;
}

function listText(usage: Usage, names: readonly string[]): string {
  return names.map((name) => `${name}=${canonicalQuantity(usage[name] ?? '0')}`).join(',');
}

/**
 * If a quota limits a compute resource, requires every container to specify that resource. A pod with pod-level
 * resources is exempt.
 */
function checkMentioned(quota: KubeObject, attributes: Attributes): void {
  if (attributes.kind.definition.plural !== 'pods' || attributes.operation !== 'CREATE') return;
  const { containers = [], initContainers = [], resources } = attributes.object!.spec ?? {};
  if (resources?.requests !== undefined || resources?.limits !== undefined) return;
  const hard: Usage = quota.spec?.hard ?? {};
  const missing: string[] = [];
  for (const name of Object.keys(hard).sort()) {
    const bare = name.replace(/^(requests|limits)\./, '');
    if (!COMPUTE.includes(bare)) continue;
    const kind = name.startsWith('limits.') ? 'limits' : 'requests';
    const containersWithout = [...containers, ...initContainers]
      .filter((c: { resources?: Record<string, Usage> }) => c.resources?.[kind]?.[bare] === undefined)
      .map((c: { name: string }) => c.name);
    if (containersWithout.length > 0) missing.push(`${name} for: ${containersWithout.sort().join(',')}`);
  }
  if (missing.length === 0) return;
  throw forbidden(
    attributes.kind.subject,
    attributes.name,
    `failed quota: ${quota.metadata.name}: must specify ${missing.join('; ')}`,
  );
}

/**
 * Returns the quota's usage with `requested` added, or null if the quota tracks none of the requested resources. Throws
 * Forbidden if the new usage exceeds the quota.
 */
function charged(quota: KubeObject, requested: Usage, attributes: Attributes): Usage | null {
  const hard: Usage = quota.status?.hard ?? quota.spec?.hard ?? {};
  const used: Usage = quota.status?.used ?? {};
  // A limit that was just added to `spec.hard` is not enforced until the quota controller has counted the existing
  // objects and copied the limit to `status.hard`. Record usage for such a limit anyway, because the controller may be
  // counting right now and miss the object being admitted.
  const names = Object.keys(requested)
    .filter((name) => hard[name] !== undefined || quota.spec?.hard?.[name] !== undefined)
    .sort();
  if (names.length === 0) return null;
  const next: Usage = { ...used };
  for (const name of names) addUsage(next, name, requested[name]!);
  const exceeded = names.filter((name) => hard[name] !== undefined && compareQuantity(next[name]!, hard[name]!) > 0);
  if (exceeded.length === 0) return next;
  throw forbidden(
    attributes.kind.subject,
    attributes.name,
    `exceeded quota: ${quota.metadata.name}, requested: ${listText(requested, exceeded)}, used: ${listText(used, exceeded)}, limited: ${listText(hard, exceeded)}`,
  );
}

function book(core: Core, { key, revision, value: quota }: Entry<KubeObject>, used: Usage): void {
  const kind = core.kinds.find('', 'v1', 'resourcequotas')!;
  const hard: Usage = quota.status?.hard ?? quota.spec?.hard ?? {};
  const updated = finished(kind, { ...quota, status: { ...quota.status, hard, used } }, '');
  // Errors can be ignored here. A conflict is impossible, because no other write has run since the quota was read. If
  // the store fails, neither the admitted object nor this quota update is stored.
  core.store.put(key, { kind: 'revision', revision }, encoder(kind, updated)).catch(() => {});
}

/** The quotas of a namespace with all usage charged so far, including writes that are not yet durable. */
function quotasOf(core: Core, namespace: string): readonly Entry<KubeObject>[] {
  return core.store
    .list<KubeObject>(`core/resourcequotas/${namespace}/`)
    .entries.flatMap(({ key }) => core.store.getPending<KubeObject>(key) ?? []);
}

/** Enforces ResourceQuotas, charging object counts and resource amounts before the object is stored. Runs last. */
export const resourceQuota: AdmissionPlugin = {
  name: 'ResourceQuota',
  resources: ['*'],
  operations: ['CREATE', 'UPDATE'],
  charge(attributes) {
    const { kind, namespace, core, subresource } = attributes;
    if (!kind.definition.namespaced || attributes.object === null) return NOTHING;
    if (subresource !== '' && subresource !== RESIZE) return NOTHING;
    if (core.store.count(`core/resourcequotas/${namespace}/`) === 0) return NOTHING;
    const quotas = quotasOf(core, namespace).filter(({ value }) =>
      isInScope(value, kind.definition, attributes.object as unknown as KubeObject),
    );
    for (const { value } of quotas) checkMentioned(value, attributes);
    return quotas.flatMap((quota): Booking[] => {
      const used = charged(quota.value, delta(attributes, quota.value), attributes);
      return used === null ? [] : [() => book(core, quota, used)];
    });
  },
};

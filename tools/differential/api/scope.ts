// What is left out of the comparison because it depends on more than the request. The manual lists the same.
import { isRecord } from '../../../src/base/json.ts';
import type { Step } from './case.ts';
import type { Resource } from './catalog.ts';
import type { Json } from './connection.ts';

/** Status and its managers, in a kind whose status the API server's own controllers write at their own pace. */
function withoutStatus(value: Json): Json {
  if (Array.isArray(value)) return value.map(withoutStatus);
  if (!isRecord(value)) return value;
  const { status, metadata, items, object, rows, ...rest } = value as Json;
  const managedFields = metadata?.managedFields?.filter(
    ({ manager, subresource }: Json) => manager !== 'kube-apiserver' && subresource !== 'status',
  );
  return {
    ...rest,
    metadata: { ...metadata, managedFields },
    ...(status?.storedVersions ? { storedVersions: status.storedVersions } : {}),
    ...(items ? { items: withoutStatus(items) } : {}),
    ...(object ? { object: withoutStatus(object) } : {}),
    ...(rows ? { rows: rows.length } : {}),
  };
}

/** The part of a response (of the stored object, without a step) that is compared. */
export function comparablePart(resource: Resource, step: Step | null, body: Json): Json {
  if (body?.kind === 'Status' || body === null) return body;
  // These describe the whole server: its version, health checks, keys and the groups of other cases.
  if (step?.verb === 'misdirected' && body.metadata === undefined) return body.kind ?? null;
  const part = /^(CustomResourceDefinition|APIService)$/.test(resource.kind) ? withoutStatus(body) : body;
  // With a selector, whether a last, empty page follows depends on the objects of other cases.
  if (isRecord(part.metadata) && step?.query.some(([name]) => name === 'labelSelector' || name === 'fieldSelector')) {
    return { ...part, metadata: { ...part.metadata, continue: undefined } };
  }
  return part;
}

// Helpers for recording API objects and recreating them later with the same labels, annotations and field managers.
import type { Target } from '../../../client/client.ts';
import { targetOf } from '../../../client/target-of.ts';
import type { KubeObject } from '../../../schema/object.ts';
import type { Context } from '../../base/context.ts';
import { nullIfMissing } from '../manifests.ts';

export const nameOf = ({ metadata }: Pick<KubeObject, 'metadata'>): string => metadata.name ?? '';

export const addressOf = (object: KubeObject, namespace: string): Target =>
  targetOf({ ...object, metadata: { namespace } })!;

export const liveVersionOf = ({ client }: Context, namespace: string, object: KubeObject): Promise<KubeObject | null> =>
  client.get<KubeObject>(addressOf(object, namespace), nameOf(object)).catch(nullIfMissing);

export function detached({ status: _, metadata, ...rest }: KubeObject): KubeObject {
  const { name, namespace, labels, annotations, ownerReferences } = metadata;
  const managers = (metadata.managedFields ?? []) as readonly { readonly subresource?: string }[];
  const managedFields = managers.filter(({ subresource }) => subresource !== 'status');
  return { ...rest, metadata: { name, namespace, labels, annotations, ownerReferences, managedFields } } as KubeObject;
}

/**
 * Restores an object's former field managers. Without them, the next server-side apply by Helm or a GitOps controller
 * would conflict.
 */
export async function restoreManagers({ client }: Context, namespace: string, object: KubeObject): Promise<void> {
  const { managedFields } = object.metadata;
  if (managedFields?.length)
    await client.patch(addressOf(object, namespace), nameOf(object), 'merge', { metadata: { managedFields } });
}

/** Creates the object, or replaces the one with its name. */
export async function putObject(context: Context, namespace: string, object: KubeObject): Promise<void> {
  const live = await liveVersionOf(context, namespace, object);
  const address = addressOf(object, namespace);
  if (live === null) await context.client.create(address, object);
  else {
    const { labels = {}, annotations = {} } = object.metadata;
    const { resourceVersion: _, ...metadata } = live.metadata;
    await context.client.update(address, { ...object, metadata: { ...metadata, labels, annotations } });
  }
  await restoreManagers(context, namespace, object);
}

// Helpers for recording API objects and recreating them later with the same labels, annotations and field managers.

import type { StatefulSet } from '../../api/generated/types/apps.ts';
import { parseTime } from '../../base/time.ts';
import type { Target } from '../../client/client.ts';
import { targetOf } from '../../client/target-of.ts';
import type { KubeObject } from '../../schema/object.ts';
import { isStatus } from '../../schema/status.ts';
import type { Context } from '../base/context.ts';
import { nullIfMissing } from '../base/reads.ts';

export const nameOf = ({ metadata }: Pick<KubeObject, 'metadata'>): string => metadata.name ?? '';

export const addressOf = (object: KubeObject, namespace: string): Target =>
  targetOf({ ...object, metadata: { namespace } })!;

export function liveVersionOf<T extends KubeObject | StatefulSet>(
  { client }: Context,
  namespace: string,
  object: T,
): Promise<T | null> {
  const read = client.get(addressOf(object as KubeObject, namespace), nameOf(object));
  return (read as Promise<T>).catch(nullIfMissing);
}

/** The object as a manifest: without its status, and without the metadata that the API server assigns. */
export function detached<T extends KubeObject>(object: T): T {
  const { status: _, metadata, ...rest } = object;
  const { name, namespace, labels, annotations, ownerReferences } = metadata;
  const managedFields = (metadata.managedFields ?? []).filter(({ subresource }) => subresource !== 'status');
  return {
    ...rest,
    metadata: { name, namespace, labels, annotations, ownerReferences, managedFields },
  } as unknown as T;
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

/** Makes the controllers of an object look at it again, if they have lost a race and would wait for their next retry. */
export async function nudge({ client }: Context, target: Target, name: string): Promise<void> {
  for (const value of ['', null])
    await client
      .patch(target, name, 'merge', { metadata: { labels: { 'perdure.dev/retry': value } } })
      .catch(nullIfMissing);
}

const CONFLICT_RETRIES = 5;

async function write(context: Context, namespace: string, object: KubeObject, dryRun: boolean): Promise<unknown> {
  const live = await liveVersionOf(context, namespace, object);
  const address = addressOf(object, namespace);
  if (live === null) return context.client.create(address, object, { dryRun });
  const { labels = {}, annotations = {} } = object.metadata;
  // Some kinds, such as PodDisruptionBudget, reject an update without the live resourceVersion.
  const metadata = { ...live.metadata, labels, annotations };
  return context.client.update(address, { ...object, metadata }, undefined, { dryRun });
}

/** Creates the object, or replaces the one with its name. */
export async function putObject(
  context: Context,
  namespace: string,
  object: KubeObject,
  { dryRun = false } = {},
): Promise<void> {
  const attempt = (retries: number): Promise<unknown> =>
    write(context, namespace, object, dryRun).catch((error: unknown) =>
      retries > 0 && isStatus(error, 'Conflict') ? attempt(retries - 1) : Promise.reject(error),
    );
  await attempt(CONFLICT_RETRIES);
  if (!dryRun) await restoreManagers(context, namespace, object);
}

export const typed = (workload: KubeObject): StatefulSet => workload as unknown as StatefulSet;

/** Whether an object was written after this time, or does not record when it was. */
export const mayBeWrittenAfter = ({ metadata: { managedFields = [] } }: KubeObject, since: string): boolean =>
  managedFields.length === 0 || managedFields.some(({ time }) => !(parseTime(time) <= parseTime(since)));

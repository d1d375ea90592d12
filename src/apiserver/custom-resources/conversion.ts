import { isRecord } from '../../base/json.ts';
import { uuid } from '../../base/random.ts';
import type { KubeObject } from '../../schema/object.ts';
import { internalError } from '../../schema/status.ts';
import type { Core } from '../core.ts';
import type { Hook } from '../webhooks/hooks.ts';
import { OnlySimulated } from '../webhooks/transport.ts';

/** `spec.conversion.webhook` of a CustomResourceDefinition. */
export interface ConversionWebhook {
  readonly clientConfig: Hook['clientConfig'];
  readonly conversionReviewVersions: readonly string[];
}

const TIMEOUT_SECONDS = 30;
const GROUP = 'apiextensions.k8s.io';

/**
 * Puts the original metadata back on a converted object, except for the labels and annotations. Those are the only
 * metadata that a conversion webhook may change (KEP-598).
 */
function settled(before: KubeObject, after: Record<string, unknown>): KubeObject {
  const { labels: _labels, annotations: _annotations, ...metadata } = before.metadata;
  const returned = isRecord(after.metadata) ? after.metadata : {};
  const own = (name: string): object => (isRecord(returned[name]) ? { [name]: returned[name] } : {});
  return { ...after, metadata: { ...metadata, ...own('labels'), ...own('annotations') } } as unknown as KubeObject;
}

function mismatch(before: KubeObject, after: unknown, apiVersion: string): string | null {
  if (!isRecord(after)) return 'invalid type';
  const received = `received ${String(after.apiVersion)}`;
  if (after.apiVersion !== apiVersion) return `invalid groupVersion (expected ${apiVersion}, ${received})`;
  if (after.kind !== before.kind) {
    return `invalid kind (expected ${before.kind}, received ${String(after.kind)})`;
  }
  const metadata = isRecord(after.metadata) ? after.metadata : {};
  for (const [field, label] of [
    ['name', 'name'],
    ['namespace', 'namespace'],
    ['uid', 'UID'],
  ] as const) {
    const [wanted, found] = [before.metadata[field] ?? '', metadata[field] ?? ''];
    if (wanted !== found) return `must have the same ${label}: ${wanted} != ${String(found)}`;
  }
  return null;
}

function convertedBy(text: string, version: string, uid: string): readonly unknown[] {
  const review = JSON.parse(text) as { apiVersion?: string; kind?: string; response?: Record<string, unknown> };
  const { apiVersion = '', kind = '', response } = review;
  if (apiVersion !== `${GROUP}/${version}` || kind !== 'ConversionReview') {
    const wanted = `${GROUP}/${version}, Kind=ConversionReview`;
    throw new Error(`expected webhook response of ${wanted}, got ${apiVersion}, Kind=${kind}`);
  }
  if (response === undefined) throw new Error('no response provided');
  if (version === 'v1' && response.uid !== uid) {
    throw new Error(`expected response.uid=${JSON.stringify(uid)}, got ${JSON.stringify(response.uid ?? '')}`);
  }
  const result = isRecord(response.result) ? response.result : {};
  if (result.status !== 'Success') {
    const message = typeof result.message === 'string' ? result.message : '';
    throw new Error(message === '' ? `response.result.status was '${result.status ?? ''}', not 'Success'` : message);
  }
  return Array.isArray(response.convertedObjects) ? response.convertedObjects : [];
}

/** Calls a webhook to convert objects to another version. Throws InternalError with upstream's messages. */
export async function convertByWebhook(
  core: Core,
  { clientConfig, conversionReviewVersions }: ConversionWebhook,
  objects: readonly KubeObject[],
  apiVersion: string,
): Promise<readonly KubeObject[]> {
  const [first] = objects;
  if (first === undefined) return [];
  const webhookName = `conversion webhook for ${first.apiVersion}, Kind=${first.kind}`;
  const uid = uuid(core.random);
  const version = conversionReviewVersions.find((one) => one === 'v1' || one === 'v1beta1') ?? 'v1';
  const request = { uid, desiredAPIVersion: apiVersion, objects };
  const review = { kind: 'ConversionReview', apiVersion: `${GROUP}/${version}`, request };
  let answers: readonly unknown[];
  try {
    const text = await core.webhooks.call(core, clientConfig, JSON.stringify(review), TIMEOUT_SECONDS);
    answers = convertedBy(text, version, uid);
  } catch (error) {
    // The webhook's pods are simulated, so no process can answer the call. Fall back to changing only the apiVersion.
    if (error instanceof OnlySimulated) return objects.map((object) => ({ ...object, apiVersion }));
    throw internalError(`${webhookName} failed: ${error instanceof Error ? error.message : String(error)}`);
  }
  if (answers.length !== objects.length) {
    throw internalError(`${webhookName} returned ${answers.length} objects, expected ${objects.length}`);
  }
  return answers.map((answer, i) => {
    const problem = mismatch(objects[i]!, answer, apiVersion);
    if (problem !== null)
      throw internalError(`${webhookName} returned invalid converted object at index ${i}: ${problem}`);
    return settled(objects[i]!, answer as Record<string, unknown>);
  });
}

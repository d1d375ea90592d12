import type { Client } from '../../client/client.ts';
import { PODS, STATEFUL_SETS } from '../../client/resources.ts';
import type { KubeObject } from '../../schema/object.ts';
import { isStatus, type Status } from '../../schema/status.ts';
import { orphans, type Propagation } from '../base/propagation.ts';
import type { Guard, GuardedWrite, ReviewContext } from './guard.ts';
import { Refusal } from './refusal.ts';

/** The fields of an admission.k8s.io/v1 AdmissionReview that we use. */
export interface Review {
  readonly apiVersion: string;
  readonly kind: string;
  readonly request: {
    readonly uid: string;
    readonly resource: { readonly resource: string };
    readonly subResource?: string;
    readonly namespace: string;
    readonly name: string;
    readonly object: KubeObject | null;
    readonly oldObject: KubeObject | null;
    readonly userInfo: { readonly username?: string };
    readonly dryRun?: boolean;
    readonly options: (Propagation & { readonly gracePeriodSeconds?: number; readonly fieldManager?: string }) | null;
  };
}

interface Answer extends Pick<Review, 'apiVersion' | 'kind'> {
  readonly response: { readonly uid: string; readonly allowed: boolean; readonly status?: Status };
}

export const isNewWorkload = ({ request: { resource, oldObject } }: Review): boolean =>
  ['statefulsets', 'deployments'].includes(resource.resource) && oldObject === null;

/** The write under review. Null if the write cannot endanger data. */
async function writeOf(review: Review, client: Client): Promise<GuardedWrite | null> {
  const { request } = review;
  const { resource, subResource, namespace, name, object, oldObject, userInfo, options } = request;
  const user = userInfo.username ?? '';
  const dryRun = request.dryRun === true;
  if (isNewWorkload(review)) return object && { user, dryRun, force: false, kind: 'create', object };
  if (resource.resource === 'statefulsets') {
    if (oldObject === null) return null;
    if (object === null)
      return orphans(options) ? null : { user, dryRun, force: false, kind: 'remove', object: oldObject };
    const common = { user, dryRun, force: false, kind: 'update' } as const;
    if (subResource !== 'scale') return { ...common, object: oldObject, next: object };
    const set = await client.get<KubeObject>({ ...STATEFUL_SETS, namespace }, name);
    // A Scale object omits `replicas` if it is 0, whereas a StatefulSet without the field has 1 replica.
    return { ...common, object: set, next: { ...set, spec: { ...set.spec, replicas: object.spec?.replicas ?? 0 } } };
  }
  if (subResource !== 'eviction')
    return oldObject === null
      ? null
      : { user, dryRun, force: options?.gracePeriodSeconds === 0, kind: 'delete', object: oldObject };
  const deletion = object?.deleteOptions as { gracePeriodSeconds?: number; dryRun?: readonly string[] } | undefined;
  return {
    user,
    dryRun: dryRun || (deletion?.dryRun ?? []).length > 0,
    force: deletion?.gracePeriodSeconds === 0,
    kind: 'evict',
    object: await client.get<KubeObject>({ ...PODS, namespace }, name),
  };
}

/** Turns NotFound into null. If the object is gone, the webhook allows the request and the API server rejects it. */
const unlessGone = (error: unknown): null => {
  if (isStatus(error, 'NotFound')) return null;
  throw error;
};

/** Answers a validating review. Throws if it cannot decide, and operator/webhook-server.ts then denies the request. */
export async function answerReview(
  review: Review,
  guard: Guard,
  client: Client,
  context: ReviewContext = {},
): Promise<Answer> {
  const { apiVersion, kind, request } = review;
  const answer = (refusal?: Refusal): Answer => ({
    ...{ apiVersion, kind },
    response: { uid: request.uid, allowed: refusal === undefined, ...(refusal && { status: refusal.status }) },
  });
  const write = await writeOf(review, client).catch(unlessGone);
  try {
    if (write !== null) await guard.judge({ ...write, ...context });
    return answer();
  } catch (error) {
    if (error instanceof Refusal) return answer(error);
    throw error;
  }
}

/** Answers a mutating review. Reads and writes nothing. */
export function answerMutatingReview({ apiVersion, kind, request }: Review, guard: Pick<Guard, 'amend'>): object {
  const { uid, resource, subResource: subresource = '', object: next, oldObject: old, options } = request;
  const isSetUpdate = resource.resource === 'statefulsets' && next !== null && old !== null;
  const amendment = isSetUpdate ? guard.amend({ old, next, subresource, fieldManager: options?.fieldManager }) : null;
  const { changes = [], warnings = [] } = amendment ?? {};
  const patch = changes.map(({ section, field, value }) => ({ op: 'add', path: `/${section}/${field}`, value }));
  const patched = { patchType: 'JSONPatch', patch: Buffer.from(JSON.stringify(patch)).toString('base64') };
  return { apiVersion, kind, response: { uid, allowed: true, warnings, ...(patch.length > 0 && patched) } };
}

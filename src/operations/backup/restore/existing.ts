// Protects the objects that the target namespace had before a restore. A copy changes none of them. Any other restore
// keeps the previous version of each object that it replaces.
import { sha256Hex } from '../../../base/hash.ts';
import { deepEqual } from '../../../base/json.ts';
import type { Target as ApiTarget } from '../../../client/client.ts';
import { asWritten } from '../../../client/manifests/index.ts';
import { CONFIG_MAPS, SECRETS, SERVICES } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { isStatus } from '../../../schema/status.ts';
import { type Context, failedTo, OperationError } from '../../base/context.ts';
import { nullIfMissing } from '../../base/reads.ts';
import { listed } from '../../base/text.ts';
import type { Placed } from '../../workload/leader-records.ts';
import { selectorOf } from '../../workload/pods/labels.ts';
import type { Target } from './target.ts';

export const FIELD_MANAGER = 'perdure-restore';
/** The label on the previous version of a replaced object. Its value is the name of the restored workload. */
const REPLACED_LABEL = 'perdure.dev/replaced-by-restore-of';

const payloadOf = ({ apiVersion: _, kind: __, metadata: ___, status: ____, ...payload }: KubeObject): object => payload;
const textOf = ({ kind, metadata }: KubeObject): string => `${kind} ${metadata.name}`;

/** Whether applying the backup's object would change more than the labels and annotations of the live one. */
async function wouldChange(context: Context, { target, object }: Placed, live: KubeObject): Promise<boolean> {
  const options = { fieldManager: FIELD_MANAGER, force: true, dryRun: true };
  return context.client.patch<KubeObject>(target, live.metadata.name ?? '', 'apply', object, undefined, options).then(
    (applied) => !deepEqual(payloadOf(live), payloadOf(applied)),
    // An immutable field differs.
    (error: unknown) => isStatus(error, 'Invalid') || Promise.reject(error),
  );
}

/** Certificates differ between namespaces, and a copy works with those of its own. */
const isPerNamespace = ({ kind, data = {} }: KubeObject): boolean =>
  kind === 'ConfigMap' && Object.keys(data).length > 0 && Object.keys(data).every((key) => /\.(crt|pem)$/.test(key));

/** @throws OperationError if the namespace has different objects under the names of the copy's */
export async function checkNoneReplaced(
  context: Context,
  { namespace }: Target,
  objects: readonly Placed[],
  isLeftOver: (object: KubeObject) => boolean,
): Promise<void> {
  const different: KubeObject[] = [];
  for (const each of objects) {
    const live = await context.client
      .get<KubeObject>(each.target, each.object.metadata.name ?? '')
      .catch(nullIfMissing);
    if (live === null || isLeftOver(live) || !(await wouldChange(context, each, live))) continue;
    if (isPerNamespace(each.object)) context.note(`the copy uses the ${textOf(each.object)} that ${namespace} has`);
    else different.push(each.object);
  }
  if (different.length > 0)
    throw new OperationError(
      `${namespace} already has a different ${listed(different.map(textOf), 8)}, and a copy replaces nothing. Nothing was changed. Choose another namespace with -n or another name with --name, or delete what is no longer used`,
    );
}

/** @throws OperationError if the Service of another workload would send its clients to the copy */
export async function checkNoClientsTaken(
  { client }: Context,
  { namespace, set, objects, peers }: Target,
  pods: readonly KubeObject[],
): Promise<void> {
  if (pods.length === 0) return;
  const own = [...objects, ...peers].filter(({ kind }) => kind === 'Service').map(({ metadata }) => metadata.name);
  const { items } = await client.list<KubeObject>({ ...SERVICES, namespace });
  for (const service of items.filter(({ metadata }) => !own.includes(metadata.name))) {
    const selector = selectorOf({ ...service, kind: 'Service' });
    if (selector.matches({}) || !selector.matches(set.spec.template.metadata?.labels)) continue;
    const served = pods.find(({ metadata }) => !metadata.deletionTimestamp && selector.matches(metadata.labels));
    if (served !== undefined)
      throw new OperationError(
        `Service ${service.metadata.name} in ${namespace} serves pod ${served.metadata.name}, and would also send its clients to the copy. Nothing was changed. Choose another namespace with -n, or another name with --name`,
      );
  }
}

/** The name under which the restore with this token keeps the previous version of an object. */
const previousName = (token: string, { kind, metadata: { name = '' } }: KubeObject): string =>
  `${name.slice(0, 200).replace(/\W+$/, '')}-before-restore-${sha256Hex(`${token} ${kind} ${name}`).slice(0, 5)}`;

/**
 * Saves the live version of an object that the restore is about to change. A Secret or ConfigMap is copied. Any other
 * object is stored as a manifest in a ConfigMap.
 */
export async function keepPrevious(
  context: Context,
  { namespace, set }: Target,
  token: string,
  placed: Placed,
  live: KubeObject,
): Promise<void> {
  if (!(await wouldChange(context, placed, live))) return;
  const { apiVersion, kind } = placed.object;
  const isSecret = kind === 'Secret';
  const copy = {
    apiVersion: 'v1',
    kind: isSecret ? 'Secret' : 'ConfigMap',
    metadata: { name: previousName(token, placed.object), labels: { [REPLACED_LABEL]: set.metadata.name ?? '' } },
    ...(isSecret || kind === 'ConfigMap'
      ? { data: live.data, binaryData: live.binaryData }
      : { data: { 'manifest.json': JSON.stringify(asWritten({ ...live, apiVersion, kind })) } }),
  };
  const where: ApiTarget = { ...(isSecret ? SECRETS : CONFIG_MAPS), namespace };
  await context.client
    .create(where, copy)
    // An interrupted run of this restore has already saved it.
    .catch((error: unknown) => isStatus(error, 'AlreadyExists') || Promise.reject(error))
    .catch(failedTo(context, 'its previous version could not be kept'));
  context.note(`the backup's version replaces ${textOf(placed.object)}. The previous one is kept in ${textOf(copy)}`);
}

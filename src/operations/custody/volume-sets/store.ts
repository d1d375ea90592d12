// Reads and writes the records of volume sets. Every write checks its transition.

import { CONFIG_MAPS, SECRETS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { type Context, OperationError } from '../../base/context.ts';
import type { ConfigMap, Secret } from '../../base/observed.ts';
import { unlessForbidden } from '../../base/reads.ts';
import { decodeRecord, encodeRecord, whyUnreadable } from '../../base/stored/format.ts';
import { assertTransition, type Stage } from '../../base/stored/phases.ts';
import { VOLUME_SET_FORMAT } from '../../base/stored/volume-sets.ts';
import { nameOf } from '../../workload/objects.ts';
import { deleteOwn } from '../effects.ts';
import type { Swap } from './set.ts';
import { isWhole, recordName, VOLUME_SET_LABEL, type VolumeSet, type WholeSet } from './set.ts';

const isSecret = ({ kind }: KubeObject): boolean => kind === 'Secret';

const secretsIn = (set: VolumeSet): readonly KubeObject[] => (isWhole(set) ? set.objects.filter(isSecret) : []);

const stageOf = ({ kind, phase }: VolumeSet): Stage => ({
  kind: kind === 'member' ? 'member-set' : 'whole-set',
  phase,
});

const withoutValues = (object: KubeObject): KubeObject =>
  isSecret(object) ? { apiVersion: 'v1', kind: 'Secret', metadata: { name: nameOf(object) } } : object;

/**
 * Builds the ConfigMap that records a volume set. It lists Secrets by name only. `createSet` stores their content
 * separately, in one Secret that is named after the ConfigMap.
 */
export function recordOf(set: VolumeSet): ConfigMap {
  const stored = isWhole(set) ? { ...set, objects: set.objects.map(withoutValues) } : set;
  return {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: recordName(set), labels: { [VOLUME_SET_LABEL]: set.id } },
    data: { set: encodeRecord(VOLUME_SET_FORMAT, stored) },
  };
}

/** Builds the Secret that holds the content of a volume set's Secrets. Undefined if the set has none. */
export function secretOf(set: VolumeSet): KubeObject | undefined {
  const secrets = secretsIn(set);
  if (secrets.length === 0) return undefined;
  return {
    ...recordOf(set),
    kind: 'Secret',
    data: { secrets: Buffer.from(JSON.stringify(secrets)).toString('base64') },
  };
}

export async function createSet({ client }: Context, set: VolumeSet): Promise<void> {
  assertTransition(undefined, stageOf(set));
  const { namespace } = set;
  const secret = secretOf(set);
  if (secret !== undefined) await client.create({ ...SECRETS, namespace }, secret);
  await client.create({ ...CONFIG_MAPS, namespace }, recordOf(set));
}

function setIn({ metadata, data }: ConfigMap): VolumeSet {
  const { namespace = '', name } = metadata;
  const decoded = decodeRecord<VolumeSet>(VOLUME_SET_FORMAT, data?.set);
  if (decoded.status !== 'read') throw new OperationError(whyUnreadable(`ConfigMap ${namespace}/${name}`, decoded));
  return { ...decoded.record, namespace };
}

/** Changes some fields of a volume set's record. The write checks the record's version. */
export async function updateSet<Set extends VolumeSet>(
  { client }: Context,
  set: Set,
  fields: NoInfer<Partial<Set>>,
): Promise<Set> {
  const target = { ...CONFIG_MAPS, namespace: set.namespace };
  const record = await client.get<ConfigMap>(target, recordName(set));
  const before = setIn(record);
  const after = { ...before, ...fields };
  assertTransition(stageOf(before), stageOf(after));
  const { resourceVersion } = record.metadata;
  await client.patch(target, recordName(set), 'merge', { metadata: { resourceVersion }, data: recordOf(after).data });
  return { ...set, ...fields };
}

/** Records a kept set as another kind of kept set, in one write. */
export async function replaceSet({ client }: Context, set: VolumeSet & { readonly phase: 'kept' }): Promise<void> {
  await client.patch({ ...CONFIG_MAPS, namespace: set.namespace }, recordName(set), 'merge', {
    data: recordOf(set).data,
  });
}

/** Deletes a volume set's record, but not its claims. */
export async function forgetSet(context: Context, set: VolumeSet): Promise<void> {
  const resources = secretsIn(set).length > 0 ? [CONFIG_MAPS, SECRETS] : [CONFIG_MAPS];
  for (const resource of resources)
    await deleteOwn(context, { ...resource, namespace: set.namespace }, recordName(set));
}

/** A set's Secret is created before its record and deleted after it, so a kill can leave it. Call this if there is no record. */
export async function forgetSecrets(context: Context, namespace: string, id: string): Promise<void> {
  const secrets = { ...SECRETS, namespace };
  const found = await context.client
    .list(secrets, { labelSelector: `${VOLUME_SET_LABEL}=${id}` })
    .catch(unlessForbidden);
  for (const secret of found?.items ?? []) await deleteOwn(context, secrets, nameOf(secret));
}

/** Ends a swap whose incoming volumes are in service, and returns the set that has left it. */
export async function finishSwap(context: Context, { incoming, outgoing }: Swap): Promise<WholeSet> {
  await forgetSet(context, incoming);
  return outgoing.phase === 'swapping' ? updateSet<WholeSet>(context, outgoing, { phase: 'kept' }) : outgoing;
}

/** The volume set's `objects`, with the content of Secrets. */
export async function objectsOf({ client }: Context, set: WholeSet): Promise<readonly KubeObject[]> {
  if (secretsIn(set).length === 0) return set.objects;
  const { data } = await client.get<Secret>({ ...SECRETS, namespace: set.namespace }, recordName(set));
  const secrets: readonly KubeObject[] = JSON.parse(Buffer.from(data?.secrets ?? '', 'base64').toString());
  return [...set.objects.filter((each) => !isSecret(each)), ...secrets];
}

/** Lists volume sets, oldest first, in one namespace or in all. */
export async function setsIn({ client }: Context, namespace?: string): Promise<readonly VolumeSet[]> {
  const where = { ...CONFIG_MAPS, ...(namespace !== undefined && { namespace }) };
  const { items } = await client.list<ConfigMap>(where, { labelSelector: VOLUME_SET_LABEL });
  const sets = items.map(setIn).sort((a, b) => a.createdAt.localeCompare(b.createdAt));
  const recorded = new Set(sets.map((each) => `${each.namespace}/${each.id}`));
  // A swap ends with the deletion of its incoming record, so a kill can leave the outgoing one a step behind.
  const hasEnded = (set: VolumeSet): boolean =>
    set.phase === 'swapping' && !recorded.has(`${set.namespace}/${set.incomingId}`);
  return sets.map((set) => (hasEnded(set) ? { ...set, phase: 'kept' } : set));
}

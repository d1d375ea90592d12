// What a promotion does to the cluster: it stops both members, and puts the successor's volume under the leader's claim.
import { sleep } from '../../../base/clock.ts';
import { CONFIG_MAPS, PERSISTENT_VOLUME_CLAIMS, PERSISTENT_VOLUMES, PODS } from '../../../client/resources.ts';
import type { Context } from '../../../operations/base/context.ts';
import { isTerminating } from '../../../operations/base/facts/pod-facts.ts';
import type { PersistentVolumeClaim } from '../../../operations/base/observed.ts';
import { nullIfMissing } from '../../../operations/base/reads.ts';
import { HOLD_FINALIZER } from '../../../operations/base/set-identity.ts';
import { encodeJournal } from '../../../operations/base/stored/journals.ts';
import type { PlacedMember } from '../../../operations/failover/database.ts';

const STOP_MS = 2000;

async function removeClaim({ client }: Context, { metadata, spec }: PersistentVolumeClaim): Promise<void> {
  const claims = { ...PERSISTENT_VOLUME_CLAIMS, namespace: metadata.namespace ?? '' };
  const retained = { spec: { persistentVolumeReclaimPolicy: 'Retain' } };
  await client.patch(PERSISTENT_VOLUMES, spec.volumeName ?? '', 'merge', retained);
  await client.delete(claims, metadata.name ?? '');
  await client.patch(claims, metadata.name ?? '', 'merge', { metadata: { finalizers: null } }).catch(nullIfMissing);
}

async function bind({ client }: Context, named: PersistentVolumeClaim, { spec }: PersistentVolumeClaim): Promise<void> {
  const { name, namespace = '', labels } = named.metadata;
  const claimRef = { name, namespace, uid: null, resourceVersion: null };
  await client.patch(PERSISTENT_VOLUMES, spec.volumeName ?? '', 'merge', { spec: { claimRef } });
  await client.create({ ...PERSISTENT_VOLUME_CLAIMS, namespace }, { metadata: { name, labels }, spec });
}

/** In a planned promotion the successor gets the old volume, and otherwise a new one. */
export async function swapVolumes(
  context: Context,
  leader: PlacedMember,
  successor: PlacedMember,
  isPlanned: boolean,
): Promise<void> {
  const { client, clock } = context;
  const { namespace = '', name: set } = leader.set.metadata;
  const pods = { ...PODS, namespace };
  const journals = { ...CONFIG_MAPS, namespace };
  // The policy's guard lets the two pods go if the journal names them.
  const replacement = { leader: leader.name, successor: { member: successor.name } };
  const journal = { metadata: { name: `perdure-change-${set}` }, data: encodeJournal('change', { replacement }) };
  await client.create(journals, journal);
  const setFinalizers = (name: string, finalizers: readonly string[] | null) =>
    client.patch(pods, name, 'merge', { metadata: { finalizers } });
  // A pod that is being deleted can get no finalizer. It stays until the end, because its node is down.
  const held = [leader, successor].filter(({ pod }) => !isTerminating(pod!));
  for (const { name } of held) {
    await setFinalizers(name, [HOLD_FINALIZER]);
    await client.delete(pods, name, { gracePeriodSeconds: 0 });
  }
  await sleep(clock, STOP_MS);
  for (const { claim } of [leader, successor]) await removeClaim(context, claim!);
  await bind(context, leader.claim!, successor.claim!);
  if (isPlanned) await bind(context, successor.claim!, leader.claim!);
  if (!held.includes(leader)) await client.delete(pods, leader.name, { gracePeriodSeconds: 0 });
  for (const { name } of held) await setFinalizers(name, null);
  await client.delete(journals, journal.metadata.name);
}

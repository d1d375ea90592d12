// The volumes on which a database has led become its standby, and go back to the kept volumes if that is loaded again.

import { rfc3339Micro } from '../../../base/time.ts';
import { PERSISTENT_VOLUME_CLAIMS } from '../../../client/resources.ts';
import { ordinalIn } from '../../base/facts/owner.ts';
import { RESTORE_ANNOTATION } from '../../base/set-identity.ts';
import { STANDBY_LABEL } from '../../base/standby.ts';
import { heldVolumesOf } from '../../custody/hold.ts';
import { bindingsOf } from '../../custody/left-claims.ts';
import { claimsIn } from '../../custody/swap/rebind.ts';
import { parkedName, VOLUME_SET_LABEL, type VolumeSet, type WholeSet } from '../../custody/volume-sets/set.ts';
import { createSet, forgetSet, replaceSet, setsIn } from '../../custody/volume-sets/store.ts';
import { detached, nameOf } from '../../workload/objects.ts';
import { templateNames } from '../../workload/volumes.ts';
import { belongingTo, type Copy, type Departure } from './record.ts';
import type { Session } from './session.ts';
import type { Planned, Volumes } from './volumes.ts';

export function volumesOfMember({ id, workload }: WholeSet, member: string): Volumes {
  const claims = templateNames(workload).map((template) => [template, parkedName(`${template}-${member}`, id)]);
  return { id: `${ordinalIn(workload, member)}-${id}`, claims: Object.fromEntries(claims) };
}

/** The ID of the volume set that these volumes were taken from. Undefined if they were loaded from a backup. */
const formerSetOf = ({ id }: Volumes): string | undefined => /^\d+-(.+-old)$/.exec(id)?.[1];

/**
 * Takes the leader's volumes out of the kept set, so that `volumes use` cannot start them once they replay. The other
 * members' volumes stay kept.
 */
export async function adopt(
  { context, namespace, standby, record }: Session,
  { set }: Departure,
  copy: Copy,
): Promise<void> {
  const kept = await heldVolumesOf(context, namespace, set.metadata.uid ?? '');
  const own = Object.values(copy.claims);
  if (kept !== undefined) {
    const { id, createdAt, reason, workload } = kept;
    const bindings = kept.bindings.filter(({ claim }) => !own.includes(parkedName(nameOf(claim), id)));
    const rest: VolumeSet = { kind: 'readable', phase: 'kept', namespace, id, createdAt, reason, workload, bindings };
    await (bindings.length === 0 ? forgetSet(context, kept) : replaceSet(context, rest));
  }
  // They get no owner, so that they outlast the Standby.
  const { labels } = belongingTo(standby);
  const annotations = { [RESTORE_ANNOTATION]: record.token };
  for (const name of own)
    await context.client.patch({ ...PERSISTENT_VOLUME_CLAIMS, namespace }, name, 'merge', {
      metadata: { labels: { ...labels, [VOLUME_SET_LABEL]: null }, annotations },
    });
}

/** Keeps the volumes of a standby that is replaced, if the database has led on them. They may have files and writes that no log has. */
export async function keepIfLed({ context, namespace }: Session, { target }: Planned, copy: Copy | undefined) {
  const id = copy && formerSetOf(copy);
  if (copy === undefined || id === undefined) return;
  const own = Object.values(copy.claims);
  const claims = (await claimsIn(context, namespace)).filter((each) => own.includes(nameOf(each)));
  if (claims.length === 0) return;
  const bindings = (await bindingsOf(context, claims)).map(({ claim, volume }) => ({
    claim: { ...claim, metadata: { name: nameOf(claim).slice(0, -`-${id}`.length) } },
    volume,
  }));
  const present = (await setsIn(context, namespace)).find((each) => each.id === id);
  const others = present?.bindings.filter(({ claim }) => !own.includes(parkedName(nameOf(claim), id))) ?? [];
  await (present ? replaceSet : createSet)(context, {
    kind: 'readable',
    phase: 'kept',
    namespace,
    id,
    createdAt: rfc3339Micro(context.clock.now()),
    reason: `the database led on them until ${copy.seededFrom}, so they may have files or writes that no log has`,
    workload: detached(target.set),
    bindings: [...others, ...bindings],
  });
  const labels = { [STANDBY_LABEL]: null, [VOLUME_SET_LABEL]: id };
  for (const name of claims.map(nameOf))
    await context.client.patch({ ...PERSISTENT_VOLUME_CLAIMS, namespace }, name, 'merge', {
      metadata: { labels, annotations: { [RESTORE_ANNOTATION]: null } },
    });
}

// A major upgrade takes one or two movers and a converter. A quota may have room for only one beside the members, and a
// claim may admit only one pod at a time.

import type { SetFacts } from '../../../base/facts/set-facts.ts';
import type { PersistentVolumeClaim } from '../../../base/observed.ts';
import { quotasIn, whyPodsExceed } from '../../../custody/quota.ts';
import type { Movers } from '../../../movers/mover.ts';
import { exceedsQuota } from '../../../workload/pods/admit.ts';
import { whyAnyExclusive } from '../../../workload/pods/exclusive.ts';
import { type Run, refuse } from '../../change.ts';
import { offlineRisk, whyReaderWaits } from '../../volumes/mover-room.ts';
import { staysPut } from '../../volumes/relocate.ts';
import { type Conversion, checkConverterFits, plannedConverter } from './converter.ts';

/** The helper pods that have to wait for the places of the stopped members. */
export interface Room {
  readonly readerWaits: boolean;
  readonly converterWaits: boolean;
  readonly risks: readonly string[];
}

/**
 * `present` are the primary's claims, and `claims` those that replace them.
 * @throws OperationError if a helper pod would never fit
 */
export async function roomFor(
  run: Run,
  movers: Movers,
  { set, namespace, members }: SetFacts,
  { present, claims }: Readonly<Record<'present' | 'claims', readonly PersistentVolumeClaim[]>>,
  conversion: Conversion,
): Promise<Room> {
  const { context } = run;
  const quotas = await quotasIn(context, namespace);
  const exclusive = await whyAnyExclusive(context, present);
  const isExclusive = exclusive !== undefined;
  if (quotas.length === 0 && !isExclusive) return { readerWaits: false, converterWaits: false, risks: [] };
  const primary = members.find(({ name }) => name === conversion.primary)!;
  const relocation = { member: primary.name, claims, to: {}, isOffline: isExclusive };
  const whyOffline = await whyReaderWaits(run, movers, primary, relocation);
  await checkConverterFits(context, conversion, set).catch(({ message }: Error) =>
    refuse(`the pod that runs ${conversion.tool} is rejected: ${message}`),
  );
  const offline = `all data is copied while the members are down, because ${exclusive}`;
  if (isExclusive) return { readerWaits: true, converterWaits: true, risks: [offline] };
  const copying = (await movers.pair()).slice(0, (await staysPut(run, relocation)) ? 1 : 2);
  const converterWaits = await plannedConverter(context, conversion, set).then(
    (converter) => quotas.some((quota) => whyPodsExceed(quota, [...copying, converter], []) !== undefined),
    (error: unknown) => exceedsQuota(error) || Promise.reject(error),
  );
  const late = `to fit a quota, the pod that runs ${conversion.tool} starts only once the members are down, and may get less memory than they have`;
  return {
    readerWaits: whyOffline !== undefined,
    converterWaits,
    risks: [...(whyOffline === undefined ? [] : [offlineRisk(whyOffline)]), ...(converterWaits ? [late] : [])],
  };
}

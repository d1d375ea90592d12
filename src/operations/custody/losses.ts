// A recorded loss of data belongs to the volumes on which it was seen. It ends only by recovery or acceptance, and not
// because the workload was recreated or a DataPolicy was added.

import type { KubeObject } from '../../schema/object.ts';
import { setNameOf } from '../base/facts/owner.ts';
import type { KnownData } from '../base/member-facts.ts';
import { type Reason, reason } from '../base/reason.ts';
import { appliesTo, type Loss, lossesOn } from '../base/recorded-loss.ts';
import { lastingUid } from '../base/set-identity.ts';
import type { Ledger } from './ledger.ts';
import { flagFor } from './risks.ts';

type History = readonly KnownData[];

export const LOSS_ADVICE: Reason = reason(
  'DataLost',
  {},
  () =>
    `copy the members' files before any of them restarts, because they may still hold the lost data. To go on without it, pass ${flagFor('data-loss')}`,
);

export const recordsLoss = (history: History = []): boolean => history.some(({ lost }) => lost !== undefined);

/** An accepted loss still counts while followers may have the lost data. */
const lossesIn = (history: History): History => history.filter(({ lost, survivors }) => lost ?? survivors);

/** Passes each loss to the StatefulSet that now has its member, in case that was deleted and created again. */
export const carriedOver = (history: History, sets: readonly KubeObject[]): History =>
  history.map((each) => {
    const set = sets.find(({ metadata }) => metadata.name === setNameOf(each.member));
    const setUid = set && (each.lost ?? each.survivors) && lastingUid(set);
    return setUid ? { ...each, setUid } : each;
  });

/** The names of a workload's volumes, and of all volumes that have a claim in its namespace. */
export interface Holdings {
  readonly volumes: readonly string[];
  readonly existing: readonly string[];
}

/**
 * Passes the losses whose volumes have all been deleted to the volumes in service. Starting again on empty volumes
 * neither recovers nor accepts a loss.
 */
export function withInherited(ledger: Ledger, { volumes, existing }: Holdings): Ledger {
  const isOrphan = (loss: Loss): boolean => !appliesTo(existing)(loss);
  if (volumes.length === 0 || !ledger.losses.some(isOrphan)) return ledger;
  return { ...ledger, losses: ledger.losses.map((loss) => (isOrphan(loss) ? { ...loss, volumes } : loss)) };
}

export const withoutInherited = (ledger: Ledger, { existing }: Holdings): Ledger => ({
  ...ledger,
  losses: ledger.losses.filter(appliesTo(existing)),
});

/**
 * Merges two histories. For each shard, the entry of `first` wins unless only `second` has a loss. A loss in `first` does
 * not count if it names another StatefulSet, as in a DataPolicy that has not seen the recreated one yet.
 */
export function merged(first: History, second: History): History {
  const ofSameShard = (history: History, { shard }: KnownData) => history.find((each) => each.shard === shard);
  const winners = first.map((each) => {
    const other = ofSameShard(second, each);
    return other?.lost && (!each.lost || each.setUid !== other.setUid) ? other : each;
  });
  return [...winners, ...second.filter((each) => ofSameShard(first, each) === undefined)];
}

/** What the ledger knows of the StatefulSet with this UID and these volumes. */
export const historyIn = (ledger: Ledger, volumes: readonly string[], setUid: string): History =>
  merged(
    lossesOn(ledger, volumes, setUid),
    ledger.history.filter((each) => each.setUid === setUid),
  );

/** Replaces what the ledger knows of these volumes. An empty `history` ends their losses. */
export function withHistoryOf(ledger: Ledger, volumes: readonly string[], history: History): Ledger {
  const lost = lossesIn(history);
  const others = ledger.losses.filter((loss) => !appliesTo(volumes)(loss));
  return {
    ...ledger,
    history: volumes.length === 0 ? history : history.filter((each) => !lost.includes(each)),
    losses: lost.length === 0 || volumes.length === 0 ? others : [...others, { volumes, history: lost }],
  };
}

/** Whether a DataPolicy has a loss of this history's StatefulSet. It forgets that of an earlier one as soon as it looks. */
export const sharesLoss = (ofPolicy: History, history: History): boolean =>
  recordsLoss(ofPolicy.filter(({ setUid }) => history.some((each) => each.setUid === setUid)));

/** Leaves the losses in `history` to a DataPolicy. They apply again if the StatefulSet is recreated. */
export function withDelegated(ledger: Ledger, volumes: readonly string[], history: History): Ledger {
  const [cleared, lost] = [withHistoryOf(ledger, volumes, []), lossesIn(history)];
  if (lost.length === 0 || volumes.length === 0) return cleared;
  return { ...cleared, losses: [...cleared.losses, { volumes, history: lost, delegatedTo: lost[0]!.setUid }] };
}

/** Ends the delegated losses that `history`, which is the database's present one, no longer has. */
export function withoutEnded(ledger: Ledger, history: History): Ledger {
  const hasEnded = ({ delegatedTo }: Loss): boolean =>
    lossesIn(history).length === 0 && history.some(({ setUid }) => setUid === delegatedTo);
  return ledger.losses.some(hasEnded) ? { ...ledger, losses: ledger.losses.filter((each) => !hasEnded(each)) } : ledger;
}

// Records of format 1 kept their evidence in each volume set. This reads it into a ledger.
import type { KnownData } from '../../base/member-facts.ts';
import { lastingUid } from '../../base/set-identity.ts';
import { identifiesData, type Observation, withStates } from '../decide.ts';
import type { Ledger } from '../ledger.ts';
import { type VolumeSet, volumeNames } from './volume-set.ts';

interface Format1 extends VolumeSet {
  /** The volumes may hold data that the database lacks. */
  readonly mayHaveMore?: boolean;
  /** The leaders' data when the workload was first healthy on other volumes. */
  readonly laterData?: readonly KnownData[];
  /** The losses that were on record when the volumes left service. */
  readonly losses?: readonly KnownData[];
}

/** The ledger for deciding about `set`. Its own evidence counts if the same StatefulSet reports its data's identity. */
export function withProofOf(set: Format1, ledger: Ledger, { reading }: Observation): Ledger {
  const { laterData: leaders = [], mayHaveMore } = set;
  const names = volumeNames(set);
  if (leaders.length === 0 || mayHaveMore || names.some((name) => name in ledger.volumes)) return ledger;
  const isComparable =
    typeof reading === 'string' ||
    (leaders.some(({ setUid }) => setUid === lastingUid(reading.set)) && reading.data?.members.some(identifiesData));
  if (!isComparable) return ledger;
  const evidence = { leaders, isEmpty: leaders.every(({ items }) => items === 0) };
  return { ...withStates(ledger, names, 'superseded'), successor: { volumes: {}, evidence } };
}

/** Attaches the losses that an earlier release recorded with `set` to its volumes. */
export const withLossesOf = (set: Format1, ledger: Ledger): Ledger =>
  set.losses?.length
    ? { ...ledger, losses: [...ledger.losses, { volumes: volumeNames(set), history: set.losses }] }
    : ledger;

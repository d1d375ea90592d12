// Before there were ledgers, each volume set had its own evidence. These functions enter that in a ledger.
import { lastingUid } from '../../base/set-identity.ts';
import { identifiesData, type Observation, withStates } from '../decide.ts';
import type { Ledger } from '../ledger.ts';
import { type VolumeSet, volumeNames } from './set.ts';

/** The ledger for deciding about `set`. Its own evidence counts if the same StatefulSet reports its data's identity. */
export function withProofOf(set: VolumeSet, ledger: Ledger, { reading }: Observation): Ledger {
  const leaders = set.evidence?.successor ?? [];
  const names = volumeNames(set);
  if (leaders.length === 0 || names.some((name) => name in ledger.volumes)) return ledger;
  const isComparable =
    typeof reading === 'string' ||
    (leaders.some(({ setUid }) => setUid === lastingUid(reading.set)) && reading.data?.members.some(identifiesData));
  if (!isComparable) return ledger;
  const evidence = { leaders, isEmpty: leaders.every(({ items }) => items === 0) };
  return { ...withStates(ledger, names, 'superseded'), successor: { volumes: {}, evidence } };
}

/** Attaches the losses that were recorded with `set` to its volumes. */
export function withLossesOf(set: VolumeSet, ledger: Ledger): Ledger {
  const history = set.evidence?.losses ?? [];
  if (history.length === 0) return ledger;
  return { ...ledger, losses: [...ledger.losses, { volumes: volumeNames(set), history }] };
}

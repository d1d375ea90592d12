// The StatefulSet of standbys that the operator runs beside a single server. failover/standby-set/ builds it.
import { sha256Hex } from '../../base/hash.ts';
import type { KubeObject } from '../../schema/object.ts';

/** On that StatefulSet, its pods and its other objects. The value is the name of the leader's StatefulSet. */
export const STANDBY_OF_LABEL = 'perdure.dev/standby-of';

/** The DataPolicy's condition about these standbys. */
export const STANDBYS_READY = 'StandbysReady';

export const MAX_STANDBYS = 5;

/** The longest name of a StatefulSet whose pods can carry its revision in a label. */
const MAX_NAME_LENGTH = 52;
const HASH_LENGTH = 6;

export function standbySetName(leaderSet: string): string {
  const whole = `${leaderSet}-standby`;
  if (whole.length <= MAX_NAME_LENGTH) return whole;
  const suffix = `-${sha256Hex(leaderSet).slice(0, HASH_LENGTH)}-standby`;
  return leaderSet.slice(0, MAX_NAME_LENGTH - suffix.length) + suffix;
}

/** The name of the leader's StatefulSet. Undefined for an object that does not belong to such standbys. */
export const standbyOf = ({ metadata }: Pick<KubeObject, 'metadata'>): string | undefined =>
  metadata.labels?.[STANDBY_OF_LABEL];

type Named = Pick<KubeObject, 'metadata'>;

/** Whether one of two StatefulSets has the standbys of the other. */
export const areLeaderAndStandbys = (one: Named, other: Named): boolean =>
  standbyOf(one) === other.metadata.name || standbyOf(other) === one.metadata.name;

// A standby keeps a marker in the store. Retention spares the log that it still needs, and the source ships more often.
// Only a standby that advances renews its marker, so one that is dead or stuck cannot fill the store.

import { isAfter, type LogPlace } from '../../databases/log/span.ts';
import { unlessDenied } from '../access.ts';
import type { Backup } from '../format.ts';
import { descendsFrom, type Takeover } from '../history/takeovers.ts';
import type { BackupStore, Listing } from '../stores/store.ts';

export const MARKER_LIFETIME_MS = 24 * 3_600_000;

export interface Source {
  readonly namespace: string;
  readonly statefulSet: string;
}

/** The standby has the log of the workload `uid` up to this place. */
interface StandbyMarker extends LogPlace {
  readonly name: string;
  readonly uid: string;
  readonly expiresAt: number;
}

export const sourceOf = ({ metadata, spec }: Backup): Source => ({
  namespace: metadata.namespace,
  statefulSet: spec.statefulSet,
});

export const standbyPrefixOf = ({ namespace, statefulSet }: Source): string => `standby.${namespace}.${statefulSet}.`;
const REST = /^([\w-]+)\.(\d+)-(\d+)\.until-(\d+)-\w+$/;

/** `id` tells the standbys of one source apart. */
export const markerName = (source: Source, { uid, term, to, expiresAt }: Omit<StandbyMarker, 'name'>, id: string) =>
  `${standbyPrefixOf(source)}${uid}.${term}-${to}.until-${Math.ceil(expiresAt / 1000)}-${id}`;

export function standbyMarkersIn(listing: Listing, source: Source): readonly StandbyMarker[] {
  const prefix = standbyPrefixOf(source);
  return [...listing.keys()].flatMap((name) => {
    const [, uid, term, to, seconds] = (name.startsWith(prefix) && REST.exec(name.slice(prefix.length))) || [];
    return uid === undefined
      ? []
      : { name, uid, term: Number(term), to: Number(to), expiresAt: Number(seconds) * 1000 };
  });
}

/**
 * Whether a standby may need a piece of the workload `uid`. One that is still in another log may go on through those of
 * all later leaders, each from its beginning.
 */
export function isNeededBy(
  marker: StandbyMarker,
  piece: LogPlace,
  uid: string | undefined,
  { leader, takeovers }: { readonly leader: string | undefined; readonly takeovers: readonly Takeover[] },
): boolean {
  if (marker.uid === uid) return !isAfter(marker, piece);
  return uid === leader || descendsFrom(takeovers, uid ?? '', marker.uid);
}

/** Until when a standby is known to follow this source, in ms. 0 if there has been none. */
export async function followedUntil(store: BackupStore, source: Source): Promise<number> {
  const listing = await store.list(standbyPrefixOf(source)).catch(unlessDenied<Listing>(new Map()));
  return Math.max(0, ...standbyMarkersIn(listing, source).map(({ expiresAt }) => expiresAt));
}

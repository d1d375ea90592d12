// What a standby has, and what is being done with it. It is kept in a ConfigMap, and changes only under the lock.

import type { Client } from '../../../client/client.ts';
import { CONFIG_MAPS } from '../../../client/resources.ts';
import type { KubeObject } from '../../../schema/object.ts';
import { type Context, OperationError } from '../../base/context.ts';
import type { ConfigMap } from '../../base/observed.ts';
import { nullIfMissing } from '../../base/reads.ts';
import { STANDBY_LABEL, type Standby } from '../../base/standby.ts';
import { decodeRecord, encodeRecord, type RecordFormat, whyUnreadable } from '../../base/stored/format.ts';
import type { Binding } from '../../custody/volume-sets/set.ts';
import type { LogSpan } from '../../databases/log/span.ts';
import type { Cursor } from '../../databases/log-driver.ts';
import { nameOf } from '../../workload/objects.ts';
import type { Outcome } from '../proof/contents.ts';
import type { Recovered } from '../restore/state.ts';

/** How far some data has got in the log of the workload `uid`. */
export interface Position {
  readonly uid: string;
  /** The data can be continued like a backup with this span. */
  readonly span: LogSpan;
  /** The last piece that it has, or else its backup. */
  readonly entry: string;
  readonly holdsUntil: string;
  readonly own?: Cursor | undefined;
}

/** A standby's volumes. */
export interface Copy {
  /** It is part of the names of the objects that belong to these volumes. */
  readonly id: string;
  /** By the name of their volumeClaimTemplate. */
  readonly claims: Readonly<Record<string, string>>;
  /** See `formatOf`. */
  readonly format: string;
  /** The time of the backup that it was loaded from, or at which it left service. */
  readonly seededFrom: string;
  readonly position: Position;
  /** A replay has begun, and is not known to have ended. */
  readonly isChanging?: boolean;
  /** How many attempts to advance it have failed in a row. */
  readonly failures?: number;
  /** Why its data may differ from the source's. */
  readonly doubts?: readonly string[];
  /** How far it had got when the first doubt arose. */
  readonly doubtedAt?: string | undefined;
  /** How it compared with its source in its last replay, if the source was measured there. */
  readonly comparison?: Outcome | undefined;
  /** A promotion has begun to end its recovery, so no more log can be added. */
  readonly isSealed?: boolean;
}

export interface Promotion {
  /** The lasting UID of the promoted workload. */
  readonly by: string;
  /** The following are set once the volumes are ready to serve. */
  readonly recovered?: Recovered;
  readonly bindings?: readonly Binding[];
}

/** The database that a cut-over takes out of service in this cluster. */
export interface Departure {
  /** Only its identity. */
  readonly set: Pick<KubeObject, 'apiVersion' | 'kind' | 'metadata'>;
  /** The generation in the store when it began, and the lasting UID that the other side will claim the next one for. */
  readonly since: number;
  readonly successor: string;
  /** What its leader's volumes are, once all their log is in the store. */
  readonly copy?: Copy;
}

type Phase =
  | { readonly phase: 'following' }
  | { readonly phase: 'promoting'; readonly promotion: Promotion }
  /** The promotion has finished. */
  | { readonly phase: 'leading'; readonly promotion: Promotion }
  /** Nothing is decided until one side has claimed the next generation. */
  | { readonly phase: 'leaving'; readonly departure: Departure }
  /** This side has claimed it, so the database has to come back. */
  | { readonly phase: 'returning'; readonly departure: Departure }
  /** Another side has claimed it before the database was held here, so that has to be finished. */
  | { readonly phase: 'stopping'; readonly departure: Departure };

/** Whether a cut-over from this cluster is unfinished. */
export const isDeparting = (phase: Phase['phase'] | undefined): boolean =>
  phase === 'leaving' || phase === 'returning' || phase === 'stopping';

/** Why a standby does not follow its source. `reason` is a stable code. */
export interface Obstacle {
  readonly reason: string;
  readonly message: string;
}

export type StandbyRecord = Phase & {
  /** Marks the objects that the standby has created. */
  readonly token: string;
  /** The name of the StatefulSet. After a migration, it differs from that of the Standby. */
  readonly workload?: string;
  readonly copy?: Copy | undefined;
  readonly obstacle?: Obstacle | undefined;
  /** The entry that keeps retention from deleting its log, and when that was written. */
  readonly marker?: { readonly name: string; readonly time: number; readonly uid: string } | undefined;
};

const FORMAT: RecordFormat = { upgrades: [] };

const recordName = (standby: string): string => `perdure-standby-${standby}`;

/** The metadata of an object that is deleted with its Standby. */
export function belongingTo({ apiVersion = '', kind = '', metadata: { name = '', uid = '' } }: Standby) {
  return { labels: { [STANDBY_LABEL]: name }, ownerReferences: [{ apiVersion, kind, name, uid, controller: true }] };
}

export async function readRecord(
  { client }: { readonly client: Client },
  { metadata: { namespace = '', name = '', uid } }: Standby,
): Promise<StandbyRecord | undefined> {
  const found = await client.get<ConfigMap>({ ...CONFIG_MAPS, namespace }, recordName(name)).catch(nullIfMissing);
  // That of an earlier Standby is about to be deleted, together with its claims.
  if (!found?.metadata.ownerReferences?.some((owner) => owner.uid === uid)) return undefined;
  const decoded = decodeRecord<StandbyRecord>(FORMAT, found.data?.record);
  if (decoded.status === 'read') return decoded.record;
  throw new OperationError(whyUnreadable(`ConfigMap ${namespace}/${recordName(name)}`, decoded));
}

export async function writeRecord({ client }: Context, standby: Standby, record: StandbyRecord): Promise<void> {
  const name = recordName(nameOf(standby));
  const metadata = { name, ...belongingTo(standby) };
  const object = { apiVersion: 'v1', kind: 'ConfigMap', metadata, data: { record: encodeRecord(FORMAT, record) } };
  const target = { ...CONFIG_MAPS, namespace: standby.metadata.namespace ?? '' };
  await client.patch(target, name, 'apply', object, undefined, { fieldManager: 'perdure-standby', force: true });
}

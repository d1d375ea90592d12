// The ledger is the one record of what is known about a database's data: which kept volumes it has superseded, and which
// losses are not accepted. It is a ConfigMap without an owner, so it outlives the workload, and its facts belong to
// volumes. Later releases must be able to read it.

import { deepEqual, parsedObject } from '../../base/json.ts';
import { CONFIG_MAPS } from '../../client/resources.ts';
import { isStatus } from '../../schema/status.ts';
import type { Context } from '../base/context.ts';
import { OperationError } from '../base/context.ts';
import type { KnownData } from '../base/member-facts.ts';
import type { ConfigMap } from '../base/observed.ts';
import { nullIfMissing } from '../base/reads.ts';
import { type Loss, ledgerName } from '../base/recorded-loss.ts';
import { whyUnreadable } from '../base/stored/format.ts';
import { decodeLedger, encodeLedger } from '../base/stored/ledgers.ts';
import { deleteUnchanged } from './effects.ts';
import type { FileSample } from './file-sample.ts';
import type { Standing } from './outcome.ts';
import { ownObject } from './permits.ts';

/** What shows that a database still has the data that it had. */
export interface Evidence {
  /** The identity and position of each leader. Empty if the workload reports none. */
  readonly leaders: readonly KnownData[];
  readonly isEmpty: boolean;
  /** The `run` of each leader, which changes when it restarts. */
  readonly runs?: readonly string[] | undefined;
  /** By member. Present where the identity does not come from the data. */
  readonly files?: Readonly<Record<string, FileSample>> | undefined;
}

/** The data that supersedes the kept volumes, as last seen. */
export interface Successor {
  /** For each claim, the names of the PersistentVolumes that may hold the data: a volume, and any verified copy of it. */
  readonly volumes: Readonly<Record<string, readonly string[]>>;
  /** Absent if the members could not be read. */
  readonly evidence?: Evidence | undefined;
}

/**
 * - `superseded`: every write on the volume is also in the successor, in a safety copy or on a `partial` volume.
 * - `partial`: it left service for older data, and its later writes have no other copy yet.
 * - `unique`: the volume may hold data that the database lacked. It stays so, even if it returns to service.
 * - `returned`: it was superseded, and has been put back into service.
 *
 * Nothing is known about a volume without a state, so it is never deleted without consent.
 */
export type VolumeState = 'superseded' | 'partial' | 'unique' | 'returned';

/** What worked before a change that then failed. Running it again succeeds only if that works again. */
interface Shortfall {
  readonly command: string;
  /** The UID and generation of the StatefulSet that the change left. An edit may have changed what should work. */
  readonly version: string;
  readonly standing: Standing;
}

/** The backup on which a migration was rehearsed. */
export interface Rehearsed {
  readonly backup: string;
  readonly takenAt: string;
  /** A digest of the store and of the database's configuration at that time. */
  readonly circumstances: string;
}

export interface Ledger {
  /** What the leaders had when a change failed. The next change compares them with it. */
  readonly history: readonly KnownData[];
  readonly losses: readonly Loss[];
  /** By the name of the PersistentVolume, which a user can read from its claim. */
  readonly volumes: Readonly<Record<string, VolumeState>>;
  readonly successor?: Successor | undefined;
  readonly shortfall?: Shortfall | undefined;
  readonly rehearsed?: Rehearsed | undefined;
  /** The record could not be parsed, so it is not known whether it had a loss. The next write replaces it. */
  readonly isDamaged?: boolean | undefined;
}

export interface Place {
  readonly namespace: string;
  readonly name: string;
}

const EMPTY: Ledger = { history: [], losses: [], volumes: {} };
const RETRIES = 5;

const targetOf = ({ namespace }: Place) => ({ ...CONFIG_MAPS, namespace });

/** `status` holds the history as in a DataPolicy's status. The earliest ledgers have no other key. */
function parse(record: ConfigMap | null): Ledger {
  if (record === null) return EMPTY;
  const { namespace, name } = record.metadata;
  const decoded = decodeLedger<Ledger>(record);
  if (decoded.status === 'later') throw new OperationError(whyUnreadable(`ConfigMap ${namespace}/${name}`, decoded));
  const { history } = parsedObject<Ledger>(record.data?.status ?? '') ?? {};
  const isWhole = decoded.status === 'read' && Array.isArray(history);
  return isWhole ? { ...EMPTY, ...decoded.record, history } : { ...EMPTY, isDamaged: true };
}

const read = ({ client }: Context, place: Place): Promise<ConfigMap | null> =>
  client.get<ConfigMap>(targetOf(place), ledgerName(place)).catch(nullIfMissing);

export const readLedger = async (context: Context, place: Place): Promise<Ledger> => parse(await read(context, place));

/** The data of the ConfigMap, or undefined if the ledger has nothing to keep. */
function dataOf({
  history,
  losses,
  volumes,
  successor,
  shortfall,
  rehearsed,
}: Ledger): Readonly<Record<string, string>> | undefined {
  const keepsVolumes = Object.values(volumes).some((state) => state !== 'returned');
  if (history.length + losses.length === 0 && !keepsVolumes && (shortfall ?? rehearsed) === undefined) return undefined;
  return {
    status: JSON.stringify({ history }),
    custody: encodeLedger({ losses, volumes, successor, shortfall, rehearsed }),
  };
}

async function write(context: Context, place: Place, change: (ledger: Ledger) => Ledger): Promise<void> {
  const record = await read(context, place);
  const before = parse(record);
  const after = change(before);
  const data = dataOf(after);
  if (after === before || deepEqual(data, record?.data)) return;
  const target = targetOf(place);
  if (record === null) {
    const metadata = { name: ledgerName(place) };
    await context.client.create(target, { apiVersion: 'v1', kind: 'ConfigMap', metadata, data });
  } else if (data === undefined) await deleteUnchanged(context, target, record, ownObject(target, ledgerName(place)));
  else await context.client.update(target, { ...record, data });
}

/** Applies a pure function to the ledger. The write checks the record's version, and is repeated after a conflict. */
export function updateLedger(
  context: Context,
  place: Place,
  change: (ledger: Ledger) => Ledger,
  retries = RETRIES,
): Promise<void> {
  return write(context, place, change).catch((error: unknown) =>
    retries > 0 && (isStatus(error, 'Conflict') || isStatus(error, 'AlreadyExists'))
      ? updateLedger(context, place, change, retries - 1)
      : Promise.reject(error),
  );
}

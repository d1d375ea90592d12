// A piece is stored before its source is measured, so the measurement is a file that is added to it.

import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { decrypt } from '../age/decrypt.ts';
import { encrypt } from '../age/encrypt.ts';
import { readKeys } from '../age/keys.ts';
import { readText } from '../documents.ts';
import { type Backup, withoutObjects } from '../format.ts';
import { hasInlineMeasurement } from '../old-formats.ts';
import type { StoredBackup } from '../stored.ts';
import type { BackupStore } from '../stores/store.ts';
import type { Destination } from '../write.ts';

const MEASUREMENT = 'data.file.measurement';

export type Measurement = Pick<Backup['status'], 'contents' | 'marker'>;

interface MeasurementFile extends Measurement {
  readonly piece: string;
  /** In an encrypted piece, the whole file with the names of its tables, encrypted and in base64. */
  readonly sealed?: string;
}

const withStatus = (piece: Backup, { contents, marker }: Measurement): Backup => ({
  ...piece,
  status: { ...piece.status, ...(contents && { contents }), ...(marker !== undefined && { marker }) },
});

/** Returns the piece with as much of the measurement as can be read without a key. */
export async function addMeasurement(
  { store, recipients }: Destination,
  piece: Backup,
  measurement: Measurement,
): Promise<Backup> {
  const { name } = piece.metadata;
  const whole = JSON.stringify({ piece: name, ...measurement });
  const measured = withStatus(piece, measurement);
  if (recipients === null) return store.replace(name, MEASUREMENT, whole).then(() => measured);
  const sealed = (await buffer(encrypt(Readable.from([Buffer.from(whole)]), recipients))).toString('base64');
  const readable = withoutObjects(measured);
  await store.replace(name, MEASUREMENT, JSON.stringify({ piece: name, contents: readable.status.contents, sealed }));
  return readable;
}

async function readMeasurement(store: BackupStore, name: string, keyFile?: string): Promise<Measurement> {
  let file: MeasurementFile = JSON.parse(await readText(store.read(name, MEASUREMENT)));
  if (keyFile !== undefined) {
    const sealed = Readable.from([Buffer.from(file.sealed ?? '', 'base64')]);
    file = JSON.parse(await readText(decrypt(sealed, readKeys(keyFile).identities)));
  }
  return file.piece === name ? file : {};
}

/**
 * Adds its measurement to a piece. A piece whose measurement is missing or cannot be read counts as not measured, which
 * verifies nothing and keeps nothing from being restored.
 */
export async function withMeasurement(store: BackupStore, piece: Backup, keyFile?: string): Promise<Backup> {
  if (hasInlineMeasurement(piece)) return piece;
  return withStatus(piece, await readMeasurement(store, piece.metadata.name, keyFile).catch(() => ({})));
}

/** Like `withMeasurement`, for the last piece of a replay. */
export async function withLastMeasured(
  pieces: readonly StoredBackup[],
  keyFile: string | undefined,
): Promise<readonly StoredBackup[]> {
  const last = pieces.at(-1);
  if (last === undefined) return pieces;
  return pieces.with(-1, { ...last, backup: await withMeasurement(last.store, last.backup, keyFile) });
}

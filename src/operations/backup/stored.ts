import { isDeepStrictEqual } from 'node:util';
import type { KubeObject } from '../../schema/object.ts';
import { OperationError } from '../base/context.ts';
import { Digest } from '../workload/transfer/digest.ts';
import type { Measured } from '../workload/transfer/receipt.ts';
import { decrypt, payloadKeyOf } from './age/decrypt.ts';
import { type Identity, readKeys } from './age/keys.ts';
import { decompressed } from './compression.ts';
import { asBackup, dataFilesOf, dataOf, describedIn, isReadable, snapshotsOf, storedName } from './description.ts';
import { formatDocuments, readDocuments } from './documents.ts';
import { type Backup, type StoredFile, type TestStatus, withoutObjects } from './format.ts';
import { formatVersionOf } from './old-formats.ts';
import { withOutlines } from './secret-outlines.ts';
import { type BackupStore, DESCRIPTION } from './stores/store.ts';

/** The bytes that the store returned differ from those that were written. */
export class CorruptBackup extends OperationError {
  readonly address: string;

  constructor(address: string, what: string) {
    super(`${address} is corrupt: ${what}`);
    this.address = address;
  }
}

/** The description is missing or cannot be read. */
export class NotABackup extends OperationError {}

/** A backup's description without the fields that restore tests add. */
function asSaved({ status, ...rest }: Backup): Backup {
  const { verifiedAt: _, verifiedBy: __, restoreSeconds: ___, testFailedAt: ____, ...withLogTests } = status;
  const { logVerifiedUntil: _until, logTestFailedAt: _failed, ...saved } = withLogTests;
  return { ...rest, status: saved };
}

/**
 * Returns the secret keys for a backup, or null if the backup is not encrypted. Throws if the user gave a key for an
 * unencrypted backup. Without that check, anyone who can write to the store could replace an encrypted backup with
 * unencrypted data of their own.
 */
function identitiesFor(backup: Backup, keyFile: string | undefined): readonly Identity[] | null {
  const isEncrypted = backup.spec.encryption !== undefined;
  if (!isEncrypted && keyFile === undefined) return null;
  if (!isEncrypted) throw new Error('it is not encrypted. Omit --key-file if that is expected');
  if (keyFile === undefined) throw new Error('it is encrypted. Pass its key with --key-file');
  const { identities } = readKeys(keyFile);
  if (identities.length === 0) throw new Error(`${keyFile} has only public keys; a secret key is needed`);
  return identities;
}

/** One backup in a store, opened for a restore. */
export interface StoredBackup {
  readonly store: BackupStore;
  readonly name: string;
  readonly address: string;
  readonly backup: Backup;
  readonly manifests: readonly KubeObject[];
  /** True if `manifests.yaml` has been edited since the backup was taken. */
  readonly isEdited: boolean;
  /** The files that this process has read to their end, and found intact. */
  readonly verified: Set<string>;
  /** The key of the encrypted file that has this header. */
  keyOf(header: Buffer): Buffer;
  /** Checks a file's checksum where it is stored. Absent if the file must be read with `stored` instead. */
  readonly checkInStore?: (file: Omit<StoredFile, 'source'>) => Promise<void>;
  /** A file as it is stored, by default `data`. Fails at the end if its checksum is wrong. */
  stored(file?: Omit<StoredFile, 'source'>): AsyncIterable<Buffer>;
  /** Like `stored`, but decrypted. */
  decrypted(file?: Omit<StoredFile, 'source'>): AsyncIterable<Buffer>;
  /** Like `stored`, but decrypted and decompressed. */
  data(file?: Omit<StoredFile, 'source'>): AsyncIterable<Buffer>;
  /** Updates the test results in `backup.yaml`. A field whose value is undefined is removed. */
  recordTest(status: { readonly [Field in keyof TestStatus]: TestStatus[Field] | undefined }): Promise<void>;
}

async function manifestsOf(store: BackupStore, name: string, readable: Backup, identities: readonly Identity[] | null) {
  if (identities === null) {
    const digest = new Digest();
    const manifests = await readDocuments(digest.through(store.read(name, 'manifests.yaml')));
    const { sha256 } = digest.result();
    return {
      backup: readable,
      manifests: withOutlines(manifests),
      isEdited: (readable.status.manifestsSha256 ?? sha256) !== sha256,
    };
  }
  const [first, ...manifests] = await readDocuments(decrypt(store.read(name, 'manifests.yaml.age'), identities));
  const sealed = asBackup(first);
  if (!isDeepStrictEqual(asSaved(readable), withoutObjects(sealed))) throw new Error(`${DESCRIPTION} was changed`);
  return {
    backup: { ...sealed, status: { ...readable.status, ...sealed.status } },
    manifests: withOutlines(manifests),
    isEdited: false,
  };
}

function filesOf(store: BackupStore, name: string, backup: Backup) {
  type Wanted = Omit<StoredFile, 'source'>;
  const address = store.address(name);
  const verified = new Set<string>();
  const nameOf = ({ file }: Wanted): string => storedName(backup, file);
  const unreadable = (wanted: Wanted, cause: unknown): never => {
    throw new OperationError(`${address}: ${nameOf(wanted)} cannot be read: ${(cause as Error).message}`, { cause });
  };
  const compare = (wanted: Wanted, { bytes, sha256 }: Measured): void => {
    const what = bytes === wanted.bytes ? 'SHA-256 mismatch' : `${bytes} bytes instead of ${wanted.bytes}`;
    if (sha256 !== wanted.sha256) throw new CorruptBackup(address, `${what} in ${nameOf(wanted)}`);
    verified.add(wanted.file);
  };
  async function* stored(wanted: Wanted = dataOf(backup)): AsyncGenerator<Buffer> {
    const digest = new Digest();
    try {
      yield* digest.through(store.read(name, nameOf(wanted)));
    } catch (error) {
      unreadable(wanted, error);
    }
    compare(wanted, digest.result());
  }
  const checkInStore = async (wanted: Wanted): Promise<void> =>
    compare(wanted, await store.digest!(name, nameOf(wanted)).catch((error: unknown) => unreadable(wanted, error)));
  return { verified, stored, checkInStore };
}

/** Reads all of a backup's data, and compares it with its checksums. That needs no key. @throws OperationError */
export async function checkStoredFiles(store: BackupStore, name: string, backup: Backup): Promise<void> {
  const { stored, checkInStore } = filesOf(store, name, backup);
  for (const file of dataFilesOf(backup))
    if (store.digest !== undefined) await checkInStore(file);
    else for await (const _ of stored(file));
  for (const snapshot of snapshotsOf(backup)) await store.repository!.verify(snapshot);
}

/** @throws OperationError if there is no such backup, or it cannot be read with this key */
export async function openBackup(store: BackupStore, name: string, keyFile: string | undefined): Promise<StoredBackup> {
  const address = store.address(name);
  const readable = await describedIn(store, name).catch((error: Error) => {
    const why = error.message.startsWith('ENOENT') ? 'it does not exist, or has no backup.yaml' : error.message;
    throw new NotABackup(`${address} is not a backup: ${why}`);
  });
  try {
    if (!isReadable(readable)) throw new Error(`it has format ${formatVersionOf(readable)}: upgrade Perdure`);
    const identities = identitiesFor(readable, keyFile);
    const { verified, stored, checkInStore } = filesOf(store, name, readable);
    const decrypted: StoredBackup['decrypted'] = (file) =>
      identities === null ? stored(file) : decrypt(stored(file), identities);
    return {
      store,
      name,
      address,
      verified,
      stored,
      decrypted,
      keyOf: (header) => payloadKeyOf(header, identities ?? []),
      ...(store.digest && { checkInStore }),
      ...(await manifestsOf(store, name, readable, identities)),
      data: (file) => decompressed(decrypted(file), readable.spec.compression),
      async recordTest(status) {
        // Do not recreate the description of a backup that was deleted during the test.
        if (!(await store.list(name)).get(name)?.includes(DESCRIPTION))
          throw new OperationError(`${address} was deleted during its test`);
        await store.replace(
          name,
          DESCRIPTION,
          formatDocuments([{ ...readable, status: { ...readable.status, ...status } }]),
        );
      },
    };
  } catch (error) {
    throw new OperationError(`${address} cannot be restored: ${(error as Error).message}`);
  }
}

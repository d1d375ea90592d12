import { Readable } from 'node:stream';
import { isDeepStrictEqual } from 'node:util';
import { systemClock } from '../../base/clock.ts';
import { rfc3339 } from '../../base/time.ts';
import { decrypt } from '../../operations/backup/age/decrypt.ts';
import { type Identity, readKeys } from '../../operations/backup/age/keys.ts';
import { formatDocuments, readDocuments } from '../../operations/backup/documents.ts';
import type { Backup } from '../../operations/backup/index.ts';
import { Digest } from '../../operations/backup/stores/digest.ts';
import { type BackupStore, DESCRIPTION, storeOf } from '../../operations/backup/stores/index.ts';
import type { KubeObject } from '../../schema/object.ts';
import { UserError } from '../output.ts';
import { asBackup, describedIn } from './description.ts';
import { nameOf } from './in-store.ts';

/** As it was before it was tested. */
function asSaved({ status: { verifiedAt: _, restoreSeconds: __, ...status }, ...rest }: Backup): Backup {
  return { ...rest, status };
}

/** Whether a key is needed and there is one: data that anybody could have put there are not taken for those that were encrypted. */
function identitiesFor(backup: Backup, keyFile: string | undefined): readonly Identity[] | null {
  const isEncrypted = backup.spec.encryption !== undefined;
  if (!isEncrypted && keyFile === undefined) return null;
  if (!isEncrypted) throw new Error('it is not encrypted: leave out --key-file if that is as it should be');
  if (keyFile === undefined) throw new Error('it is encrypted: name its key with --key-file');
  const { identities } = readKeys(keyFile);
  if (identities.length === 0) throw new Error(`${keyFile} has only public keys, and a secret one reads it`);
  return identities;
}

interface Place {
  readonly store: BackupStore;
  readonly name: string;
  /** Null: it is not encrypted. */
  readonly identities: readonly Identity[] | null;
}

/** One backup in a store. */
export class KeptBackup {
  readonly address: string;
  readonly backup: Backup;
  readonly manifests: readonly KubeObject[];
  readonly #place: Place;

  private constructor(place: Place, backup: Backup, manifests: readonly KubeObject[]) {
    this.address = place.store.address(place.name);
    this.backup = backup;
    this.manifests = manifests;
    this.#place = place;
  }

  /**
   * By its address, or by that without the time: the newest, or that of a moment.
   *
   * @throws UserError where there is none, or it cannot be read with this key
   */
  static async open(address: string, keyFile: string | undefined, moment?: string): Promise<KeptBackup> {
    const { store, name: given } = await storeOf(address);
    return KeptBackup.named(store, await nameOf(store, given, moment), keyFile);
  }

  static async named(store: BackupStore, name: string, keyFile: string | undefined): Promise<KeptBackup> {
    const fail = (what: string) => (error: Error) => {
      throw new UserError(`${store.address(name)}${what}: ${error.message}`);
    };
    const backup = await describedIn(store, name).catch(fail(' is no backup'));
    const read = async (): Promise<KeptBackup> => {
      const identities = identitiesFor(backup, keyFile);
      const place = { store, name, identities };
      if (identities === null)
        return new KeptBackup(place, backup, await readDocuments(store.read(name, 'manifests.yaml')));
      const sealed = decrypt(store.read(name, 'manifests.yaml.age'), identities);
      const [description, ...manifests] = await readDocuments(sealed);
      if (!isDeepStrictEqual(asSaved(backup), asBackup(description))) throw new Error(`${DESCRIPTION} was changed`);
      return new KeptBackup(place, backup, manifests);
    };
    return read().catch(fail(' cannot be restored'));
  }

  get store(): BackupStore {
    return this.#place.store;
  }

  /** Fails at the end where they are others than those that were saved. */
  data(): Readable {
    const { identities } = this.#place;
    return Readable.from(identities === null ? this.#stored() : decrypt(this.#stored(), identities));
  }

  async *#stored(): AsyncGenerator<Buffer> {
    const { store, name, identities } = this.#place;
    const digest = new Digest();
    yield* digest.through(store.read(name, identities === null ? 'data' : 'data.age'));
    if (digest.result().sha256 !== this.backup.status.sha256)
      throw new UserError(`${this.address}: its data are damaged, its checksum is another`);
  }

  async check(): Promise<void> {
    for await (const _ of this.#stored());
  }

  /** Its data were read in a database. */
  async verified(restoreSeconds: number): Promise<Backup> {
    const { store, name } = this.#place;
    const status = { ...this.backup.status, verifiedAt: rfc3339(systemClock.now()), restoreSeconds };
    // What was deleted meanwhile must not look like a backup again.
    if (!(await store.list(name)).has(name)) throw new UserError(`${this.address} was deleted during its test`);
    await store.replace(name, DESCRIPTION, formatDocuments([{ ...this.backup, status }]));
    return { ...this.backup, status };
  }
}

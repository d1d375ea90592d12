import { PassThrough, Readable, type Writable } from 'node:stream';
import { pipeline } from 'node:stream/promises';
import { createGzip } from 'node:zlib';
import { encrypt } from '../../operations/backup/age/encrypt.ts';
import { formatDocuments } from '../../operations/backup/documents.ts';
import type { Backup } from '../../operations/backup/index.ts';
import { Digest } from '../../operations/backup/stores/digest.ts';
import type { BackupStore } from '../../operations/backup/stores/index.ts';
import type { KubeObject } from '../../schema/object.ts';
import { SIGNALS } from './until.ts';

type Written = ReturnType<Digest['result']>;

interface Content {
  readonly name: string;
  readonly manifests: readonly KubeObject[];
  /** Who can read it; null: everybody who may read the store. */
  readonly recipients: readonly Buffer[] | null;
  /** With gzip. */
  readonly compress?: boolean;
  /** Writes all data, and leaves the stream open. */
  save(output: Writable): Promise<void>;
  describe(written: Written): Backup;
}

/** Puts a backup into a store; what fails half-way leaves nothing that looks like one. */
export async function writeBackup(
  store: BackupStore,
  { name, manifests, recipients, compress = false, save, describe }: Content,
): Promise<Backup> {
  const draft = await store.begin(name);
  const write = async (file: string, content: AsyncIterable<Buffer>): Promise<Written> => {
    const digest = new Digest();
    if (recipients === null) await draft.write(file, digest.through(content));
    else await draft.write(`${file}.age`, digest.through(encrypt(content, recipients)));
    return digest.result();
  };
  const output = compress ? createGzip({ level: 1 }) : new PassThrough();
  const stop = (): unknown => output.destroy(new Error('it was interrupted'));
  for (const signal of SIGNALS) process.on(signal, stop);
  try {
    const [written] = await Promise.all([
      pipeline(output, (content) => write('data', content)),
      save(output).then(
        () => output.end(),
        (error: Error) => output.destroy(error),
      ),
    ]);
    const plain = describe(written);
    const backup: Backup = recipients === null ? plain : { ...plain, spec: { ...plain.spec, encryption: 'age' } };
    // Who may write to the store, and lacks the key, cannot pass off other data under this description.
    const documents = recipients === null ? manifests : [backup, ...manifests];
    await write('manifests.yaml', Readable.from([Buffer.from(formatDocuments(documents))]));
    await draft.finish(formatDocuments([backup]));
    return backup;
  } catch (error) {
    await draft.discard().catch(() => {});
    throw error;
  } finally {
    for (const signal of SIGNALS) process.off(signal, stop);
  }
}

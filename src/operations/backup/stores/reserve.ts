// Keeps two backups with one name apart in a store that ignores or rejects conditional writes, as Garage does.
import { nameSuffix, systemRandom, uuid } from '../../../base/random.ts';
import { allPages, type Bucket, ObjectExists } from './bucket.ts';
import { isRefusal } from './store.ts';

/** An empty object beside the entries. It stays, so that the next test takes one request and no right to delete. */
const PROBE = '.perdure-conditional-write';

/**
 * Whether the bucket has shown that it refuses to create an object that exists. The first attempt may be the one that
 * creates it. A refusal of access shows nothing, because it may concern only this key.
 */
export async function refusesToReplace(bucket: Bucket, prefix: string): Promise<boolean> {
  try {
    for (const _ of ['first', 'second']) await bucket.put(`${prefix}${PROBE}`, Buffer.alloc(0), uuid(systemRandom));
    return false;
  } catch (error) {
    if (error instanceof ObjectExists) return true;
    if (isRefusal(error)) return false;
    throw error;
  }
}

/**
 * Adds a file with a random name below `directory`, and returns that name. Each writer lists the directory only after it
 * has added its own, so at most one of them finds itself alone.
 * @throws ObjectExists if the directory has any other file, or AccessDenied if it cannot be listed
 */
export async function reserve(bucket: Bucket, directory: string): Promise<string> {
  const file = `data.file.writer-${nameSuffix(systemRandom)}`;
  const key = `${directory}${file}`;
  // A bucket policy may allow only conditional writes.
  await bucket.put(key, Buffer.alloc(0), uuid(systemRandom));
  const keys = await allPages((token) => bucket.keys(directory, token));
  if (keys.every((each) => each === key)) return file;
  // Retention deletes a file that stays, together with the other backup.
  await bucket.delete(key).catch(() => {});
  throw new ObjectExists(`${bucket.address}/${directory}: another backup has this name; run the command again`);
}

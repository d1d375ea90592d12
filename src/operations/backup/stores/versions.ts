// Reads a versioned bucket as it was at an earlier time.
import { allPages, type Bucket, type ObjectId, type Version } from './bucket.ts';
import { DESCRIPTION, ObjectMissing, revisionOf } from './store.ts';

/** The version that each key had at `time`. A key that did not exist then is left out. */
function versionsAt(versions: readonly Version[], time: number): ReadonlyMap<string, Version> {
  const newest = new Map<string, Version>();
  for (const each of versions)
    if (each.since <= time && each.since > (newest.get(each.key)?.since ?? -1)) newest.set(each.key, each);
  return new Map([...newest].filter(([, { until }]) => until === undefined || until > time));
}

/** Of the backups and log pieces that have a deleted, replaced or revised file, returns when the last one was finished. */
export function lastFinishedOfChanged(versions: readonly Version[]): number | undefined {
  const descriptionsBeside = (matches: (version: Version) => boolean): ReadonlySet<string> =>
    new Set(versions.filter(matches).map(({ key }) => key.replace(/[^/]*$/, DESCRIPTION)));
  const changed = descriptionsBeside(({ key, isCurrent }) => !isCurrent || revisionOf(key.replace(/.*\//, '')) > 0);
  // Entries that are only a description, such as the summaries of a log, come and go.
  const withData = descriptionsBeside(({ key }) => !key.includes(`/${DESCRIPTION}`));
  const finished = new Map<string, number>();
  for (const { key, since, until } of versions)
    if (changed.has(key) && withData.has(key) && since !== until)
      finished.set(key, Math.min(since, finished.get(key) ?? since));
  return finished.size === 0 ? undefined : [...finished.values()].reduce((a, b) => Math.max(a, b));
}

export const allVersions = (bucket: Bucket, prefix: string): Promise<readonly Version[]> =>
  allPages((token) => bucket.versions(prefix, token));

/**
 * A bucket with the objects that it had at `time`. A restore also writes, for example a safety copy. Such objects go to
 * the real bucket, and are the only ones that this view shows in their present state, or deletes.
 */
export function bucketAsOf(bucket: Bucket, time: number): Bucket {
  const listed = new Map<string, ReadonlyMap<string, Version>>();
  const written = new Set<string>();
  const covering = async (prefix: string): Promise<ReadonlyMap<string, Version>> => {
    for (const [known, versions] of listed) if (prefix.startsWith(known)) return versions;
    const versions = versionsAt(await allVersions(bucket, prefix), time);
    listed.set(prefix, versions);
    return versions;
  };
  const resolve = async ({ key }: ObjectId): Promise<ObjectId> => {
    const found = written.has(key) ? { key } : (await covering(key)).get(key);
    if (found !== undefined) return found;
    throw new ObjectMissing(`${bucket.address}/${key}: it has no version from ${new Date(time).toISOString()}`);
  };
  return {
    address: bucket.address,
    hasTls: bucket.hasTls,
    partBytes: bucket.partBytes,
    async keys(prefix, _, most) {
      const keys = [...new Set([...(await covering(prefix)).keys(), ...written])];
      return {
        items: keys
          .filter((key) => key.startsWith(prefix))
          .sort()
          .slice(0, most),
        next: undefined,
      };
    },
    versions: (prefix, token) => bucket.versions(prefix, token),
    head: async (object) => bucket.head(await resolve(object)),
    get: async (object, resume) => bucket.get(await resolve(object), resume),
    signRange: async (object, range) => bucket.signRange(await resolve(object), range),
    put(key, body, upload) {
      written.add(key);
      return bucket.put(key, body, upload);
    },
    begin(key, upload) {
      written.add(key);
      return bucket.begin(key, upload);
    },
    async delete(key) {
      if (written.has(key)) await bucket.delete(key);
      written.delete(key);
    },
  };
}
